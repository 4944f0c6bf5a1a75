/**
 * The compact encodings of a small value in an RDB snapshot.
 * Each function throws a RangeError if its input is malformed.
 * @see redis/redis src/lzf_d.c, src/listpack.c, src/ziplist.c, src/intset.c
 */
import { bytesToText, stringToText, type Text } from '../../../base/domain/text.ts';

const endOfList = 0xff;

export function decompressLzf(input: Buffer, length: number): Buffer {
  const output = Buffer.alloc(length);
  for (let [from, to] = [0, 0]; to < length;) {
    const control = input.readUInt8(from++);
    if (control < 32) {
      for (let left = control + 1; left > 0; left -= 1) output[to++] = input.readUInt8(from++);
      continue;
    }
    const count = 2 + (control >> 5) + (control >> 5 === 7 ? input.readUInt8(from++) : 0);
    const distance = 1 + ((control & 0x1f) << 8) + input.readUInt8(from++);
    for (const end = to + count; to < end; to += 1) output[to] = output.readUInt8(to - distance);
  }
  return output;
}

/** An element, and the index after it. */
type Element = readonly [value: Text, end: number];

function textAt(bytes: Buffer, start: number, length: number): Element {
  if (start + length > bytes.length) throw new RangeError('an element is too long');
  return [bytesToText(bytes.subarray(start, start + length)), start + length];
}

function integerAt(bytes: Buffer, start: number, width = 0): Element {
  const value = width === 8 ? bytes.readBigInt64LE(start) : bytes.readIntLE(start, width);
  return [stringToText(String(value)), start + width];
}

export function listpackElements(bytes: Buffer): Text[] {
  const elements: Text[] = [];
  for (let at = 6; bytes.readUInt8(at) !== endOfList;) {
    const [value, end] = listpackElement(bytes, at);
    elements.push(value);
    // Each element ends with its own length, in groups of seven bits.
    at = end + 1 + [127, 16_382, 2_097_150].filter((limit) => end - at > limit).length;
  }
  return elements;
}

function listpackElement(bytes: Buffer, at: number): Element {
  const head = bytes.readUInt8(at);
  if (head < 0x80) return [stringToText(String(head)), at + 1];
  if (head < 0xc0) return textAt(bytes, at + 1, head & 0x3f);
  if (head < 0xe0) return [stringToText(String((bytes.readUInt16BE(at) << 19) >> 19)), at + 2];
  if (head < 0xf0) return textAt(bytes, at + 2, bytes.readUInt16BE(at) & 0xfff);
  if (head === 0xf0) return textAt(bytes, at + 5, bytes.readUInt32LE(at + 1));
  return integerAt(bytes, at + 1, [2, 3, 4, 8][head - 0xf1]);
}

/** The predecessor of the listpack, up to Redis 6. */
export function ziplistElements(bytes: Buffer): Text[] {
  const elements: Text[] = [];
  for (let at = 10; bytes.readUInt8(at) !== endOfList;) {
    // Each element begins with the length of the one before.
    const [value, end] = ziplistElement(bytes, at + (bytes.readUInt8(at) === 0xfe ? 5 : 1));
    elements.push(value);
    at = end;
  }
  return elements;
}

const ziplistWidths: Readonly<Record<number, number>> = {
  0xc0: 2,
  0xd0: 4,
  0xe0: 8,
  0xf0: 3,
  0xfe: 1,
};

function ziplistElement(bytes: Buffer, at: number): Element {
  const head = bytes.readUInt8(at);
  if (head < 0x40) return textAt(bytes, at + 1, head);
  if (head < 0x80) return textAt(bytes, at + 2, bytes.readUInt16BE(at) & 0x3fff);
  if (head < 0xc0) return textAt(bytes, at + 5, bytes.readUInt32BE(at + 1));
  if (head > 0xf0 && head < 0xfe) return [stringToText(String(head - 0xf1)), at + 1];
  return integerAt(bytes, at + 1, ziplistWidths[head]);
}

export function intsetElements(bytes: Buffer): Text[] {
  const elements: Text[] = [];
  const width = bytes.readUInt32LE(0);
  for (let at = 8; at < bytes.length; at += width) elements.push(integerAt(bytes, at, width)[0]);
  return elements;
}
