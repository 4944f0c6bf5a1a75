/** Locations of unpacked servers, lab records and lab data. */
import { mkdtempSync, rmSync, statfsSync } from 'node:fs';
import { freemem, homedir, tmpdir, userInfo } from 'node:os';
import { basename, join } from 'node:path';
import { InternalError } from '../domain/errors.ts';
import type { Environment } from '../domain/env.ts';

/** Servers unpacked by `lab install`. */
export function cacheFolder(env: Environment): string {
  return join(absolute(env['XDG_CACHE_HOME']) ?? join(homedir(), '.cache'), 'fencepost');
}

/** Files that must outlive a command: undo journals and the records of labs. */
export function stateFolder(env: Environment): string {
  return join(absolute(env['XDG_STATE_HOME']) ?? join(homedir(), '.local', 'state'), 'fencepost');
}

/** Records of labs, one JSON file each. */
export function recordsFolder(env: Environment): string {
  return join(stateFolder(env), 'labs');
}

/** Port reservations, one file each. Shared by all of this user's state folders. */
export function portsFolder(): string {
  return join(tmpdir(), `fencepost-ports-${String(userInfo().uid)}`);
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
function absolute(path: string | undefined): string | undefined {
  return path?.startsWith('/') === true ? path : undefined;
}
