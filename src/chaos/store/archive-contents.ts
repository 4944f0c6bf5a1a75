/** Describes an archive by its contents, without the times and the order that each build changes. */
import { inflateRawSync } from 'node:zlib';
import { isExcluded } from './code-files.ts';

const zipName = /\.(?:jar|war|ear|zip|whl|pyz)$/i;
const endSignature = Buffer.from('PK\x05\x06', 'latin1');
const [entrySignature, localSignature] = [0x02014b50, 0x04034b50];
const [entryBytes, localBytes] = [46, 30];
const deflated = 8;
const maxDepth = 3;
const maxNestedBytes = 256 * 1024 ** 2;

export function isArchive(name: string): boolean {
  return zipName.test(name) || name.endsWith('.gz');
}

/** The bytes themselves if they cannot be read as an archive, so that any change still counts. */
export function archiveContents(name: string, bytes: Buffer, depth = 1): Buffer {
  // Bytes 4 to 7 of a gzip file are a time.
  if (name.endsWith('.gz')) return Buffer.concat([bytes.subarray(0, 4), bytes.subarray(8)]);
  try {
    return zipContents(bytes, depth) ?? bytes;
  } catch (error) {
    // An offset is out of range, or zlib has rejected the data.
    if (!(error instanceof Error && 'code' in error)) throw error;
    return bytes;
  }
}

/** The central directory has the name, checksum and size of each entry, so only a nested archive is unpacked. */
function zipContents(bytes: Buffer, depth: number): Buffer | undefined {
  const end = bytes.lastIndexOf(endSignature);
  const start = end - bytes.readUInt32LE(end + 12);
  // An executable jar begins with a script, which its offsets may leave out.
  const shift = start - bytes.readUInt32LE(end + 16);
  const entries = new Map<string, string>();
  let firstEntry = start;
  for (let at = start; at < end;) {
    const local = shift + bytes.readUInt32LE(at + 42);
    if (bytes.readUInt32LE(at) !== entrySignature || bytes.readUInt32LE(local) !== localSignature)
      return undefined;
    const nameEnd = at + entryBytes + bytes.readUInt16LE(at + 28);
    const name = bytes.toString('latin1', at + entryBytes, nameEnd);
    const content =
      zipName.test(name) && depth < maxDepth
        ? archiveContents(name, entryData(bytes, at, local), depth + 1).toString('latin1')
        : `${bytes.readUInt32LE(at + 16)} ${bytes.readUInt32LE(at + 24)}`;
    if (!isExcluded(name, ['buildRecords'])) entries.set(name, (entries.get(name) ?? '') + content);
    firstEntry = Math.min(firstEntry, local);
    at = nameEnd + bytes.readUInt16LE(at + 30) + bytes.readUInt16LE(at + 32);
  }
  const lines = [...entries].map(([name, content]) => `${name}\0${content}\0`).sort();
  return Buffer.concat([bytes.subarray(0, firstEntry), Buffer.from(lines.join(''), 'latin1')]);
}

function entryData(bytes: Buffer, entry: number, local: number): Buffer {
  const from = local + localBytes + bytes.readUInt16LE(local + 26) + bytes.readUInt16LE(local + 28);
  const data = bytes.subarray(from, from + bytes.readUInt32LE(entry + 20));
  return bytes.readUInt16LE(entry + 10) === deflated
    ? inflateRawSync(data, { maxOutputLength: maxNestedBytes })
    : data;
}
