/** Names the temporary folder of a program, and removes it once the program has been killed. */
import { randomBytes } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { resolve } from 'node:path';
import { systemReason, UndoFailed } from '../../base/domain/errors.ts';

/** A journal can order the removal only of a folder with such a name. */
export function newFolderPath(): string {
  return resolve(tmpdir(), `fencepost-files-${randomBytes(8).toString('hex')}`);
}

/** Retries, because a dying process may still create files. @throws {UndoFailed} */
export async function removeFolder(path: string): Promise<void> {
  try {
    await rm(path, { recursive: true, force: true, maxRetries: 5 });
  } catch (cause) {
    throw new UndoFailed(`cannot remove ${path}: ${systemReason(cause)}`, {
      code: 'folder-not-removed',
      hint: 'It may contain passwords. Remove it by hand, then run: fencepost heal',
      cause,
    });
  }
}
