/**
 * Finds the descendants of a program by a variable in their environment. Unlike a process group, it
 * survives `setsid`, `timeout` and the exit of a launcher. Without /proc, nothing is found.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { systemCode } from '../../domain/errors.ts';

export const tagVariable = 'FENCEPOST_PROCESS_TAG';

export function allProcesses(): readonly number[] {
  return process.platform === 'linux'
    ? readdirSync('/proc').map(Number).filter(Number.isInteger)
    : [];
}

/** The processes whose tag begins with `prefix`. */
export function taggedProcesses(prefix: string, pids = allProcesses()): readonly number[] {
  return pids.filter((pid) => {
    try {
      return readFileSync(`/proc/${pid}/environ`).includes(`${tagVariable}=${prefix}`);
    } catch {
      // The process has exited, or belongs to another user.
      return false;
    }
  });
}

/** @param pid negative for a process group. One that has exited is ignored. */
export function sendSignal(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch (error) {
    // macOS reports EPERM for a group of zombies.
    if (!['ESRCH', 'EPERM'].includes(systemCode(error, ''))) throw error;
  }
}

/** Repeats the search until it finds no new process, because a process may be forking. */
export function signalTagged(prefix: string, signal: NodeJS.Signals): readonly number[] {
  const signalled: number[] = [];
  for (;;) {
    const found = taggedProcesses(prefix).filter((pid) => !signalled.includes(pid));
    if (found.length === 0) return signalled;
    for (const pid of found) sendSignal(pid, signal);
    signalled.push(...found);
  }
}
