/**
 * Removes possible passwords from URLs and messages. A name before the `@` is shown only if a
 * password follows it, as `name:***@`. A lone word becomes `***@`, because it may be a password
 * that lacks its colon.
 */
import { findPasswordSettings, mysqlPasswordFlag } from './find-passwords.ts';

/** The replacement for a possible password. */
export const blot = '***';

const mysqlPassword = new RegExp(
  String.raw`(${mysqlPasswordFlag})(?!"?\$)(?:"[^"\n]+"|'[^'\n]+'|[^\s"']+)`,
  'g',
);

/**
 * Replaces every possible part of a password with `***`, even in a malformed URL. A password may
 * contain any character, so it extends to the last `@`. Without an `@`, an invalid port may be part
 * of a password. Query options (`?password=…`) are also removed.
 */
export function redactUrl(url: string): string {
  // Settings come first, because their password may contain an `@`. The `@` is kept, because the
  // setting may itself be the end of a password in `user:password@host`.
  const withoutSettings = findPasswordSettings(url).reduce(
    (text, { prefix, password }) =>
      text.replace(
        prefix + password,
        () => `${prefix}${blot}${password.includes('@') ? `@${blot}` : ''}`,
      ),
    url,
  );
  const [, scheme = '', rest = ''] =
    /^((?:jdbc:)?[a-z][a-z0-9+_.-]*:\/\/)?(.*)$/is.exec(withoutSettings) ?? [];
  const at = rest.lastIndexOf('@');
  const tail = rest
    .slice(at + 1)
    .replace(/([?#]|password=).*/is, '$1***')
    .replace(/^(\[[^\]]*\]|[^:[\]/]*):(?!\d{0,5}(?:[,/?#]|$)).*/s, '$1:***');
  if (at === -1) return `${scheme}${tail}`;
  // The `@` may be inside the value of the option, so the text after it may not be a host.
  if (/[?&,;]password=/i.test(rest.slice(0, at))) return `${scheme}${blot}`;
  const [, user] = /^([^/?#@:]*):/.exec(rest.slice(0, at)) ?? [];
  if (user === undefined) return `${scheme}${blot}@${tail}`;
  // Without a scheme, the first word may also be a password.
  return `${scheme}${scheme === '' ? blot : user}:${blot}@${tail}`;
}

/**
 * Redacts the password of every URL in a message: the text from `user:` to the last `@` of the
 * word, or of the line if the password contains a space. Ports are kept, and so is the `USER@`
 * placeholder in hints.
 */
export function redactSecrets(text: string): string {
  const withoutSettings = text
    .replace(
      /((?:password|passwd|pwd)=)(?!\*{3}|(?<=export FENCEPOST_PASSWORD=)"\$\w+")(?:"[^"\n]+"|'[^'\n]+'|[^\s"']+)/gi,
      `$1${blot}`,
    )
    .replace(mysqlPassword, `$1${blot}`);
  if (!withoutSettings.includes('@')) return withoutSettings;
  return withoutSettings
    .replace(/\S+/g, (word) => blotUpTo(word, '@', /:\/\/[^\s/:@]*:/))
    .replace(/.+/g, (line) => blotUpTo(line, '@', /:\/\/[^\s/:@]*:(?!\*{3}@|\d{1,5}\b)/))
    .replace(/[^\s"']+/g, (word) => blotUpTo(blotUpTo(word, '@tcp(', /:/), '@unix(', /:/))
    .replace(/:\/\/(?!USER@)[^\s:"]*@/g, `://${blot}@`);
}

/**
 * Replaces the text between the first `start` and the last `end`. A single pattern for both would
 * search the rest of the text again for each `start`, which takes quadratic time.
 */
function blotUpTo(text: string, end: string, start: RegExp): string {
  const endAt = text.lastIndexOf(end);
  const found = endAt === -1 ? null : start.exec(text);
  const startAt = found === null ? Infinity : found.index + found[0].length;
  return startAt > endAt ? text : text.slice(0, startAt) + blot + text.slice(endAt);
}
