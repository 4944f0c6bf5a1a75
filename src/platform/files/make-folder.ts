/**
 * Makes a folder with those above it. Node's own way (`recursive`) never returns where a folder is there
 * and the system will not have another in it, as under /proc.
 */
import { existsSync, mkdirSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { systemCode, UsageError } from '../../domain/errors.ts';

/**
 * A folder that is there already stays as it is.
 * @param mode of each folder that is made
 * @throws {UsageError} `bad-folder` where no folder can be; another error of the system as it is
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
    // Another process was faster.
    if (systemCode(error, '') === 'EEXIST' && existsSync(folder)) return;
    if (systemCode(error, '') !== 'ENOENT') throw error;
    throw new UsageError(`the folder "${folder}" cannot be created on this file system`, {
      code: 'bad-folder',
      hint: "choose a location on disk with XDG_STATE_HOME, XDG_CACHE_HOME or the command's option",
      cause: error,
      definite: true,
    });
  }
}
