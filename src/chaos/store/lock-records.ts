/** The file in which a test keeps the locks that its program held. */
import { join } from 'node:path';
import type { TestedSource } from '../../base/domain/provenance.ts';
import { readIfPresent } from '../../base/platform/files/read-file.ts';
import type { LockSnapshot } from '../../locks/model/lock.ts';
import { writeRunFile } from './run-folder.ts';
import { runFoldersIn } from './saved-projects.ts';
import { intactValue, lineOf } from './trial-log.ts';

const fileName = 'lock-records.jsonl';

export interface LockRecords {
  /** The version of fencepost. Another one may have another form of `locks`. */
  readonly tool: string;
  readonly source: TestedSource;
  /** A kind of target. */
  readonly system: string;
  /** Empty if no convention recognized the program's locks. */
  readonly locks: readonly LockSnapshot[];
}

export function saveLockRecords(runFolder: string, records: LockRecords): void {
  // JSON has no bigint.
  const locks = records.locks.map((one) => ({ ...one, fence: { ...one.fence, token: undefined } }));
  writeRunFile(runFolder, fileName, lineOf({ ...records, locks }));
}

/** The oldest come first. */
export function readLockRecords(runs: string, tool: string): readonly LockRecords[] {
  return runFoldersIn(runs)
    .toSorted()
    .flatMap((folder) => {
      // Its digest shows that fencepost wrote it.
      const saved = intactValue(readIfPresent(join(folder, fileName)) ?? '') as
        | LockRecords
        | undefined;
      return saved?.tool === tool ? { ...saved, locks: saved.locks.map(withToken) } : [];
    });
}

function withToken(lock: LockSnapshot): LockSnapshot {
  return lock.fence.kind === 'token' ? { ...lock, fence: { ...lock.fence, token: 0n } } : lock;
}
