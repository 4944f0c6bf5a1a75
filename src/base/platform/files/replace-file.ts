/**
 * Updates a YAML file. A lock file prevents lost updates, and an atomic rename
 * prevents partial writes.
 */
import { realpath } from 'node:fs/promises';
import { dirname } from 'node:path';
import { systemCode } from '../../domain/errors.ts';
import { readText, maxYamlBytes } from './bounded-text.ts';
import { withFileLock } from './file-lock.ts';
import { makeFolder } from './make-folder.ts';

/**
 * Replaces the file's text with the result of `change`, which receives undefined if the file does
 * not exist. Only the owner can read the new file. For a symlink, replaces its target.
 * @throws {Error} the system error if reading or writing fails; the file is then unchanged
 */
export async function replaceFile(
  file: string,
  change: (before: string | undefined) => string,
): Promise<void> {
  makeFolder(dirname(file), 0o700);
  const path = await realpath(file).catch(() => file);
  await withFileLock(`${path}.lock`, async () => {
    const before = await readText(path, maxYamlBytes).catch((error: unknown) => {
      if (systemCode(error, '') === 'ENOENT') return undefined;
      throw error;
    });
    const after = change(before);
    if (after === before) return;
    const { default: writeFileAtomic } = await import('write-file-atomic');
    await writeFileAtomic(path, after, { mode: 0o600 });
  });
}
