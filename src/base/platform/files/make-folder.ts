/**
 * Creates a folder and its parents. Node's `recursive` option hangs if the parent exists but cannot
 * contain new folders, as under /proc.
 */
import { existsSync, mkdirSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { systemCode, UsageError } from '../../domain/errors.ts';

/**
 * Leaves existing folders unchanged.
 * @param mode the mode of each new folder
 * @throws {UsageError} `bad-folder` if the file system does not allow it; other errors propagate
 */
export function makeFolder(folder: string, mode = 0o777): void {
  const missing: string[] = [];
  for (let one = resolve(folder); !existsSync(one); one = dirname(one)) missing.unshift(one);
  for (const one of missing) makeOne(one, mode);
}

function makeOne(folder: string, mode: number): void {
  try {
    mkdirSync(folder, { mode });
  } catch (error) {
    // Another process created it first.
    if (systemCode(error, '') === 'EEXIST' && existsSync(folder)) return;
    if (systemCode(error, '') !== 'ENOENT') throw error;
    throw new UsageError(`the folder "${folder}" cannot be created on this file system`, {
      code: 'bad-folder',
      hint: "choose a location on disk with XDG_STATE_HOME, XDG_CACHE_HOME or the command's option",
      cause: error,
    });
  }
}
