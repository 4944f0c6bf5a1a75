/** Decides which values of an application's records are hidden, on the screen and in the release log. */
import { blot, redactSecrets } from './redact.ts';

export const encodedMask = '(encoded data)';

const secretWord =
  /passw|passphrase|secret|credential|authorization|bearer|cookie|encrypted|signature|(?<!(?:lock|claim|lease|owner|fence|fencing)_)token|(?:api|access|private|signing|license|session|ssh|encryption)_?key|(?:^|_)(?:pass|pwd|auth|salt|otp|jwt|ssn|cvv|dsn|card_number)(?:_|$)/;
/** A signed URL can give its signature any name, and a webhook has its secret in the path. */
const signedUrl =
  /:\\?\/\\?\/[^\s"']{0,2048}?(?:[?&;](?:sig|hmac|key|code)=|=[\w%+/~.-]{16}|hooks?\b[^\s"']{0,200}\/[\w-]{20})/i;
const webToken = /eyJ[\w-]{8,}\.[\w-]{8,}\./;
const maxEncodings = 2;

export function namesSecret(text: string): boolean {
  return secretWord.test(text.replace(/(?<=[a-z])(?=[A-Z])|[^\p{L}\d]+/gu, '_').toLowerCase());
}

/** A document that mentions a secret counts as a whole, because its format is unknown. */
function containsSecret(value: string, encodings = 0): boolean {
  if (/[:=\s]/.test(value) && namesSecret(value)) return true;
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
