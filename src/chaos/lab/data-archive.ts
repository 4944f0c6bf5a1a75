/** Packs the data folder of a server into one file. A thousand small files take ten times as long to write and delete. */
import { writeFileSync } from 'node:fs';
import { runProgram } from './install/run-program.ts';

/** Only the owner can read the archive. @throws {TargetError} `program-failed` */
export async function packData(dataDir: string, archive: string): Promise<void> {
  writeFileSync(archive, '', { mode: 0o600 });
  await runProgram('tar', ['-cf', archive, '-C', dataDir, '.']);
}

/** @param dataDir an empty folder @throws {TargetError} `program-failed` */
export async function unpackData(archive: string, dataDir: string): Promise<void> {
  await runProgram('tar', ['-xf', archive, '-C', dataDir]);
}
