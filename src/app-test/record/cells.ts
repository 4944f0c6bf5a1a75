/**
 * Encodes a value so that it can be compared and renamed without being saved. `/orders/17 paid` becomes
 * `DIGEST WORD:NUMBER WORD`: the digest of the whole, then each word with the numbers, UUIDs and times
 * in it. A token begins with its kind. A capital marks one that is too long to recur by chance.
 */
import { createHmac, randomBytes } from 'node:crypto';
import type { EncodedCell } from './result.ts';

const time = [
  String.raw`\d{4}-\d\d-\d\d[T ]\d\d:\d\d(?::\d\d(?:\.\d+)?)?(?:Z|[+-]\d\d(?::?\d\d)?)?`,
  String.raw`[A-Z][a-z]{2}, \d\d [A-Z][a-z]{2} \d{4} \d\d:\d\d:\d\d GMT`,
].join('|');
const uuid = String.raw`[\da-fA-F]{8}(?:-[\da-fA-F]{4}){3}-[\da-fA-F]{12}`;
const number = String.raw`(?<![A-Za-z\d])\d+(?:\.\d+)?(?![A-Za-z\d])`;
const wordPattern = new RegExp(String.raw`(?:${time}|[^\s,;|&?="'<>{}[\]()])+`, 'g');
const partPattern = new RegExp(`${time}|${uuid}|${number}`, 'g');
const compactTime = /^(20\d\d)(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)(?:\d{3})?$/;
/** Matches binary data, escaped or not. Its other bytes may look like separators or digits. */
const binaryPattern = /\\x[\da-f]{2}|[^\P{Cc}\s]|\ufffd/u;

const binaryKind = 'W.';

/** The rest of a longer text counts as one word. */
const maxWords = 200;
const maxShownChars = 400;
/** A number within this distance from now may be a time since the epoch. */
const maxEpochDistanceMs = 10 * 365 * 86_400_000;

export class CellEncoder {
  /** The beginning of each value, for a report. It is never saved. */
  readonly texts = new Map<string, string>();
  readonly #key: Buffer;

  /**
   * @param key must be equal for cells that are compared. It is never saved, so no value can be guessed from its
   * digest.
   */
  constructor(key: Buffer = randomBytes(16)) {
    this.#key = key;
  }

  encode(value: string | null): EncodedCell {
    if (value === null) return null;
    const words: string[] = value.match(wordPattern) ?? [];
    if (words.length > maxWords) words.push(words.splice(maxWords).join().replace(/\d/g, 'x$&'));
    const digest = this.digest(value);
    const tokens = binaryPattern.test(value)
      ? [binaryKind + digest]
      : words.map((one) => this.#word(one));
    const cell = [digest, ...tokens].join(' ');
    this.texts.set(cell, value.slice(0, maxShownChars));
    return cell;
  }

  digest(text: string): string {
    return createHmac('sha256', this.#key).update(text).digest('base64url').slice(0, 10);
  }

  #word(word: string): string {
    const parts = (word.match(partPattern) ?? []).map((part) => this.#part(part));
    const rest = word.replace(partPattern, '\0');
    return [rest === '\0' ? 'w' : (rest.length < 6 ? 'w' : 'W') + this.digest(rest), ...parts].join(
      ':',
    );
  }

  #part(part: string): string {
    const atMs = epochMsOf(part);
    if (!Number.isNaN(atMs)) return `t${atMs}`;
    if (!/^[\d.]+$/.test(part)) return `W${this.digest(part.toLowerCase())}`;
    return (/^\d{5,}$/.test(part) ? 'N' : 'n') + this.digest(part);
  }
}

/** A time without a zone is read as UTC. The resulting error is the same in every run. */
function epochMsOf(part: string): number {
  if (compactTime.test(part)) return Date.parse(part.replace(compactTime, '$1-$2-$3T$4:$5:$6Z'));
  if (part.endsWith('GMT')) return Date.parse(part);
  if (part.includes(':')) {
    const zoned = part.replace(' ', 'T').replace(/(?<=:.*[+-]\d\d)$/, ':00');
    return Date.parse(/(?:Z|[+-]\d\d:?\d\d)$/.test(zoned) ? zoned : `${zoned}Z`);
  }
  const readingsMs = [1e3, 1, 1e-3, 1e-6].map((scale) => Math.round(Number(part) * scale));
  return readingsMs.find((atMs) => Math.abs(atMs - Date.now()) < maxEpochDistanceMs) ?? NaN;
}

/** The digest of the whole value. The digest of NULL is empty. */
export function digestOf(cell: EncodedCell): string {
  return cell?.split(' ', 1)[0] ?? '';
}

/** For each word: the token of the word, followed by the tokens of its parts. */
export function wordsOf(cell: EncodedCell | undefined): readonly (readonly string[])[] {
  const [, ...words] = cell?.split(' ') ?? [];
  return words.map((word) => word.split(':'));
}

/** NaN unless the token is a time. */
export function timeMsOf(token: string): number {
  return token.startsWith('t') ? Number(token.slice(1)) : NaN;
}

export function isLongToken(token: string): boolean {
  return /^[WN]|:[WN]/.test(token);
}

export function isNumberCell(cell: EncodedCell | undefined): boolean {
  return /^\S+ w:[nN]\S+$/.test(cell ?? '');
}

export function isBinaryCell(cell: EncodedCell | undefined): boolean {
  return cell?.includes(` ${binaryKind}`) === true;
}
