/** Reads a whole file up to a size limit, because a device or pipe may never end. */
import { isUtf8 } from 'node:buffer';
import { closeSync, openSync, readSync } from 'node:fs';
import { open } from 'node:fs/promises';

const mebibyte = 2 ** 20;
/** The limit for hand-written files. */
export const writtenByHand = mebibyte;
/** The limit for generated files: audits, plans, run reports and the release log. */
export const writtenByPrograms = 256 * mebibyte;

const pieceBytes = 64 * 1024;

type Decode = (bytes: Buffer) => string;

/**
 * Reads UTF-8, or UTF-16 with a byte order mark as written on Windows.
 * @throws {Error} a system error, or one whose `code` says that the file is too large or not text
 */
export async function readText(file: string, maxBytes: number): Promise<string> {
  const handle = await open(file, 'r');
  try {
    const pieces = new Pieces(maxBytes);
    for (;;) {
      const { buffer, bytesRead } = await handle.read(Buffer.alloc(pieceBytes), 0, pieceBytes);
      if (!pieces.add(buffer, bytesRead)) return pieces.text();
    }
  } finally {
    await handle.close();
  }
}

/** As `readText`. @param decodeOther takes a file that is not UTF-8 or UTF-16, instead of an error */
export function readTextSync(file: string, maxBytes: number, decodeOther?: Decode): string {
  const handle = openSync(file, 'r');
  try {
    const pieces = new Pieces(maxBytes);
    for (;;) {
      const buffer = Buffer.alloc(pieceBytes);
      if (!pieces.add(buffer, readSync(handle, buffer))) return pieces.text(decodeOther);
    }
  } finally {
    closeSync(handle);
  }
}

class Pieces {
  readonly #maxBytes: number;
  readonly #pieces: Buffer[] = [];
  #bytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** Whether more may follow. */
  add(piece: Buffer, length: number): boolean {
    this.#bytes += length;
    if (this.#bytes > this.#maxBytes) {
      throw unfit(`it is larger than ${this.#maxBytes / mebibyte} MiB`);
    }
    this.#pieces.push(piece.subarray(0, length));
    return length > 0;
  }

  text(decodeOther: Decode = refuseEncoding): string {
    return decoded(Buffer.concat(this.#pieces), decodeOther);
  }
}

const newline = 10;

function decoded(bytes: Buffer, decodeOther: Decode): string {
  const mark = bytes.length < 2 ? 0 : bytes.readUInt16BE(0);
  if (mark === 0xfffe) return new TextDecoder('utf-16le').decode(bytes);
  if (mark === 0xfeff) return new TextDecoder('utf-16be').decode(bytes);
  return isUtf8(bytes) ? new TextDecoder().decode(bytes) : decodeOther(bytes);
}

/** Guessing the encoding could silently change lock or user names. */
function refuseEncoding(bytes: Buffer): never {
  for (let line = 1, from = 0; ; line += 1) {
    const end = bytes.indexOf(newline, from);
    const wrong = !isUtf8(bytes.subarray(from, end < 0 ? bytes.length : end));
    if (wrong || end < 0) throw unfit(`line ${line} is not UTF-8: save the file as UTF-8`);
    from = end + 1;
  }
}

function unfit(words: string): Error {
  return Object.assign(new Error(words), { code: words });
}
