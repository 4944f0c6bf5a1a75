/** Describes an archive by its contents, without the times and the order that each build changes. */
import { lazyPackage } from '../../base/platform/lazy-package.ts';
import { isExcluded } from './code-files.ts';

const zipReader = lazyPackage('adm-zip');
const zipName = /\.(?:jar|war|ear|zip|whl|pyz)$/i;
const maxDepth = 3;
const maxUnpackedBytes = 1024 ** 3;

export function isArchive(name: string): boolean {
  return zipName.test(name) || name.endsWith('.gz');
}

/** The bytes themselves if they cannot be read as an archive, so that any change still counts. */
export function archiveContents(name: string, bytes: Buffer, depth = 1): Buffer {
  // Bytes 4 to 7 of a gzip file are a time.
  if (name.endsWith('.gz')) return Buffer.concat([bytes.subarray(0, 4), bytes.subarray(8)]);
  try {
    return zipContents(bytes, depth);
  } catch {
    return bytes;
  }
}

/** The central directory has the name, checksum and size of each entry, so only a nested archive is unpacked. */
function zipContents(bytes: Buffer, depth: number): Buffer {
  const entries = new (zipReader())(bytes, { maxSize: maxUnpackedBytes }).getEntries();
  const lines = entries.flatMap((entry) => {
    const name = entry.rawEntryName.toString('latin1');
    if (isExcluded(name, ['buildRecords'])) return [];
    const content =
      zipName.test(name) && depth < maxDepth
        ? archiveContents(name, entry.getData(), depth + 1).toString('latin1')
        : `${entry.header.crc} ${entry.header.size}`;
    return `${name}\0${content}\0`;
  });
  // An executable jar begins with a script.
  const start = entries.reduce((first, { header }) => Math.min(first, header.offset), bytes.length);
  return Buffer.concat([bytes.subarray(0, start), Buffer.from(lines.sort().join(''), 'latin1')]);
}
