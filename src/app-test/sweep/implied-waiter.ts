/** Unless the user names it, `waiter` applies only to a program that waits for its lock. */
import type { FinishedTrial, ProgramFacts } from '../strategies/strategy.ts';

/** @param overlaps a shard may have none in which the lock was busy */
export function mayWait(
  { unit, profile, namedFaults = [], waitTimeoutMs }: ProgramFacts,
  overlaps: readonly FinishedTrial[],
): boolean {
  if (namedFaults.includes('waiter') || waitTimeoutMs !== undefined) return true;
  // A worker that polls for its next round does not wait for this one.
  if (unit.triesAgain && profile.inSession !== true) return false;
  const seen = overlaps.flatMap(({ outcome }) => outcome.waits ?? []);
  return seen.length === 0 || seen.includes(true);
}
