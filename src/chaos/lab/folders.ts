/** Locations of unpacked servers, lab records and lab data. */
import { mkdtempSync, rmSync, statfsSync } from 'node:fs';
import { freemem, tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { InternalError } from '../../base/domain/errors.ts';
import type { Environment } from '../../base/domain/env.ts';
import { homeFolder, inUsableHome, userId } from '../../base/platform/user.ts';

/** Servers unpacked by `lab install`. */
export function cacheFolder(env: Environment): string {
  return ownFolder(env['XDG_CACHE_HOME'], '.cache');
}

/** The cache in its usual place, even if that is read-only, as in an image that was built with its servers. */
export function usualCacheFolder(env: Environment): string {
  const base = env['XDG_CACHE_HOME'];
  return join(base?.startsWith('/') === true ? base : join(homeFolder(), '.cache'), 'fencepost');
}

/** Files that must outlive a command: undo journals and the records of labs. */
export function stateFolder(env: Environment): string {
  return ownFolder(env['XDG_STATE_HOME'], '.local/state');
}

/** Records of labs, one JSON file each. */
export function recordsFolder(env: Environment): string {
  return join(stateFolder(env), 'labs');
}

/** Port reservations, one file each. Shared by all of this user's state folders. */
export function portsFolder(): string {
  return join(tmpdir(), `fencepost-ports-${userId()}`);
}

export const labFolderPrefix = 'fencepost-lab-';
const inMemory = '/dev/shm';
/** etcd allocates 128 MB per member before its first write. */
const roomWantedBytes = 1024 ** 3;

/**
 * Creates the folder of one lab, in memory if there is room, because servers wait for every fsync.
 * A folder that holds programs is never in memory: containers mount /dev/shm with `noexec`.
 */
export function makeLabFolder(holdsPrograms = false): string {
  const parent =
    !holdsPrograms && hasRoom(inMemory) && freemem() > 2 * roomWantedBytes ? inMemory : tmpdir();
  return mkdtempSync(join(parent, labFolderPrefix));
}

/** The directories that may contain lab folders. */
export function labFolderParents(): readonly string[] {
  return [inMemory, tmpdir()];
}

/**
 * Removes a lab's folder.
 * @throws {InternalError} if it is not a lab folder
 */
export function removeLabFolder(folder: string): void {
  if (!basename(folder).startsWith(labFolderPrefix)) {
    throw new InternalError(`"${folder}" is not the folder of a lab`, { code: 'not-a-lab-folder' });
  }
  // A killed server may still finish a write into it: retry on ENOTEMPTY.
  rmSync(folder, { recursive: true, force: true, maxRetries: 10, retryDelay: 50 });
}

function hasRoom(folder: string): boolean {
  try {
    const { bavail, bsize } = statfsSync(folder);
    return bavail * bsize >= roomWantedBytes;
  } catch {
    // No such mount (macOS, some containers).
    return false;
  }
}

/** The XDG specification: relative paths are to be ignored. */
function ownFolder(base: string | undefined, usualBase: string): string {
  return base?.startsWith('/') === true
    ? join(base, 'fencepost')
    : inUsableHome(join(usualBase, 'fencepost'));
}
