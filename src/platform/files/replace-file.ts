/**
 * Changes a small file that people write: under a lock file, so that no change of another process is
 * lost, and by renaming a finished draft, so that the file is never half written.
 */
import { open, realpath, rename, rm } from 'node:fs/promises';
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
  const place = await realpath(file).catch(() => file);
  await withFileLock(`${place}.lock`, async () => {
    const before = await readText(place, writtenByHand).catch((error: unknown) => {
      if (systemCode(error, '') === 'ENOENT') return undefined;
      throw error;
    });
    const after = change(before);
    if (after !== before) await writeWhole(place, after);
  });
}

async function writeWhole(place: string, text: string): Promise<void> {
  const draft = `${place}.${process.pid}.draft`;
  try {
    const handle = await open(draft, 'wx', 0o600);
    try {
      await handle.writeFile(text);
      await handle.sync();
    } finally {
      await handle.close();
    }
    await rename(draft, place);
  } finally {
    await rm(draft, { force: true });
  }
}
