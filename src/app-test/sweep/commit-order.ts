/** With `--fail-fast`, the trials that hold the commit of a single statement run after all others of their fault. */
import type { TrialSpec } from '../../chaos/model/app-report.ts';

export function isAtCommit({ point, pair }: TrialSpec): boolean {
  return point.isCommit === true || pair?.isCommit === true;
}

/** The plans to run next. Single trials come before pairs, for which they may stand. */
export function commitsLast(due: readonly TrialSpec[]): readonly TrialSpec[] {
  const atRequests = due.filter((plan) => !isAtCommit(plan));
  if (atRequests.length > 0) return atRequests;
  const singles = due.filter(({ pair }) => pair === undefined);
  return singles.length > 0 ? singles : due;
}
