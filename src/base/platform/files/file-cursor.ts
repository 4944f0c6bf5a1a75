/** Reads a binary file of any size through one buffer. The reads are synchronous, so that a parser can be plain code. */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';

/** The file ends inside a value. */
export class CutOff extends Error {}

/** The bytes violate the file's format. The message says how. */
export class Malformed extends Error {}

const bufferBytes = 256 * 1024;

export class FileCursor {
  readonly path: string;
  /** The size when the file was opened. Bytes that are appended later are not read. */
  readonly sizeBytes: number;
  readonly modifiedMs: number;
  /** The unread bytes are `bytes[at]` up to `bytes[end]`. A parser may advance `at` within them. */
  bytes = Buffer.allocUnsafe(bufferBytes);
  at = 0;
  end = 0;
  readonly #descriptor: number;
  /** The file offset of `bytes[0]`. */
  #start = 0;

  constructor(path: string) {
    this.path = path;
    this.#descriptor = openSync(path, 'r');
    const { size, mtimeMs } = fstatSync(this.#descriptor);
    this.sizeBytes = size;
    this.modifiedMs = mtimeMs;
  }

  get offset(): number {
    return this.#start + this.at;
  }

  /** Loads the next `count` bytes. Returns false if the file has fewer, which are then all loaded. */
  has(count: number): boolean {
    return this.end - this.at >= count || this.#load(count);
  }

  /**
   * Consumes `count` bytes. Call it before reading `bytes`, which it may replace.
   * @returns their index in `bytes`
   * @throws {CutOff}
   */
  take(count: number): number {
    if (!this.has(count)) throw new CutOff();
    this.at += count;
    return this.at - count;
  }

  /** The result is valid until the next read. @throws {CutOff} */
  view(count: number): Buffer {
    const at = this.take(count);
    return this.bytes.subarray(at, at + count);
  }

  /** @throws {CutOff} */
  byte(): number {
    const at = this.take(1);
    return this.bytes[at] ?? 0;
  }

  /** @throws {CutOff} */
  skip(count: number): void {
    if (count <= this.end - this.at) this.at += count;
    else if (this.offset + count > this.sizeBytes) throw new CutOff();
    else this.seek(this.offset + count);
  }

  seek(offset: number): void {
    const isLoaded = offset >= this.#start && offset <= this.#start + this.end;
    if (!isLoaded) [this.#start, this.end] = [offset, 0];
    this.at = offset - this.#start;
  }

  /** Seeks, and reads from the file again. */
  reload(offset: number): void {
    [this.#start, this.at, this.end] = [offset, 0, 0];
  }

  /** Consumes the rest of the file, unless it finds another byte than zero. */
  isZeroToEnd(): boolean {
    const zeros = Buffer.alloc(this.bytes.length);
    for (; this.has(1); this.at = this.end)
      if (zeros.compare(this.bytes, this.at, this.end, 0, this.end - this.at) !== 0) return false;
    return true;
  }

  /** Consumes nothing. */
  startsWith(text: string): boolean {
    return (
      this.has(text.length) &&
      this.bytes.toString('latin1', this.at, this.at + text.length) === text
    );
  }

  close(): void {
    closeSync(this.#descriptor);
  }

  #load(count: number): boolean {
    const leftBytes = this.sizeBytes - this.offset;
    const [previous, wanted] = [this.bytes, Math.min(count, leftBytes)];
    if (wanted > previous.length) this.bytes = Buffer.allocUnsafe(wanted);
    this.end = previous.copy(this.bytes, 0, this.at, this.end);
    this.#start += this.at;
    this.at = 0;
    while (this.end < wanted) {
      const room = Math.min(this.bytes.length, leftBytes) - this.end;
      const read = readSync(this.#descriptor, this.bytes, this.end, room, this.#start + this.end);
      if (read === 0) break;
      this.end += read;
    }
    return this.end >= count;
  }
}
