/** Removes the credentials that a program was given from the text that it produces. */
import { actionLists } from '../file/actions.ts';
import { minSecretChars } from './secrets.ts';
import { unescape } from 'node:querystring';
import { findPasswords } from '../../base/domain/find-passwords.ts';
import { blot, redactSecrets } from '../../base/domain/redact.ts';
import type { AppFile } from '../file/read.ts';
import { expandValues, type Variables } from '../file/templates.ts';

const secretName =
  /pass(?:word|wd|$)|_pwd$|secret|token|credential|key$|auth(?:orization)?$|cookie/i;
/** Secrets that the program got elsewhere are recognized by their names. */
const secretWord = String.raw`(?:password|passwd|secret|token|api[_-]?key|access[_-]?key|signature)`;
const queryParameter = new RegExp(String.raw`([?&][\w.-]{0,40}${secretWord}=)[^&\s"']+`, 'gi');
/** In JSON, or as Python and Node.js print a map. */
const quotedMember = new RegExp(
  String.raw`(${secretWord}\\?["']?\s?(?::|=>)\s?)(\\?["'])(?:(?!\2)(?:\\.|.))+\2`,
  'gi',
);
export function isSecretName(name: string): boolean {
  return secretName.test(name);
}

export function createRedactor({ app }: AppFile, variables: Variables): (text: string) => string {
  const settings = [
    app.env,
    app.b?.env ?? {},
    app.ready?.headers ?? {},
    ...actionLists(app).flatMap(([, steps]) => steps.map(({ headers }) => headers)),
  ];
  const secrets = [variables, ...settings.map((map) => expandValues(map, variables))]
    .flatMap((map) => Object.entries(map))
    .flatMap(([name, value = '']) => {
      const passwords = findPasswords(value).flatMap(({ password }) => [
        password,
        unescape(password),
      ]);
      const named = secretName.test(name) ? value.replace(/^(?:Bearer|Basic) /i, '') : '';
      return [...passwords, named];
    })
    .filter((secret) => secret.length >= minSecretChars && !/^(?:true|false)$/.test(secret))
    .sort((a, b) => b.length - a.length);
  return (text) =>
    redactSecrets(secrets.reduce((rest, secret) => rest.replaceAll(secret, blot), text))
      .replace(/(authorization["']?\s*[:=]\s*["']?)[^\r\n"']+/gi, `$1${blot}`)
      .replace(queryParameter, `$1${blot}`)
      .replace(quotedMember, `$1$2${blot}$2`);
}
