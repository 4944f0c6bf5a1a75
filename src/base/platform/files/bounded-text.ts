/** Reads a whole file up to a size limit, because a device or pipe may never end. */
import { isUtf8 } from 'node:buffer';
import { closeSync, openSync, readSync } from 'node:fs';
import { open } from 'node:fs/promises';

const mebibyte = 2 ** 20;
export const maxYamlBytes = mebibyte / 4;
/** The limit for other hand-written files. */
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
    const pieces: Buffer[] = [];
    for (let total = 0, length = 1; length > 0 && total <= maxBytes; total += length) {
      const piece = Buffer.alloc(pieceBytes);
      length = (await handle.read(piece, 0, pieceBytes)).bytesRead;
      pieces.push(piece.subarray(0, length));
    }
    return decoded(Buffer.concat(pieces), maxBytes);
  } finally {
    await handle.close();
  }
}

/** As `readText`. @param decodeOther takes a file that is not UTF-8 or UTF-16, instead of an error */
export function readTextSync(file: string, maxBytes: number, decodeOther?: Decode): string {
  const handle = openSync(file, 'r');
  try {
    const pieces: Buffer[] = [];
    for (let total = 0, length = 1; length > 0 && total <= maxBytes; total += length) {
      const piece = Buffer.alloc(pieceBytes);
      length = readSync(handle, piece);
      pieces.push(piece.subarray(0, length));
    }
    return decoded(Buffer.concat(pieces), maxBytes, decodeOther);
  } finally {
    closeSync(handle);
  }
}

const byteOrderMarks: Readonly<Record<string, string>> = { fffe: 'utf-16le', feff: 'utf-16be' };

function decoded(bytes: Buffer, maxBytes: number, decodeOther: Decode = refuseEncoding): string {
  if (bytes.length > maxBytes) {
    const limit = maxBytes < mebibyte ? `${maxBytes / 1024} KiB` : `${maxBytes / mebibyte} MiB`;
    throw unfit(`it is larger than ${limit}`);
  }
  const encoding = byteOrderMarks[bytes.toString('hex', 0, 2)];
  if (encoding === undefined && !isUtf8(bytes)) return decodeOther(bytes);
  return new TextDecoder(encoding).decode(bytes);
}

/** Guessing the encoding could silently change lock or user names. */
function refuseEncoding(bytes: Buffer): never {
  const lines = bytes.toString('latin1').split('\n');
  const index = lines.findIndex((line) => !isUtf8(Buffer.from(line, 'latin1')));
  throw unfit(`line ${index + 1} is not UTF-8: save the file as UTF-8`);
}

function unfit(words: string): Error {
  return Object.assign(new Error(words), { code: words });
}
