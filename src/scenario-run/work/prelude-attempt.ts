/** The worker that finishes a prelude before the first holder begins. */
import { allWork, type StatementReport } from '../../chaos/model/sql-work.ts';
import type { WorkDatabase } from '../../chaos/services/work-database.ts';
import { usesValue, type CompiledOperation, type CompiledWork } from './compile.ts';
import { HolderAttempt } from './attempt.ts';
import type { WorkHolder } from './values.ts';

/** A stored token begins at 0, so 1 is the lowest that a guarded write accepts. */
const preludeHolder: WorkHolder = { worker: 'P', owner: 'P', attempt: 0, fence: '1' };

/** @returns the statement that ended it early, as a failure: the holders would have nothing to do */
export async function runPrelude(
  operation: CompiledOperation,
  database: WorkDatabase,
): Promise<readonly StatementReport[]> {
  const log: StatementReport[] = [];
  const attempt = new HolderAttempt(preludeHolder, operation, database, log);
  while (attempt.ended === undefined && !attempt.hasReached(allWork))
    await attempt.step(await attempt.connect(), 0, 0);
  return log
    .filter(({ outcome }) => outcome === 'rejected' || outcome === 'failed')
    .map((statement) => ({ ...statement, outcome: 'failed' }));
}

/** The prelude has used a token, so each later one is higher by one. */
export function afterPrelude(holder: WorkHolder, work: CompiledWork): WorkHolder {
  if (holder.fence === null || !usesValue(work, 'fence')) return holder;
  return { ...holder, fence: String(BigInt(holder.fence) + 1n) };
}
