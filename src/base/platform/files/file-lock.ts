/**
 * Lock files for writers on one machine. A lock is acquired by exclusive creation and released by
 * removal. A dead process's lock is taken over immediately, and a paused one's never:
 * proper-lockfile would go by the age of the lock in both cases.
 */
import { link, readFile, rename, rm, stat, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';
import { systemCode } from '../../domain/errors.ts';

/** The age at which a lock file is stale if its owner is on another host, or if it is empty after a crash. */
const namelessMs = 10_000;
const noRoom: ReadonlySet<unknown> = new Set(['ENOSPC', 'EDQUOT', 'EFBIG', 'EIO']);

interface LockOptions {
  readonly timeoutMs?: number;
  readonly retryMs?: number;
  /** Called once, if another process holds the lock. */
  readonly onWait?: () => void;
  /** The content of the lock file. Defaults to the host name and process ID. */
  readonly owner?: string;
  /** Whether the process that wrote `owner` has died. Needed with a custom `owner`. */
  readonly isStale?: (owner: string, file: string) => Promise<boolean>;
}

export class FileLockTimeout extends Error {
  readonly code = 'EBUSY';
}

/**
 * Runs `work` while holding the lock `file`.
 * @throws {Error} if it cannot be created, or `EBUSY` if a live process holds it for `timeoutMs`
 */
export async function withFileLock<T>(
  file: string,
  work: () => Promise<T>,
  options: LockOptions = {},
): Promise<T> {
  const { timeoutMs = 5_000, retryMs = 20, onWait } = options;
  const { owner = `${hostname()} ${process.pid}`, isStale = isOwnerDead } = options;
  const deadline = performance.now() + timeoutMs;
  let waiting = false;
  while (!(await tryAcquire(file, owner))) {
    const stale = await staleOwner(file, isStale);
    if (stale !== undefined) {
      await removeStale(file, stale);
      continue;
    }
    if (performance.now() > deadline)
      throw new FileLockTimeout(`another process has locked ${file}`);
    if (!waiting) onWait?.();
    waiting = true;
    await delay(retryMs);
  }
  try {
    return await work();
  } finally {
    await rm(file, { force: true });
  }
}

async function tryAcquire(file: string, owner: string): Promise<boolean> {
  try {
    await writeFile(file, owner, { flag: 'wx', mode: 0o600 });
    return true;
  } catch (error) {
    if (systemCode(error, '') === 'EEXIST') return false;
    // On a full disk, the file is created but the owner cannot be written.
    if (noRoom.has(systemCode(error, ''))) await rm(file, { force: true });
    throw error;
  }
}

/** Returns the content of a stale lock file, or undefined if it is live or missing. */
async function staleOwner(file: string, isStale: typeof isOwnerDead): Promise<string | undefined> {
  try {
    const content = await readFile(file, 'utf8');
    return (await isStale(content, file)) ? content : undefined;
  } catch (error) {
    if (systemCode(error, '') === 'ENOENT') return undefined;
    throw error;
  }
}

async function isOwnerDead(owner: string, file: string): Promise<boolean> {
  const [, host, pid] = /^(\S+) (\d+)$/.exec(owner) ?? [];
  if (host === hostname()) return !isAlive(Number(pid));
  // Other programs have files with such names too, like yarn.lock.
  if (host === undefined && owner !== '') return false;
  return Date.now() - (await stat(file)).mtimeMs > namelessMs;
}

export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return systemCode(error, '') === 'EPERM';
  }
}

/** Moves the file aside and rereads it, because another process may have just taken the lock. */
async function removeStale(file: string, owner: string): Promise<void> {
  const aside = `${file}.${process.pid}`;
  try {
    await rename(file, aside);
    if ((await readFile(aside, 'utf8')) !== owner) await link(aside, file);
    await rm(aside, { force: true });
  } catch (error) {
    // Another process won the race. The caller retries.
    if (systemCode(error, '') !== 'ENOENT' && systemCode(error, '') !== 'EEXIST') throw error;
  }
}
