/** Decides which values of an application's records are hidden, on the screen, in reports and in the release log. */
import { blot, redactSecrets } from './redact.ts';

export const encodedMask = '(encoded data)';

const secretWord =
  /passw|passphrase|secret|credential|authorization|bearer|cookie|encrypted|signature|(?<!(?:lock|claim|lease|owner|fence|fencing)_)token|(?:api|access|private|signing|license|session|ssh|encryption)_?key|(?:^|_)(?:pass|pwd|auth|salt|otp|jwt|ssn|cvv|dsn|card_number)(?:_|$)/;
/** A signed URL can give its signature any name, and a webhook has its secret in the path. */
const signedUrl =
  /:\\?\/\\?\/(?:(?!:\\?\/)[^\s"']){0,2048}?(?:[?&;](?:sig|hmac|key|code)=|=[\w%+/~.-]{16}|hooks?\b[^\s"']{0,200}\/[\w-]{20})/i;
export const webToken = /eyJ(?:(?!eyJ)[\w-]){8,8192}\.[\w-]{8,}\./;
/** As crypt and the PHC format, Django, Werkzeug and LDAP write one. */
export const passwordHash = new RegExp(
  [
    String.raw`\$(?:2[abxy]?|[1567]|g?y|apr1|sha1|md5|argon2(?:id|[id])|scrypt|bcrypt-sha256|pbkdf2[\w-]*)\$[\w$./+=,-]{20,}`,
    String.raw`\$[PHS]\$[\w./]{31,}`,
    String.raw`\b(?:pbkdf2_sha\d+|bcrypt(?:_sha256)?|argon2|scrypt|sha1|sha256|md5)\$[\w$./+=,-]{30,}`,
    String.raw`\b(?:pbkdf2|scrypt):[\w:]{1,40}\$[^\s$]{1,64}\$[\da-f]{32,}`,
    String.raw`\{(?:S?SHA\d*|S?MD5|pbkdf2|scrypt)\}[\w$./+=]{20,}`,
  ].join('|'),
);
const maxEncodings = 2;

export function namesSecret(text: string): boolean {
  return secretWord.test(text.replace(/(?<=[a-z])(?=[A-Z])|[^\p{L}\d]+/gu, '_').toLowerCase());
}

/** For an environment variable, a header or a field of a request. */
export function isSecretName(name: string): boolean {
  return /pass(?:word|wd|$)|_pwd$|secret|token|credential|key$|auth(?:orization)?$|cookie/i.test(
    name,
  );
}

/** Whether a value is unlikely to occur in ordinary text: it is no word, number or time. */
export function looksRandom(value: string): boolean {
  return value.length >= 8 && !/^[A-Z]?[a-z _.-]+$|^[A-Z_]+$|^[\d\s:.TZ+-]+$/.test(value);
}

const flagOrTime = /^(?:|[tf]|true|false|\*{3}|\d{4}-\d\d-\d\d(?:[ T][\d:.Z+-]+)?)$/;
/** Such as `secret_id` or `tokenCount`, and any token: a fencing token is a number. */
const numberColumn = /(?:_|(?<=[a-z])(?=[A-Z]))(?:[iI][dD]|[cC]ount)$|[tT]oken/;
const lockTable =
  /(?:^(?=\S*$)|\b(?:from|join|update|into|table) +)\S*?(?<![a-z])(?:lock|lease|mutex|leader|fence|claim|job|task)s?(?![a-z])/i;

/**
 * Whether a report hides a value because of its column or field. Fencing and owner tokens are evidence.
 * @param source the table, key or statement that it comes from
 */
export function isSecretCell(column: string, value: string, source = ''): boolean {
  const name = [column, factsOf(source).originals.get(column.toLowerCase()) ?? ''].find(
    namesSecret,
  );
  if (name === undefined || flagOrTime.test(value)) return false;
  if (/^-?\d{1,19}(?:\.\d+)?$/.test(value)) return !numberColumn.test(name);
  return !/^token$/i.test(name) || (value.length > 2 && !factsOf(source).isOfLocks);
}

interface SourceFacts {
  readonly source: string;
  /** The column that each alias stands for. */
  readonly originals: ReadonlyMap<string, string>;
  readonly isOfLocks: boolean;
}

/** A long statement has many cells, and is read once for all of them. */
let lastSource: SourceFacts | undefined;

function factsOf(source: string): SourceFacts {
  if (lastSource?.source === source) return lastSource;
  const aliases = [...source.matchAll(/\b(\w+)["`)]*(?:::\w+)?\s+as\s+["`]?(\w+)/gi)].map(
    ([, original = '', alias = '']) => [alias.toLowerCase(), original] as const,
  );
  lastSource = { source, originals: new Map(aliases.reverse()), isOfLocks: lockTable.test(source) };
  return lastSource;
}

/** A document that mentions a secret counts as a whole, because its format is unknown. */
function containsSecret(value: string, encodings = 0): boolean {
  if (/[:=\s]/.test(value) && namesSecret(value)) return true;
  if (passwordHash.test(value)) return true;
  if (redactSecrets(value) !== value || signedUrl.test(value) || webToken.test(value)) return true;
  return (
    encodings < maxEncodings &&
    decodedParts(value).some((part) => containsSecret(part, encodings + 1))
  );
}

/** The text in each run of hex or base64. A random token decodes to bytes, which are left out. */
function decodedParts(value: string): readonly string[] {
  const decode = (run: RegExp, encoding: BufferEncoding): string[] =>
    (value.match(run) ?? []).map((text) => Buffer.from(text, encoding).toString('latin1'));
  return [...decode(/[\da-f]{16,}/gi, 'hex'), ...decode(/[\w+/-]{12,}/g, 'base64')].filter((text) =>
    /[ -~]{8}/.test(text),
  );
}

/**
 * The text to print instead of a value, or undefined if the value can be printed.
 * @param name of its column, field or key
 */
export function maskOf(name: string, value: string): string | undefined {
  if (namesSecret(name) || containsSecret(value)) return blot;
  // Compressed or encrypted data can hide a secret from the check above.
  return /^(?:\\x)?[\w+/=.-]{65,}$|[\w+/]{200}|^(?:[\w+/]{60,}\r?\n)+[\w+/=]*\s*$/.test(value)
    ? encodedMask
    : undefined;
}
