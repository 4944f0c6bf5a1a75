/** The lengths and strings of an RDB snapshot. Every method can throw `CutOff` or `Malformed`. */
import { Malformed, type FileCursor } from '../../../base/platform/files/file-cursor.ts';
import { decompressLzf } from './rdb-encodings.ts';

/** The two high bits of a string's first byte are set if it is an integer or compressed. */
const encoded = 0xc0;
const compressed = 0xc3;

export class RdbInput {
  readonly file: FileCursor;

  constructor(file: FileCursor) {
    this.file = file;
  }

  length(head = this.file.byte()): number {
    if (head < 0x40) return head;
    if (head < 0x80) return ((head & 0x3f) << 8) | this.file.byte();
    if (head === 0x80) return this.file.view(4).readUInt32BE();
    if (head === 0x81) return Number(this.file.view(8).readBigUInt64BE());
    throw new Malformed('a length in the snapshot is invalid');
  }

  skipLengths(count: number): void {
    for (let left = count; left > 0; left -= 1) this.length();
  }

  /** Reads a count, and calls `read` that often. */
  repeat(read: () => void): void {
    for (let left = this.length(); left > 0; left -= 1) read();
  }

  /** Skips the string unless its length is wanted. The result is valid until the next read. */
  string(isWanted: (length: number) => boolean): Buffer | undefined {
    const { file } = this;
    const head = file.byte();
    if (head >= encoded && head < compressed) {
      const width = 1 << (head - encoded);
      return Buffer.from(String(file.view(width).readIntLE(0, width)));
    }
    const storedBytes = head === compressed ? this.length() : this.length(head);
    const length = head === compressed ? this.length() : storedBytes;
    if (storedBytes > length) throw new Malformed('a compressed string is longer than its content');
    if (isWanted(length))
      return head === compressed
        ? decompressLzf(file.view(storedBytes), length)
        : file.view(length);
    file.skip(storedBytes);
    return undefined;
  }

  skipString(): void {
    this.string(never);
  }

  epochMs(): number {
    return Number(this.file.view(8).readBigInt64LE());
  }
}

function never(): boolean {
  return false;
}
