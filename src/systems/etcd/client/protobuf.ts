/**
 * Protocol buffers as they are on the wire: fields by their numbers, without a schema. For the few
 * calls that a listing makes very often; all others are etcd3's.
 * @see https://protobuf.dev/programming-guides/encoding/
 */
import { bytesToText, type Text } from '../../../domain/text.ts';

const wireTypes = { varint: 0, fixed64: 1, bytes: 2, fixed32: 5 } as const;
/** A number of 64 bits is put together here: shifting a `bigint` would make one at every step. */
const word = new DataView(new ArrayBuffer(8));

/** Reads one message field by field: ask for the `next`, then for its value or to `skip` it. */
export class MessageReader {
  readonly #bytes: Buffer;
  #at = 0;
  #end: number;
  #wireType = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
    this.#end = bytes.length;
  }

  get sizeBytes(): number {
    return this.#bytes.length;
  }

  /** Number of the next field; 0 at the end of the message. */
  next(): number {
    if (this.#at >= this.#end) return 0;
    const tag = this.number();
    this.#wireType = tag & 7;
    return tag >>> 3;
  }

  /** A number that is never negative and always small: a length, a count, a flag. */
  number(): number {
    let value = 0;
    for (let unit = 1; ; unit *= 0x80) {
      const byte = this.#byte();
      value += (byte & 0x7f) * unit;
      if (byte < 0x80) return value;
    }
  }

  int64(): bigint {
    let [low, high] = [0, 0];
    for (let shift = 0; ; shift += 7) {
      const byte = this.#byte();
      const bits = byte & 0x7f;
      if (shift < 32) low |= bits << shift;
      if (shift > 24) high |= shift < 32 ? bits >>> (32 - shift) : bits << (shift - 32);
      if (byte < 0x80) break;
    }
    word.setInt32(0, high);
    word.setInt32(4, low);
    return word.getBigInt64(0);
  }

  uint64(): bigint {
    return BigInt.asUintN(64, this.int64());
  }

  /** Of a value longer than `longest` bytes only the beginning. */
  text(longest = Infinity): Text {
    const to = this.#past(this.number());
    const from = this.#at;
    this.#at = to;
    return bytesToText(this.#bytes.subarray(from, Math.min(to, from + longest)));
  }

  /** A message inside of this one. */
  message<T>(read: (reader: this) => T): T {
    const end = this.#end;
    this.#end = this.#past(this.number());
    const value = read(this);
    this.#at = this.#end;
    this.#end = end;
    return value;
  }

  /** Passes over a field that a newer server may send. */
  skip(): void {
    if (this.#wireType === wireTypes.varint) this.number();
    else if (this.#wireType === wireTypes.bytes) this.#at = this.#past(this.number());
    else if (this.#wireType === wireTypes.fixed64) this.#at = this.#past(8);
    else if (this.#wireType === wireTypes.fixed32) this.#at = this.#past(4);
    else throw new Error(`a reply holds a field of the unknown wire type ${this.#wireType}`);
  }

  #byte(): number {
    const byte = this.#bytes[this.#at];
    if (byte === undefined) throw cutOff();
    this.#at += 1;
    return byte;
  }

  #past(length: number): number {
    const to = this.#at + length;
    if (to > this.#end) throw cutOff();
    return to;
  }
}

function cutOff(): Error {
  return new Error('a reply ends in the middle of a field');
}

/** A message of these fields. Undefined, zero and false are left out, as every writer does. */
export function writeMessage(
  fields: Readonly<Record<number, Uint8Array | bigint | number | boolean | undefined>>,
): Buffer {
  const parts: Uint8Array[] = [];
  for (const [field, value] of Object.entries(fields)) {
    const tag = Number(field) << 3;
    if (value instanceof Uint8Array) {
      parts.push(varint(BigInt(tag | wireTypes.bytes)), varint(BigInt(value.length)), value);
    } else if (value !== undefined && Number(value) !== 0) {
      parts.push(varint(BigInt(tag)), varint(BigInt(value)));
    }
  }
  return Buffer.concat(parts);
}

function varint(value: bigint): Uint8Array {
  const bytes: number[] = [];
  let rest = BigInt.asUintN(64, value);
  for (; rest > 0x7fn; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80);
  return Uint8Array.of(...bytes, Number(rest));
}
