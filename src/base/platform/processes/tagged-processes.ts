/**
 * Finds the descendants of a program by a variable in their environment. Unlike a process group, it
 * survives `setsid`, `timeout` and the exit of a launcher.
 */
import { systemCode } from '../../domain/errors.ts';
import { processTable } from './system-table.ts';
import type { Pids } from './table.ts';

export const tagVariable = 'FENCEPOST_PROCESS_TAG';

/** The processes whose tag begins with `prefix`. Undefined if processes cannot be listed. */
export function taggedProcesses(prefix: string, pids?: Pids): Pids | undefined {
  return processTable().withVariable(`${tagVariable}=${prefix}`, pids);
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

export function signalTagged(prefix: string, signal: NodeJS.Signals): Pids | undefined {
  return signalFound(() => taggedProcesses(prefix), signal);
}

/** Repeats the search until it finds no new process, because a process may be forking. */
export function signalFound(
  search: () => Pids | undefined,
  signal: NodeJS.Signals,
): Pids | undefined {
  const signalled: number[] = [];
  for (;;) {
    const found = search()?.filter((pid) => !signalled.includes(pid));
    if (found === undefined) return undefined;
    if (found.length === 0) return signalled;
    for (const pid of found) sendSignal(pid, signal);
    signalled.push(...found);
  }
}
