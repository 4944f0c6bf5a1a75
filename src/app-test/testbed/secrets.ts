/** Tells the redactor the credentials of a test: its settings, captured values and cookies. */
import { maskName } from '../../chaos/proxy/mask.ts';
import { blot } from '../../base/domain/redact.ts';
import { mapFields } from '../../base/domain/map-fields.ts';
import { possibleVariables } from '../../base/platform/files/env-files.ts';
import { redactor } from '../../base/domain/redactor.ts';
import { actionLists } from '../file/actions.ts';
import type { AppFile } from '../file/read.ts';
import { allSteps } from '../file/schema.ts';
import { expandValues, variablesIn, type Variables } from '../file/templates.ts';
import { envFilesInCommands } from './outside-addresses.ts';

/** What the masking of a key leaves of a secret is hidden if it is this long. */
const minNameChars = 8;
/** The fields of reports and records that may quote a key or a path. */
const quotingFields =
  /^(?:request|text|table|names?|objects|conflicts|detail|message|note|fact|speedHints|background|ignore|busyLock|warnings|summary)$/;

/** Call it before the first program starts. It inherits these variables, or may load them itself. */
export function addInheritedSecrets(file: AppFile, env: Variables): void {
  const loaded = possibleVariables(file.folder, envFilesInCommands(file), env);
  for (const variables of [env, file.envFromFiles, ...loaded])
    redactor.addEnvironment(variables, file.folder);
}

export function addFileSecrets(file: AppFile, variables: Variables): void {
  const { app, folder } = file;
  const headers = [
    app.ready?.headers ?? {},
    ...file.invariants.map(({ http }) => http?.headers ?? {}),
    ...actionLists(app).flatMap(([, steps]) => steps.map((step) => step.headers)),
  ];
  for (const map of [variables, ...headers.map((one) => expandValues(one, variables))])
    redactor.addSettings(map);
  for (const env of [app.env, app.b?.env ?? {}]) {
    redactor.addSettings(expandValues(env, variables));
    // The values that fencepost inserts are addresses, folders and names of its own.
    const written = Object.entries(env).filter(([, value]) => variablesIn(value).length === 0);
    redactor.addEnvironment(expandValues(Object.fromEntries(written), variables), folder);
    redactor.addFile(Object.values(env).join('\n'));
  }
  for (const { sql } of allSteps(file)) redactor.addScript(sql?.query ?? '');
}

/** Takes the text of a rendered file before and after its variables are replaced. */
export function addRenderedSecrets(template: string, text: string, folder: string): void {
  redactor.addSettings(numbered(text.split(/\r?\n/).map((line) => ['line', line])));
  redactor.addSettings(settingsIn(text));
  redactor.addEnvironment(settingsIn(template.replaceAll(/\$\{[^{}]*\}/g, ' ')), folder);
  redactor.addFile(template);
}

/** `name: value`, `name = value` or `<name>value`. */
const setting = /\b([\w.-]{1,64})["']?[ \t]*[:=>][ \t]*(?:"([^"\n]*)"|'([^'\n]*)'|([^\s,{}<]+))/g;

function settingsIn(text: string): Variables {
  return numbered(
    [...text.matchAll(setting)].map(([, name = '', ...value]) => [name, value.join('')]),
  );
}

/** Gives each setting a unique name, which ends in its own. */
function numbered(settings: readonly (readonly [string, string])[]): Variables {
  return Object.fromEntries(settings.map(([name, value], index) => [`${index} ${name}`, value]));
}

export class Secrets {
  /** Those that do not look random, so that they stay readable in a key such as `session:TOKEN`. */
  readonly #names = new Set<string>();

  add(value: string): void {
    if (maskName(value).replaceAll('*', '').length >= minNameChars)
      this.#names.add(maskName(value));
    redactor.add(value);
  }

  /** Redacts a report, a record or a line of text, including the keys and paths that it quotes. */
  hideInNames<T>(value: T): T {
    const hide = (text: string): string =>
      [...this.#names].reduce((rest, name) => rest.replaceAll(name, blot), text);
    const safe = redactor.report(value);
    return this.#names.size === 0 ? safe : mapFields(safe, quotingFields, hide, 'text');
  }
}
