/**
 * Checks that an eligible worker acquires the lock or has work accepted within a time limit after
 * the last fault is proven to have ended.
 */
import type { InvariantSpec } from '../../locks/model/invariant-spec.ts';
import type { Checker } from './checker.ts';
import { longestLease, formatNs, perLock, spanNs, type Findings } from './conclude.ts';
import type { HistoryIndex, IndexedLock, Operation } from '../../locks/history/model/history.ts';

export const progress: Checker = {
  name: 'progress',
  title: 'after the last fault, an operation succeeds within the time limit',
  check: (history, spec) => perLock(history, spec, (lock) => judge(history, lock, spec)),
};

const defaultSpan = { leaseFactor: 3, addMs: 0 };

function judge(history: HistoryIndex, lock: IndexedLock, spec: InvariantSpec): Findings {
  const idle = {
    exercised: 0,
    held: '',
    idle: 'no fault ended in this history, so recovery was not tested',
  };
  if (history.faults.length === 0) return idle;
  const unproven = unhealed(history);
  if (unproven !== undefined) return { ...idle, doubt: unproven };
  const healed = history.faults.reduce((last, fault) => (fault.seq > last.seq ? fault : last));
  const startNs = healed.timeNs;
  const boundNs = spanNs(spec.within ?? defaultSpan, longestLease(lock));
  if (boundNs === undefined)
    return {
      ...idle,
      doubt: 'the lease length is unknown, so the time limit for recovery cannot be calculated',
    };
  const deadline = startNs + boundNs;
  const tries = lock.operations.filter(
    (one) =>
      one.startNs <= deadline &&
      mayProgress(one) &&
      // A failed operation that started before the fault ended says nothing about recovery.
      (one.startNs >= startNs || (succeeded(one) && one.replyNs >= startNs)),
  );
  const first = tries.filter(succeeded).sort((a, b) => a.replyNs - b.replyNs)[0];
  const inTime = first !== undefined && first.replyNs <= deadline;
  return {
    ...(inTime || tries[0] === undefined
      ? {}
      : stalled(history.endNs >= deadline, [healed.seq, tries[0].invoke.seq], boundNs)),
    exercised: tries.length,
    held: `the first operation succeeded ${formatNs((first?.replyNs ?? startNs) - startNs)} after the last fault ended`,
    idle: 'no worker sent a request soon enough after the last fault to test recovery',
  };
}

function stalled(
  over: boolean,
  witness: readonly number[],
  boundNs: number,
): Pick<Findings, 'violation' | 'doubt'> {
  const note = `no worker made progress within ${formatNs(boundNs)} after the last fault ended`;
  return over
    ? { violation: { witness, note } }
    : {
        doubt:
          'no operation succeeded after the last fault, but the history ends before the time limit for recovery',
      };
}

/** Liveness is checked only if every fault is proven to have ended. */
function unhealed(history: HistoryIndex): string | undefined {
  const ended = new Set<string>();
  for (const { phase, faultId, fault, evidence } of history.faults) {
    if (phase !== 'end') continue;
    ended.add(faultId);
    const wrong = evidence.find(({ holds }) => !holds);
    if (wrong !== undefined) return `cannot confirm that the fault ${fault} ended: ${wrong.fact}`;
  }
  const open = history.faults.find(({ faultId }) => !ended.has(faultId));
  return open && `the fault ${open.fault} did not end`;
}

/** Whether this is an acquire, or work by a current holder. Other work is correctly refused. */
function mayProgress({ invoke, grant, startNs }: Operation): boolean {
  if (invoke.action === 'acquire') return true;
  if (['release', 'confirm', 'renew'].includes(invoke.action)) return false;
  return grant !== undefined && startNs < grant.endNs;
}

function succeeded({ outcome, complete }: Operation): boolean {
  return outcome === 'ok' && complete?.accepted !== false;
}
