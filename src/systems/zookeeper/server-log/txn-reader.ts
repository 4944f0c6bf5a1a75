/**
 * Reads the records of one transaction log. Each has a checksum, a length, a header, a body, an
 * optional digest and an end mark. The file is preallocated, so zeros follow the last one.
 * @see apache/zookeeper FileTxnLog, zookeeper-jute/src/main/resources/zookeeper.jute
 */
import type { Text } from '../../../base/domain/text.ts';
import { CutOff, Malformed, type FileCursor } from '../../../base/platform/files/file-cursor.ts';
import { JuteReader } from '../client/jute.ts';
import { fileHeaderBytes, logMagic } from './files.ts';
import { dataText, type WatchedPaths } from './watched-paths.ts';

export type NodeChange =
  | {
      readonly kind: 'create';
      readonly path: Text;
      readonly data: Text;
      readonly isEphemeral: boolean;
      readonly parentCversion: number;
    }
  | { readonly kind: 'delete'; readonly path: Text }
  | { readonly kind: 'set'; readonly path: Text; readonly data: Text }
  /** Since ZooKeeper 3.6, `paths` has the session's nodes. */
  | { readonly kind: 'close'; readonly paths: readonly Text[] };

export interface LoggedTransaction {
  readonly sessionId: bigint;
  /** The client's number of the request. It is 0 if the server closes a session. */
  readonly cxid: number;
  readonly zxid: bigint;
  readonly timeMs: number;
  readonly changes: readonly NodeChange[];
}

const types = {
  closeSession: -11,
  error: -1,
  create: 1,
  delete: 2,
  setData: 5,
  multi: 14,
  create2: 15,
  createContainer: 19,
  deleteContainer: 20,
  createTtl: 21,
} as const;

const kinds: ReadonlyMap<number, 'create' | 'delete' | 'set'> = new Map([
  [types.create, 'create'],
  [types.create2, 'create'],
  [types.createContainer, 'create'],
  [types.createTtl, 'create'],
  [types.delete, 'delete'],
  [types.deleteContainer, 'delete'],
  [types.setData, 'set'],
]);

/** The checksum and the length. */
const prefixBytes = 12;
/** Offsets in a record. */
const header = { sessionId: 0, cxid: 8, zxid: 12, time: 20, type: 28, end: 32 } as const;
const endMark = 0x42;
/** The server's default limit is 1 MiB. */
const maxRecordBytes = 32 * 1024 * 1024;
const noChanges: readonly NodeChange[] = [];

export class TxnReader {
  /** The halves of the last record's zxid, and its time. They are numbers, because most records are skipped. */
  epoch = 0;
  counter = 0;
  timeMs = 0;
  readonly #file: FileCursor;
  readonly #watched: WatchedPaths;
  #start = 0;
  #end = 0;

  /** @throws {CutOff | Malformed} */
  constructor(file: FileCursor, watched: WatchedPaths) {
    this.#file = file;
    this.#watched = watched;
    if (file.has(logMagic.length) && !file.startsWith(logMagic))
      throw new Malformed('it is not a transaction log');
    file.skip(fileHeaderBytes);
  }

  /** Moves to the next record. Returns false after the last. @throws {CutOff | Malformed} */
  next(): boolean {
    const file = this.#file;
    if (
      !file.has(prefixBytes) &&
      file.bytes.subarray(file.at, file.end).every((byte) => byte === 0)
    )
      return false;
    const at = file.take(prefixBytes);
    const [checksum, length] = [file.bytes.readUInt32BE(at + 4), file.bytes.readUInt32BE(at + 8)];
    if (length === 0) {
      this.#requireEnd(4);
      return false;
    }
    if (length < header.end || length > maxRecordBytes)
      throw new Malformed('the length of a record is invalid');
    this.#start = file.take(length + 1);
    this.#end = this.#start + length;
    const { bytes } = file;
    const mark = bytes[this.#end];
    if (mark === 0) {
      // The server has not yet written the whole record over the zeros.
      this.#requireEnd(1);
      throw new CutOff();
    }
    if (mark !== endMark || adler32(bytes, this.#start, this.#end) !== checksum)
      throw new Malformed('the checksum of a record is wrong');
    this.epoch = bytes.readUInt32BE(this.#start + header.zxid);
    this.counter = bytes.readUInt32BE(this.#start + header.zxid + 4);
    const time = this.#start + header.time;
    this.timeMs = bytes.readUInt32BE(time) * 2 ** 32 + bytes.readUInt32BE(time + 4);
    return true;
  }

  /** The current record, unless it changes no watched node. @throws {Malformed} */
  decode(): LoggedTransaction | undefined {
    const { bytes } = this.#file;
    const start = this.#start;
    let changes: readonly NodeChange[];
    try {
      changes = this.#changes(
        bytes.readInt32BE(start + header.type),
        start + header.end,
        this.#end,
      );
    } catch (error) {
      throw error instanceof RangeError ? new Malformed('a record is too short') : error;
    }
    if (changes.length === 0) return undefined;
    return {
      sessionId: bytes.readBigUInt64BE(start + header.sessionId),
      cxid: bytes.readInt32BE(start + header.cxid),
      zxid: bytes.readBigUInt64BE(start + header.zxid),
      timeMs: this.timeMs,
      changes,
    };
  }

  /**
   * Zeros are the end of the log, unless records follow them. Those may also have been written since
   * the zeros were read, so the zeros are read again.
   */
  #requireEnd(zeroBytes: number): void {
    const file = this.#file;
    const zerosOffset = file.offset - zeroBytes;
    if (file.isZeroToEnd()) return;
    file.reload(zerosOffset);
    if (file.view(zeroBytes).some((byte) => byte !== 0)) return;
    throw new Malformed('zeros have replaced a part of the log');
  }

  #changes(type: number, start: number, end: number): readonly NodeChange[] {
    if (type === types.multi) return this.#multi(start, end);
    if (type === types.closeSession)
      return [{ kind: 'close', paths: this.#closedPaths(start, end) }];
    const kind = kinds.get(type);
    if (kind === undefined) return noChanges;
    const { bytes } = this.#file;
    const path = this.#watched.pathAt(bytes, start + 4, lengthAt(bytes, start, end));
    if (path === undefined) return noChanges;
    if (kind === 'delete') return [{ kind, path }];
    // A reader skips the first four bytes of a frame.
    const body = new JuteReader(bytes.subarray(start - 4, end));
    body.bytes();
    const data = dataText(body.bytes());
    return [kind === 'set' ? { kind, path, data } : { kind, path, data, ...creation(type, body) }];
  }

  /** If one operation failed, none took effect. */
  #multi(start: number, end: number): readonly NodeChange[] {
    const { bytes } = this.#file;
    const changes: NodeChange[] = [];
    for (let [left, at] = [bytes.readInt32BE(start), start + 4]; left > 0; left -= 1) {
      const type = bytes.readInt32BE(at);
      if (type === types.error) return noChanges;
      const next = at + 8 + lengthAt(bytes, at + 4, end);
      if (kinds.has(type)) changes.push(...this.#changes(type, at + 8, next));
      at = next;
    }
    return changes;
  }

  /** Without `closeSessionTxn.enabled`, the body is empty, and what follows is the digest. */
  #closedPaths(start: number, end: number): readonly Text[] {
    const { bytes } = this.#file;
    const paths: Text[] = [];
    let at = start + 4;
    for (let left = at > end ? 0 : bytes.readInt32BE(start); left > 0 && at + 4 <= end; left -= 1) {
      const length = bytes.readUInt32BE(at);
      const path = at + 4 + length > end ? undefined : this.#watched.pathAt(bytes, at + 4, length);
      if (path !== undefined) paths.push(path);
      at += 4 + length;
    }
    return paths;
  }
}

/** The length of the string at `at`. */
function lengthAt(bytes: Buffer, at: number, end: number): number {
  const length = Math.max(0, bytes.readInt32BE(at));
  if (at + 4 + length > end) throw new RangeError('the record ends inside a value');
  return length;
}

function creation(
  type: number,
  body: JuteReader,
): { isEphemeral: boolean; parentCversion: number } {
  // Each entry of the ACL has permissions, a scheme and an ID.
  for (let left = body.int(); left > 0; left -= 1) {
    body.int();
    body.bytes();
    body.bytes();
  }
  const hasFlag = type === types.create || type === types.create2;
  return { isEphemeral: hasFlag && body.bool(), parentCversion: body.int() };
}

function adler32(bytes: Buffer, start: number, end: number): number {
  const modulus = 65_521;
  // The sums of this many bytes fit into 31 bits.
  const stepBytes = 3800;
  let [low, high] = [1, 0];
  for (let at = start; at < end;) {
    for (const stop = Math.min(end, at + stepBytes); at < stop; at += 1) {
      low = (low + (bytes[at] ?? 0)) | 0;
      high = (high + low) | 0;
    }
    low %= modulus;
    high %= modulus;
  }
  return high * 0x10000 + low;
}
