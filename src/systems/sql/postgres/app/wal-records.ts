/** Finds the pages whose rows a part of PostgreSQL's write-ahead log changes. See xlogrecord.h. */

/** The major versions whose format this module knows. */
export const walVersions = { min: 13, max: 18 };

export interface WalLayout {
  readonly pageBytes: number;
  readonly segmentBytes: number;
  readonly majorVersion: number;
}

/** @param file `DATABASE/FILENODE` */
export type OnWrite = (file: string, page: number) => void;

const [shortPageHeaderBytes, longPageHeaderBytes, recordHeaderBytes] = [24, 40, 24];
const managers = { relationMap: 7, heap2: 9, heap: 10, sequence: 15 };
const operations = { mask: 0x70, multiInsert: 0x50, lock: 0x60, inPlace: 0x70 };
const blockFlags = { hasImage: 0x10, sameRelation: 0x80 };
const maxBlockId = 32;

export class WalParser {
  readonly #layout: WalLayout;
  readonly #onWrite: OnWrite;
  /** The beginning of a record that continues on the next page. */
  #pending: Buffer = Buffer.alloc(0);
  /** The position of the next byte. */
  lsn: number;

  /** @param lsn where a record begins */
  constructor(layout: WalLayout, lsn: number, onWrite: OnWrite) {
    this.#layout = layout;
    this.#onWrite = onWrite;
    this.lsn = lsn;
  }

  /** @returns false if these bytes do not continue the log, or if it cannot be followed further */
  push(bytes: Buffer): boolean {
    const { pageBytes } = this.#layout;
    for (let offset = 0; offset < bytes.length;) {
      const page = bytes.subarray(offset, offset + pageBytes - (this.lsn % pageBytes));
      const content = this.lsn % pageBytes === 0 ? this.#withoutHeader(page) : page;
      if (content === undefined || !this.#readRecords(content)) return false;
      offset += page.length;
      this.lsn += page.length;
    }
    return true;
  }

  /** The header has the position of its page, and the length of the rest of a record. */
  #withoutHeader(page: Buffer): Buffer | undefined {
    const isFirst = this.lsn % this.#layout.segmentBytes === 0;
    const headerBytes = isFirst ? longPageHeaderBytes : shortPageHeaderBytes;
    const pending = this.#pending;
    const missingBytes = pending.length === 0 ? 0 : pending.readUInt32LE(0) - pending.length;
    const isNext =
      page.length >= headerBytes &&
      page.readBigUInt64LE(8) === BigInt(this.lsn) &&
      page.readUInt32LE(16) === missingBytes;
    return isNext ? page.subarray(headerBytes) : undefined;
  }

  /** Records, and so the end of the written log, are aligned to eight bytes. */
  #readRecords(content: Buffer): boolean {
    if (content.length % 8 !== 0) return false;
    let rest = this.#pending.length === 0 ? content : Buffer.concat([this.#pending, content]);
    while (rest.length > 0 && rest.readUInt32LE(0) <= rest.length) {
      const length = rest.readUInt32LE(0);
      // A change of the relation map moves a catalog to another file.
      if (length < recordHeaderBytes || rest[17] === managers.relationMap) return false;
      if (changesRows(rest.readUInt8(17), rest.readUInt8(16))) this.#readBlocks(rest);
      rest = rest.subarray(Math.ceil(length / 8) * 8);
    }
    this.#pending = rest;
    return true;
  }

  /** In these records, the header of the main data follows those of the blocks. */
  #readBlocks(record: Buffer): void {
    const compressed = this.#layout.majorVersion < 15 ? 0x02 : 0x1c;
    let file = '';
    for (let at = recordHeaderBytes; record.readUInt8(at) <= maxBlockId; at += 4) {
      const flags = record.readUInt8(at + 1);
      at += 4;
      if ((flags & blockFlags.hasImage) !== 0) {
        const image = record.readUInt8(at + 4);
        // A compressed image has the length of its hole.
        at += (image & 0x01) !== 0 && (image & compressed) !== 0 ? 7 : 5;
      }
      if ((flags & blockFlags.sameRelation) === 0) {
        file = `${record.readUInt32LE(at + 4)}/${record.readUInt32LE(at + 8)}`;
        at += 12;
      }
      this.#onWrite(file, record.readUInt32LE(at));
    }
  }
}

/** Locks, statistics and vacuuming leave every visible row as it is, and on its page. */
function changesRows(manager: number, info: number): boolean {
  const operation = info & operations.mask;
  if (manager === managers.heap2) return operation === operations.multiInsert;
  if (manager !== managers.heap) return manager === managers.sequence;
  return operation !== operations.lock && operation !== operations.inPlace;
}
