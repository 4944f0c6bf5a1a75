/** Removes the shared memory that a killed server leaves behind. */
import { existsSync } from 'node:fs';
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { runProgram } from './install/run-program.ts';

/** Does nothing if the lab has no PostgreSQL server. Call it after the server has exited. */
export async function removeSharedMemory(labFolder: string): Promise<void> {
  try {
    const pidFile = await readFile(join(labFolder, 'postgres-1/data/postmaster.pid'), 'utf8');
    const [, key, id] = /^ *(\d+) +(\d+)$/m.exec(pidFile) ?? [];
    if (key === undefined || id === undefined) return;
    const hexKey = `0x${BigInt.asUintN(32, BigInt(key)).toString(16).padStart(8, '0')}`;
    // Ids are reused after a reboot, so the key must match too. macOS prints the id first.
    const segment = new RegExp(`^${hexKey} +${id} | ${id} +${hexKey} `, 'm');
    if (segment.test(await runProgram('ipcs', ['-m']))) await runProgram('ipcrm', ['-m', id]);
  } catch {
    // There is no pid file, another process removed the segment first, or ipcs is not installed.
    // A segment of 56 bytes must not prevent the removal of the lab.
  }
}

/** libfaketime names these files after the process that loaded it, and removes them only at a clean exit. */
export async function removeClockMemory(pid: number): Promise<void> {
  if (existsSync(`/proc/${pid}/exe`)) return;
  await Promise.allSettled(
    ['faketime_shm', 'sem.faketime_sem'].map((name) => rm(`/dev/shm/${name}_${pid}`)),
  );
}
