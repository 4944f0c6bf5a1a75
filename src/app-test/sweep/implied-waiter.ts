/** Unless the user names it, `waiter` applies only to a program that waits for its lock. */
import type { AppReport } from '../../domain/run/app-report.ts';
import type { FinishedTrial, ProgramFacts } from '../strategies/strategy.ts';
import { showsNeedForLock } from '../../domain/result/trial.ts';

/** @param overlaps a shard may have none in which the lock was busy */
export function mayWait(
  { kind, profile, namesWaiter }: ProgramFacts,
  overlaps: readonly FinishedTrial[],
): boolean {
  if (namesWaiter === true) return true;
  // A worker that polls for its next round does not wait for this one.
  if (kind === 'looping' && profile.inSession !== true) return false;
  const seen = overlaps.flatMap(({ outcome }) => outcome.waits ?? []);
  return seen.length === 0 || seen.includes(true);
}

/** Two instances cannot always show the damage that a faulty waiter does. Other trials can show that the data depends on the lock. */
export function isStrictWithWaiter(
  { namesWaiter }: ProgramFacts,
  earlier: AppReport['trials'],
): boolean {
  return namesWaiter === true || earlier.some(showsNeedForLock);
}
