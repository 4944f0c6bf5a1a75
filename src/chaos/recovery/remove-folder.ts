/** Removes the temporary folder of a program that has just been killed. */
import { rm } from 'node:fs/promises';
import { systemReason, UndoFailed } from '../../base/domain/errors.ts';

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
