/** Explains a race inside one statement: it checks and writes, but began before the other instance had committed. */
import type { RecordedRequest } from '../record/trial.ts';
import { accessesIn } from './accesses.ts';
import type { TrialConflicts } from './cycles.ts';
import { anomalyOf, nameOf, unlocked, type Diagnosis } from './diagnosis.ts';

export function diagnoseStatementRace(trial: TrialConflicts): Diagnosis | undefined {
  // A stale read in a request of its own is the likelier cause.
  if (trial.cycles[0]?.out.first.request.writes === false) return undefined;
  const writes = trial.record.requests.filter(
    ({ role, sql, committedMs }) => role === 'data' && sql && committedMs !== undefined,
  );
  for (const first of writes.filter(({ hadCommitHeld }) => hadCommitHeld)) {
    for (const second of writes.filter((one) => beganBeforeCommit(one, first))) {
      const diagnosis = diagnosePair(first, second, trial);
      if (diagnosis !== undefined) return diagnosis;
    }
  }
  return undefined;
}

function beganBeforeCommit(
  { instance, sentMs = 0 }: RecordedRequest,
  other: RecordedRequest,
): boolean {
  return instance !== other.instance && other.atMs < sentMs && sentMs < (other.committedMs ?? 0);
}

function diagnosePair(
  first: RecordedRequest,
  second: RecordedRequest,
  { graph }: TrialConflicts,
): Diagnosis | undefined {
  const [theirs, own] = [accessesIn(first), accessesIn(second)];
  const write = own.find(({ writes }) => writes);
  // The text of a call does not show what the function reads.
  const isSameCall = first.signature === second.signature && second.objects.length === 0;
  const read = own.find(
    (one) =>
      isSameCall || (!one.writes && theirs.some((other) => other.writes && graph.meet(one, other))),
  );
  if (read === undefined || write === undefined) return undefined;
  const [x, y] = [second.instance, first.instance];
  const text = `The statement of ${x} began before that of ${y} had committed, so it checked ${nameOf(read)} without the change of ${y}, and then wrote as if the check were still true.`;
  const code = write.use === 'insert' ? 'check-then-insert' : 'check-then-act';
  const anomaly = { ...anomalyOf(code, [read, write], [write]), form: 'statement' } as const;
  return unlocked(text, anomaly, first.atMs, second.atMs);
}
