/**
 * Reads JSON strings and numbers directly from bytes. Rare forms (escapes, fractions, exponents)
 * are passed to JSON.parse. Invalid JSON is rejected.
 */
import { Buffer, isUtf8 } from 'node:buffer';
import { sameBytes, viewOf } from './same-bytes.ts';
import { emptyHash, hashByte, type TextIds } from '../model/text-ids.ts';

const [newline, carriageReturn, space, tab] = [10, 13, 32, 9];
const [quote, backslash, zero, nine, minus] = [34, 92, 48, 57, 45];

/** String bytes that need special handling: quote, backslash, control and non-ASCII. */
const special = Uint8Array.from({ length: 256 }, (_, byte) =>
  byte < 32 || byte === quote || byte === backslash || byte > 126 ? 1 : 0,
);

const numberBytes = Uint8Array.from({ length: 256 }, (_, byte) =>
  '+-.0123456789eE'.includes(String.fromCharCode(byte)) ? 1 : 0,
);

export class ByteCursor {
  bytes: Buffer = Buffer.alloc(0);
  #view: DataView = viewOf(this.bytes);
  at = 0;
  /** The bounds of the last string read, without its quotes. */
  from = 0;
  to = 0;
  /** The last string read is ASCII and has no escapes. */
  plain = true;
  #escaped = false;
  #hash = 0;
  /** The last digits read: their count, the value before the last nine, and the last nine. */
  digits = 0;
  head = 0;
  tail = 0;

  /** Sets the buffer and position. */
  goTo(bytes: Buffer, at: number): void {
    if (bytes !== this.bytes) {
      this.bytes = bytes;
      this.#view = viewOf(bytes);
    }
    this.at = at;
  }

  /** Skips blanks, then consumes `wanted`. Returns false if another byte follows. */
  take(wanted: number): boolean {
    if (this.bytes[this.at] !== wanted) {
      this.skipBlanks();
      if (this.bytes[this.at] !== wanted) return false;
    }
    this.at += 1;
    return true;
  }

  skipBlanks(): void {
    while (this.bytes[this.at] === space || this.bytes[this.at] === tab) this.at += 1;
  }

  takeLineEnd(): boolean {
    this.skipBlanks();
    if (this.bytes[this.at] === carriageReturn) this.at += 1;
    return this.take(newline);
  }

  /** Consumes `length` bytes if they equal `wanted`. */
  takeAll(wanted: DataView, length: number): boolean {
    if (this.at + length > this.bytes.length) return false;
    if (!sameBytes(wanted, 0, this.#view, this.at, length)) return false;
    this.at += length;
    return true;
  }

  /** Consumes a string if it equals the text of `id`, which must come from a plain string. */
  takeText(texts: TextIds, id: number): boolean {
    const from = this.at + 1;
    const to = from + texts.bytesOf(id);
    if (this.bytes[to] !== quote || this.bytes[from - 1] !== quote) return false;
    if (!texts.isAt(id, this.#view, from)) return false;
    this.from = from;
    this.to = to;
    this.at = to + 1;
    return true;
  }

  /** Consumes a string, including its quotes. */
  string(): boolean {
    const { bytes } = this;
    let at = this.at;
    if (bytes[at] !== quote) return false;
    at += 1;
    this.from = at;
    let ascii = true;
    let escaped = false;
    let hash = emptyHash;
    for (let byte = bytes[at] ?? 0; byte !== quote; byte = bytes[at] ?? 0) {
      if (special[byte] === 1) {
        if (byte < 32) return false;
        if (byte > 126) ascii = false;
        if (byte === backslash) {
          escaped = true;
          at += 1;
          if ((bytes[at] ?? 0) < 32) return false;
        }
      }
      hash = hashByte(hash, byte);
      at += 1;
    }
    this.#hash = hash;
    this.#escaped = escaped;
    this.plain = ascii && !escaped;
    this.to = at;
    this.at = at + 1;
    return true;
  }

  /** Returns the ID of the last string, or 0 if it is invalid or longer than `longest`. */
  idIn(texts: TextIds, longest: number): number {
    const { from, to } = this;
    if (this.plain) {
      return to - from > longest ? 0 : texts.idOfBytes(this.#view, from, to, this.#hash);
    }
    if (!isUtf8(this.bytes.subarray(from, to))) return 0;
    const text = this.#escaped
      ? parsed(this.bytes.toString('utf8', from - 1, to + 1))
      : this.bytes.toString('utf8', from, to);
    return typeof text !== 'string' || text.length > longest ? 0 : texts.idOf(text);
  }

  /** Returns the last string without decoding it. Use only to compare with plain strings. */
  raw(): string {
    return this.bytes.toString('latin1', this.from, this.to);
  }

  /** Consumes up to 20 digits. */
  wholeDigits(): boolean {
    const { bytes, at: from } = this;
    let end = from;
    let tail = 0;
    for (let digit = (bytes[end] ?? 0) - zero; digit >= 0 && digit <= 9;) {
      if (end - from === 9) break;
      tail = tail * 10 + digit;
      end += 1;
      digit = (bytes[end] ?? 0) - zero;
    }
    this.head = 0;
    this.tail = tail;
    this.digits = end - from;
    this.at = end;
    return end - from === 9 ? this.#moreDigits(from) : end > from;
  }

  /** Continues `wholeDigits` for nine or more digits. */
  #moreDigits(from: number): boolean {
    const { bytes } = this;
    let end = from + 9;
    while ((bytes[end] ?? 0) >= zero && (bytes[end] ?? 0) <= nine) end += 1;
    if (end - from > 20) return false;
    let head = 0;
    let tail = 0;
    let at = from;
    for (; at < end - 9; at += 1) head = head * 10 + (bytes[at] ?? 0) - zero;
    for (; at < end; at += 1) tail = tail * 10 + (bytes[at] ?? 0) - zero;
    this.head = head;
    this.tail = tail;
    this.digits = end - from;
    this.at = end;
    return true;
  }

  /** Sets the digit state as if this integer had been read. */
  split(value: number): void {
    this.head = Math.floor(value / 1e9);
    this.tail = value % 1e9;
    this.digits = value < 1e15 ? 15 : 16;
  }

  takeMinus(): boolean {
    if (this.bytes[this.at] !== minus) return false;
    this.at += 1;
    return true;
  }

  /** Consumes a number. Returns NaN if there is none. */
  number(): number {
    const from = this.at;
    const leading = this.bytes[from] ?? 0;
    // Up to 15 digits are exact. JSON does not allow leading zeros.
    if (leading !== minus && this.wholeDigits() && this.digits <= 15) {
      const plain = leading !== zero || this.digits === 1;
      if (plain && numberBytes[this.bytes[this.at] ?? 0] === 0) return this.head * 1e9 + this.tail;
    }
    let end = from;
    while (numberBytes[this.bytes[end] ?? 0] === 1) end += 1;
    this.at = end;
    const value = parsed(this.bytes.toString('latin1', from, end));
    return typeof value === 'number' ? value : NaN;
  }
}

/** Returns undefined for invalid JSON. The whole line is then reparsed to report the error. */
function parsed(json: string): unknown {
  try {
    return JSON.parse(json);
  } catch {
    return undefined;
  }
}
