/** The user of this process. Under `docker run --user`, it may have no name and no home directory. */
import { accessSync, constants, existsSync, lstatSync, mkdirSync } from 'node:fs';
import { homedir, tmpdir, userInfo } from 'node:os';
import { dirname, join } from 'node:path';
import { UsageError } from '../domain/errors.ts';

export function userId(): number {
  return process.getuid?.() ?? -1;
}

/** Undefined if the user ID has no passwd entry. */
export function accountName(): string | undefined {
  try {
    return userInfo().username;
  } catch {
    return undefined;
  }
}

/** Without HOME and a passwd entry it is `/`, as in Docker. */
export function homeFolder(): string {
  try {
    return homedir() || '/';
  } catch {
    return '/';
  }
}

/**
 * A path in the home directory. If it cannot be written there, it is in a private temporary one.
 * @throws {UsageError} `no-home`
 */
export function inUsableHome(path: string): string {
  const usual = join(homeFolder(), path);
  if (canWrite(usual)) return usual;
  const home = join(tmpdir(), `fencepost-home-${userId()}`);
  if (!existsSync(home) && canWrite(home)) mkdirSync(home, { recursive: true, mode: 0o700 });
  // Programs and undo commands are run from it, so nobody else may have written there.
  const stats = lstatSync(home, { throwIfNoEntry: false });
  if (stats?.isDirectory() === true && stats.uid === userId() && (stats.mode & 0o077) === 0)
    return join(home, path);
  throw new UsageError(`cannot write to ${usual}, and ${home} is not a private directory`, {
    code: 'no-home',
    hint: 'set HOME to a writable directory',
  });
}

/** Whether this folder can be written, or created. */
function canWrite(folder: string): boolean {
  if (!existsSync(folder)) return dirname(folder) !== folder && canWrite(dirname(folder));
  try {
    accessSync(folder, constants.W_OK | constants.X_OK);
    return true;
  } catch {
    return false;
  }
}
