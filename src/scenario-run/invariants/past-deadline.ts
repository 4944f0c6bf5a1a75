/**
 * No step starts after the holder's deadline as the checker computes it, on the worker's monotonic
 * clock: the send time of the acquire, or of the last completed renewal or confirmation, plus the
 * lease, minus a margin. A client that counts from the reply can start work after the server has
 * granted the lock to another.
 */
import { getOrInsert } from '../../base/domain/get-or-insert.ts';
import type { ClockSkew } from '../../locks/history/model/clock-skew.ts';
import type { HistoryAction } from '../../locks/model/history-event.ts';
import { isBusiness } from '../../locks/history/model/attempts.ts';
import { numberOption, type Checker } from './checker.ts';
import { count, formatNs, perLock, type Findings } from './conclude.ts';
import type { HistoryGrant, IndexedLock, Operation } from '../../locks/history/model/history.ts';
import { bothSeqs } from '../../locks/history/model/witness.ts';

export const noStepPastDeadline: Checker = {
  name: 'no-step-past-deadline',
  title:
    'no step starts after the lease deadline, measured from the acquire or renew request, minus a margin',
  // Similar to no-work-after-known-loss, except when holders miscalculate their deadline.
  onRequest: true,
  allowsForSkew: true,
  check: (history, spec) => {
    const marginNs = numberOption(spec, 'marginMs', 0) * 1e6;
    return perLock(history, spec, (lock) => judge(lock, marginNs, history.skew));
  },
};

const extending: readonly HistoryAction[] = ['renew', 'confirm'];

/** The code of a step that the worker skipped after checking its deadline. */
const keptBack = 'self-check';

function judge(lock: IndexedLock, marginNs: number, skew: ClockSkew): Findings {
  const renewed = new Map<HistoryGrant, Operation[]>();
  let violation: Findings['violation'];
  let [onTime, refrained] = [0, 0];
  for (const operation of lock.operations) {
    const { grant, invoke, complete, outcome } = operation;
    if (grant === undefined) continue;
    if (outcome === 'ok' && extending.includes(invoke.action))
      getOrInsert(renewed, grant, () => []).push(operation);
    if (!isBusiness(invoke.action)) continue;
    const source = latestSource(grant, renewed.get(grant) ?? [], operation.startNs);
    const deadlineNs = endOf(source, grant) - marginNs;
    const late = operation.startNs - deadlineNs;
    if (late <= skew.betweenNs(source.invoke.seq, invoke.seq)) onTime += 1;
    else if (complete?.code === keptBack) refrained += 1;
    else violation ??= begunLate(operation, source, late);
  }
  return {
    violation,
    exercised: refrained,
    held: `${count(refrained, 'step')} correctly skipped after the lease deadline, ${onTime} started before it`,
    idle: `no work was due after a lease deadline; ${count(onTime, 'step')} started before it`,
  };
}

/** Returns the last renewal that completed before the step began, or else the grant's proof. */
function latestSource(
  grant: HistoryGrant,
  renewals: readonly Operation[],
  startNs: number,
): Operation {
  return renewals.findLast(({ replyNs }) => replyNs <= startNs) ?? grant.proof;
}

/** Returns the end of the lease that `source` obtained, or Infinity if its length is unknown. */
function endOf(source: Operation, grant: HistoryGrant): number {
  const leaseMs = source.complete?.grantedTtlMs ?? source.invoke.leaseMs ?? grant.leaseMs;
  return leaseMs === undefined ? Infinity : source.startNs + leaseMs * 1e6;
}

function begunLate(
  { invoke }: Operation,
  source: Operation,
  lateNs: number,
): NonNullable<Findings['violation']> {
  const what = `${invoke.worker} began ${invoke.business ?? invoke.action}`;
  return {
    witness: [...bothSeqs(source), invoke.seq],
    note: `${what} ${formatNs(lateNs)} after its lease expired (the lease is timed from its ${source.invoke.action} request)`,
  };
}
