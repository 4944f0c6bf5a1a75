/**
 * A "busy" refusal requires a possible holder: a known grant (from acquire invocation to release
 * reply), an acquire whose reply was lost, or a failed acquire that briefly held the lock. A false
 * refusal affects availability, not safety, so this is checked only on request.
 */
import type { Checker } from './checker.ts';
import { count, perLock, type Findings } from './conclude.ts';
import type { HistoryGrant, IndexedLock, Operation } from '../../locks/history/model/history.ts';
import { IntervalList, type Interval } from '../../locks/history/model/interval-list.ts';
import { judgeSharedRefusals } from './shared-refusals.ts';
import { bothSeqs } from '../../locks/history/model/witness.ts';

export const noFalseBusy: Checker = {
  name: 'no-false-busy',
  title: 'an acquire is refused only while another worker may hold the lock',
  onRequest: true,
  check: (history, spec) => perLock(history, spec, judge),
};

const busyCodes: ReadonlySet<string> = new Set(['busy', 'held', 'locked']);

/** Whether this acquire was refused because of another holder. */
export function isBusy({ outcome, complete }: Operation): boolean {
  return outcome === 'fail' && busyCodes.has(complete?.code ?? 'busy');
}

/** Codes of a failed acquire that created a record and then removed it. */
const takenBackCodes: ReadonlySet<string> = new Set(['too-few-replicas', 'place-given-up']);

function wasTakenBack({ outcome, complete }: Operation): boolean {
  return outcome === 'fail' && takenBackCodes.has(complete?.code ?? '');
}

function judge(lock: IndexedLock): Findings {
  const refusals = lock.acquires.filter(isBusy);
  if (lock.shared) return judgeSharedRefusals(lock, refusals);
  const holds = lock.grants.map((grant) => possibleHold(lock, grant));
  const leased = new IntervalList(
    holds.map((hold) => ({ ...hold, to: Math.min(hold.to, leaseLimit(hold.value)) })),
  );
  const unended = new IntervalList(holds);
  const takenBack = new IntervalList(
    lock.acquires
      .filter(wasTakenBack)
      .map((one) => ({ from: one.startNs, to: one.replyNs, value: one })),
  );
  const meets = (holds: IntervalList<unknown>, one: Operation): boolean =>
    // The intervals are closed, so touching counts as overlap.
    holds.firstMeeting(one.startNs - 1, one.replyNs + 1) !== undefined;
  const alone = refusals.filter((one) => !meets(leased, one) && !meets(takenBack, one));
  const late = alone.filter((one) => meets(unended, one));
  const unexplained = unmatched(
    lock,
    holds.map(({ from }) => from),
    alone.filter((one) => !meets(unended, one)),
  );
  return {
    violation: unexplained && {
      witness: bothSeqs(unexplained),
      note: `the acquire request of ${unexplained.invoke.worker} was refused although the lock was free`,
    },
    doubt:
      late.length === 0
        ? undefined
        : `possible violation: ${count(late.length, 'refusal')} after the last lease must have ended`,
    exercised: refusals.length,
    held: `${count(refusals.length, 'refusal')}, each while another worker may have held the lock`,
    idle: 'no acquire was refused',
  };
}

/**
 * Returns the interval from acquire invocation to release reply. It starts no earlier than the end
 * of the previous definite hold, and ends no later than the next grant.
 */
function possibleHold(lock: IndexedLock, grant: HistoryGrant): Interval<HistoryGrant> {
  const released = grant.release?.outcome === 'ok' ? grant.release.replyNs : Infinity;
  const next = lock.grants[grant.index + 1]?.grantedNs ?? Infinity;
  const before = lock.grants[grant.index - 1]?.endNs ?? -Infinity;
  const from = Math.min(Math.max(grant.startNs, before), grant.grantedNs);
  return { from, to: Math.max(from + 1, Math.min(released, next)), value: grant };
}

/** A lease starts no later than the reply that granted or renewed it. */
function leaseLimit(grant: HistoryGrant): number {
  if (grant.leaseMs === undefined) return Infinity;
  const given = grant.renewals.at(-1)?.replyNs ?? grant.grantedNs;
  return given + grant.leaseMs * 1e6;
}

/**
 * Refusals that overlap no known grant lie in gaps between grants. One lost acquire explains one
 * whole gap if it was invoked before the gap's first refusal. With the gaps sorted by that reply,
 * the k-th therefore requires k lost acquires invoked by then.
 */
function unmatched(
  lock: IndexedLock,
  holdsFrom: readonly number[],
  alone: readonly Operation[],
): Operation | undefined {
  const starts = [...holdsFrom].sort((a, b) => a - b);
  const gaps = new Map<number, Operation>();
  for (const refusal of alone) {
    const gap = countUpTo(starts, refusal.startNs);
    const first = gaps.get(gap);
    if (first === undefined || refusal.replyNs < first.replyNs) gaps.set(gap, refusal);
  }
  const lost = lock.acquires
    .filter(({ outcome }) => outcome === 'unknown')
    .map(({ startNs }) => startNs)
    .sort((a, b) => a - b);
  const inOrder = [...gaps.values()].sort((a, b) => a.replyNs - b.replyNs);
  return inOrder.find((refusal, index) => countUpTo(lost, refusal.replyNs) < index + 1);
}

/** How many of the sorted numbers are at most `limit`. */
function countUpTo(sorted: readonly number[], limit: number): number {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((sorted[middle] ?? Infinity) <= limit) low = middle + 1;
    else high = middle;
  }
  return low;
}
