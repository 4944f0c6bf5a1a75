/**
 * Jute, ZooKeeper's serialization format: big-endian numbers and length-prefixed byte strings.
 * Covers only the records that `LeanConnection` exchanges.
 * @see apache/zookeeper zookeeper-jute/src/main/resources/zookeeper.jute
 */
import { splitterBy } from '../../../chaos/proxy/framing.ts';
import type { NodeStat } from './node-stat.ts';

/** Builds a length-prefixed frame. */
export class JuteWriter {
  readonly #parts: Buffer[] = [];

  int(value: number): this {
    const bytes = Buffer.alloc(4);
    bytes.writeInt32BE(value);
    this.#parts.push(bytes);
    return this;
  }

  long(value: bigint): this {
    const bytes = Buffer.alloc(8);
    bytes.writeBigInt64BE(BigInt.asIntN(64, value));
    this.#parts.push(bytes);
    return this;
  }

  bool(value: boolean): this {
    this.#parts.push(Buffer.of(value ? 1 : 0));
    return this;
  }

  bytes(value: Uint8Array): this {
    this.int(value.length);
    this.#parts.push(Buffer.from(value));
    return this;
  }

  string(value: string): this {
    return this.bytes(Buffer.from(value, 'utf8'));
  }

  frame(): Buffer {
    const body = Buffer.concat(this.#parts);
    const length = Buffer.alloc(4);
    length.writeInt32BE(body.length);
    return Buffer.concat([length, body]);
  }
}

/**
 * Reads the body of a frame.
 * @throws {RangeError} on a read past its end
 */
export class JuteReader {
  readonly #bytes: Buffer;
  #at = 4;

  constructor(frame: Buffer) {
    this.#bytes = frame;
  }

  int(): number {
    const value = this.#bytes.readInt32BE(this.#at);
    this.#at += 4;
    return value;
  }

  long(): bigint {
    const value = this.#bytes.readBigInt64BE(this.#at);
    this.#at += 8;
    return value;
  }

  bool(): boolean {
    const value = this.#bytes.readUInt8(this.#at);
    this.#at += 1;
    return value !== 0;
  }

  /** A length of -1, ZooKeeper's null, gives an empty value. */
  bytes(): Buffer {
    const length = Math.max(0, this.int());
    const end = this.#at + length;
    if (end > this.#bytes.length) throw new RangeError('the frame ends inside a value');
    const value = this.#bytes.subarray(this.#at, end);
    this.#at = end;
    return value;
  }

  string(): string {
    return this.bytes().toString('utf8');
  }

  strings(): string[] {
    const count = this.int();
    const list: string[] = [];
    while (list.length < count) list.push(this.string());
    return list;
  }

  stat(): NodeStat {
    const czxid = this.long();
    this.long(); // zxid of the last change
    const ctime = this.long();
    this.long(); // time of the last change
    const [version, cversion] = [this.int(), this.int()];
    this.int(); // version of the ACL
    const ephemeralOwner = BigInt.asUintN(64, this.long());
    const [dataLength, numChildren] = [this.int(), this.int()];
    const pzxid = this.long();
    return {
      czxid,
      pzxid,
      ctimeMs: Number(ctime),
      version,
      cversion,
      ephemeralOwner,
      dataLength,
      numChildren,
    };
  }
}

/** Splits a byte stream into frames, which keep their length prefixes. */
export function juteFrames(): ReturnType<typeof splitterBy> {
  return splitterBy((bytes) => {
    const end = bytes.length < 4 ? Infinity : 4 + Math.max(0, bytes.readInt32BE(0));
    return end <= bytes.length ? end : undefined;
  });
}
