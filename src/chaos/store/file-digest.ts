/** The digest of one file of a project. */
import { createHash } from 'node:crypto';
import { closeSync, openSync, readFileSync, readSync, type Stats } from 'node:fs';
import { systemCode } from '../../base/domain/errors.ts';
import { archiveContents, isArchive } from './archive-contents.ts';

const maxArchiveBytes = 256 * 1024 ** 2;
const maxHashedBytes = 1024 ** 3;
const chunk = Buffer.allocUnsafe(1024 ** 2);

/** Undefined if it cannot be read, in which case the program cannot read it either. */
export function fileDigest(file: string, { size, mtimeMs }: Stats): string | undefined {
  return size > maxHashedBytes ? `${size}:${mtimeMs}` : contentDigest(file, size);
}

/** Of the first `sizeBytes` of a file, or of the contents of an archive. */
export function contentDigest(file: string, sizeBytes: number): string | undefined {
  try {
    if (!isArchive(file) || sizeBytes > maxArchiveBytes) return blobDigest(file, sizeBytes);
    return createHash('sha1')
      .update(archiveContents(file, readFileSync(file)))
      .digest('hex');
  } catch (error) {
    if (systemCode(error, '') === '') throw error;
    return undefined;
  }
}

/** Equal to the ID of a blob in Git, which is what older run folders have. */
function blobDigest(file: string, sizeBytes: number): string {
  const hash = createHash('sha1').update(`blob ${sizeBytes}\0`);
  const descriptor = openSync(file, 'r');
  try {
    for (let at = 0; at < sizeBytes;) {
      const length = readSync(descriptor, chunk, 0, Math.min(chunk.length, sizeBytes - at), at);
      if (length === 0) break;
      hash.update(chunk.subarray(0, length));
      at += length;
    }
  } finally {
    closeSync(descriptor);
  }
  return hash.digest('hex');
}
