/**
 * The packets of the MySQL protocol. mysql2's parser is private, and is tied to its own connection.
 * @see https://dev.mysql.com/doc/dev/mysql-server/latest/page_protocol_basic_packets.html
 */
import type { Socket } from 'node:net';
import { readBytes } from '../../../../chaos/proxy/relay.ts';

export const headerBytes = 4;
/** A payload of this length continues in the next packet. */
export const maxPayloadBytes = 0xffffff;
export const protocolVersion = 10;
export const errorMarker = 0xff;
/** The server sends its OK after this, without waiting for the client. */
export const fastAuthSuccess = Buffer.of(0x01, 0x03);

export const command = {
  quit: 0x01,
  selectDatabase: 0x02,
  query: 0x03,
  fieldList: 0x04,
  ping: 0x0e,
  changeUser: 0x11,
  prepare: 0x16,
  execute: 0x17,
  longData: 0x18,
  close: 0x19,
  resetStatement: 0x1a,
  fetch: 0x1c,
  bulkExecute: 0xfa,
};

export const capability = {
  connectWithDatabase: 1 << 3,
  tls: 1 << 11,
  deprecateEof: 1 << 24,
  queryAttributes: 1 << 27,
  /** zlib, TLS, optional metadata and zstd. */
  undecodable: (1 << 5) | (1 << 11) | (1 << 25) | (1 << 26),
};
const mariaDbCacheMetadata = 1 << 4;

/** The end of the first packet and its continuations. */
export function packetEnd(bytes: Buffer): number | undefined {
  for (let end = 0; end + headerBytes <= bytes.length;) {
    const length = bytes.readUIntLE(end, 3);
    end += headerBytes + length;
    if (length < maxPayloadBytes) return end <= bytes.length ? end : undefined;
  }
  return undefined;
}

/** @param payload shorter than `maxPayloadBytes` */
export function packetOf(sequence: number, payload: Buffer): Buffer {
  const header = Buffer.of(0, 0, 0, sequence);
  header.writeUIntLE(payload.length, 0, 3);
  return Buffer.concat([header, payload]);
}

export async function readPayload(socket: Socket): Promise<Buffer> {
  const length = (await readBytes(socket, headerBytes)).readUIntLE(0, 3);
  return length === 0 ? Buffer.alloc(0) : readBytes(socket, length);
}

/** MariaDB sends progress reports as errors with a code of their own. */
export function isProgressReport(error: Buffer): boolean {
  return error.readUInt16LE(1) === 0xffff;
}

/** Positions in a greeting, whose first field is the server's version. */
function offsetsIn(greeting: Buffer): Record<'id' | 'low' | 'high' | 'mariaDb', number> {
  const id = greeting.indexOf(0) + 1;
  return { id, low: id + 13, high: id + 18, mariaDb: id + 27 };
}

/** The 20 random bytes of a greeting, which are in two parts. */
export function nonceOf(greeting: Buffer): Buffer {
  const { id, mariaDb } = offsetsIn(greeting);
  const rest = mariaDb + 4;
  return Buffer.concat([greeting.subarray(id + 4, id + 12), greeting.subarray(rest, rest + 12)]);
}

export function parseGreeting(greeting: Buffer): { id: number; capabilities: number } {
  const { id, low, high } = offsetsIn(greeting);
  return {
    id: greeting.readUInt32LE(id),
    capabilities: greeting.readUInt16LE(low) | (greeting.readUInt16LE(high) << 16),
  };
}

/** Edits a greeting so that it offers only what the codec can decode. */
export function restrictGreeting(greeting: Buffer): void {
  const { low, high, mariaDb } = offsetsIn(greeting);
  const offered = parseGreeting(greeting).capabilities & ~capability.undecodable;
  greeting.writeUInt16LE(offered & 0xffff, low);
  greeting.writeUInt16LE(offered >>> 16, high);
  greeting.writeUInt8(greeting.readUInt8(mariaDb) & ~mariaDbCacheMetadata, mariaDb);
}

/** Reads a length-encoded integer. */
export function readLength(payload: Buffer, offset: number): { value: number; end: number } {
  const first = payload.readUInt8(offset);
  const size = [2, 3, 8][first - 0xfc] ?? 0;
  return {
    value: size === 0 ? first : payload.readUIntLE(offset + 1, Math.min(size, 6)),
    end: offset + 1 + size,
  };
}

/** By column type. Values of the other types begin with their length. */
const fixedSizes: Readonly<Record<number, number>> = {
  1: 1,
  2: 2,
  3: 4,
  4: 4,
  5: 8,
  6: 0,
  8: 8,
  9: 4,
  13: 2,
};

/** The offset of the statement in a COM_QUERY that has query attributes. */
export function skipAttributes(payload: Buffer): number {
  const { value: count, end } = readLength(payload, 1);
  const nullBitmap = end + 1;
  if (count === 0) return nullBitmap;
  const types = readTypes(payload, nullBitmap + Math.ceil(count / 8) + 1, count, true);
  return readValues(payload, nullBitmap, types.codes, types.end).end;
}

/** The types of parameters or attributes. */
export function readTypes(
  bytes: Buffer,
  start: number,
  count: number,
  hasNames: boolean,
): { codes: readonly number[]; end: number } {
  const codes: number[] = [];
  let end = start;
  while (codes.length < count && end + 2 <= bytes.length) {
    codes.push(bytes.readUInt8(end));
    end += 2;
    if (hasNames && end < bytes.length) {
      const name = readLength(bytes, end);
      end = name.end + name.value;
    }
  }
  return { codes, end };
}

/** The bytes of each value. NULL has none. */
export function readValues(
  bytes: Buffer,
  nullBitmap: number,
  types: readonly number[],
  start: number,
): { values: readonly (Buffer | undefined)[]; end: number } {
  let end = start;
  const values = types.map((type, index) => {
    if ((bytes.readUInt8(nullBitmap + (index >> 3)) >> (index % 8)) & 1) return undefined;
    const size = fixedSizes[type];
    const length = size === undefined ? readLength(bytes, end) : { value: size, end };
    end = length.end + length.value;
    return bytes.subarray(length.end, end);
  });
  return { values, end };
}
