/**
 * Changes a small file that people write: under a lock file, so that no change of another process is
 * lost, and by renaming a finished draft, so that the file is never half written.
 */
import { realpath } from 'node:fs/promises';
import { dirname } from 'node:path';
import { systemCode } from '../../domain/errors.ts';
import { readText, writtenByHand } from './bounded-text.ts';
import { withFileLock } from './file-lock.ts';
import { makeFolder } from './make-folder.ts';

/**
 * Replaces the text of `file` by what `change` makes of it (undefined: there is no such file yet).
 * The new file is readable by its owner only. A symbolic link stays one: its file is replaced.
 * @throws {Error} with the system's code when it cannot be read or written; then it is as before
 */
export async function replaceFile(
  file: string,
  change: (before: string | undefined) => string,
): Promise<void> {
  makeFolder(dirname(file), 0o700);
  const path = await realpath(file).catch(() => file);
  await withFileLock(`${path}.lock`, async () => {
    const before = await readText(path, writtenByHand).catch((error: unknown) => {
      if (systemCode(error, '') === 'ENOENT') return undefined;
      throw error;
    });
    const after = change(before);
    if (after === before) return;
    const { default: writeFileAtomic } = await import('write-file-atomic');
    await writeFileAtomic(path, after, { mode: 0o600 });
  });
}
