/** Removes the System V shared memory segment that a killed PostgreSQL server leaves behind. */
import { readFile } from 'node:fs/promises';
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
