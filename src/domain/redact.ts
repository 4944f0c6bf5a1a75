/**
 * Texts without what could be a password: URLs as people typed them, and messages that hold some. One
 * rule for both: before the `@` a name is shown only with a password beside it, as `name:***@`. A word
 * alone is `***@`: it may be a password that lacks its colon, and nobody can tell.
 */
import { findPasswordSettings } from './find-passwords.ts';

/** What stands for a password, or for what may be one. */
export const blot = '***';

/**
 * What may be printed of a URL that a person typed, well-formed or not: everything that could be
 * part of a password becomes `***`. The password may hold any character, so it reaches to the last
 * `@`; without one, what stands at the place of a port and is none may be half a password. Options
 * (`?password=…`) go too.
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
  // Without a scheme the first word may be anything, also a password.
  return `${scheme}${scheme === '' ? blot : user}:${blot}@${tail}`;
}

/**
 * Blots out the password of every URL in a message: whatever stands between `user:` and the last `@`
 * of the word, or of the line when the password holds a space. A port is no password. `USER@` stays:
 * our own hints say so where a name belongs.
 */
export function redactSecrets(text: string): string {
  return text
    .replace(
      /((?:password|passwd|pwd)=)(?!\*{3}|(?<=export FENCEPOST_PASSWORD=)"\$\w+")(?:"[^"\n]+"|'[^'\n]+'|[^\s"']+)/gi,
      `$1${blot}`,
    )
    .replace(/(:\/\/[^\s/:@]*):(?:\S*@|(?!\d{1,5}(?:[^\w]|$))[^\n]*@)/g, `$1:${blot}@`)
    .replace(/:\/\/(?!USER@)[^\s:"]*@/g, `://${blot}@`);
}
