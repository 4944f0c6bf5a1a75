/**
 * Checks worker behavior while the lock service is unreachable. `refuse` forbids accepted work
 * without a valid grant. `degrade` allows work guarded only by the resource, and reports its
 * duration.
 */
import { count, formatNs, type Findings } from './conclude.ts';
import type {
  Attempt,
  HistoryIndex,
  IndexedLock,
  Operation,
} from '../../locks/history/model/history.ts';
import { isBusy } from './false-busy.ts';

/** A period in which one worker, or all workers, could not reach the service. */
interface Outage {
  readonly worker: string | undefined;
  readonly fromNs: number;
  readonly toNs: number;
}

export function judgeServiceDown(
  history: HistoryIndex,
  lock: IndexedLock,
  declared: 'refuse' | 'degrade',
): Findings {
  const outages = outagesOf(history);
  const during = (one: Operation): Outage | undefined =>
    outages.find(
      ({ worker, fromNs, toNs }) =>
        (worker ?? one.invoke.worker) === one.invoke.worker &&
        one.startNs >= fromNs &&
        one.startNs <= toNs,
    );
  const refused = lock.acquires.filter((one) => isWithoutAnswer(one) && during(one) !== undefined);
  const bare = lock.attempts.filter(
    ({ operation }) => during(operation) !== undefined && !hasGrant(operation),
  );
  const counted = bare.filter(({ fate }) => fate === 'counted');
  if (declared === 'degrade') return degraded(counted, (one) => during(one)?.toNs ?? one.replyNs);
  const [first] = counted;
  const open = bare.find(({ fate }) => fate === 'maybe');
  return {
    violation: first && {
      witness: [first.seq],
      note: `${nameOf(first)} was accepted without a valid grant while the lock service was unreachable`,
    },
    doubt: open && `possible violation: the outcome of ${nameOf(open)} is unknown`,
    exercised: refused.length + bare.length,
    held: `${count(refused.length, 'acquire')} got no reply, and ${count(bare.length, 'step')} had no valid lock; no write was accepted`,
    idle:
      outages.length === 0
        ? 'the lock service was never unreachable'
        : 'no request was made while the lock service was unreachable',
  };
}

function degraded(counted: readonly Attempt[], endOf: (one: Operation) => number): Findings {
  const timeNs = counted.reduce((longest, { operation }) => {
    return Math.max(longest, endOf(operation) - operation.startNs);
  }, 0);
  return {
    exercised: counted.length,
    held: `the workers continued for ${formatNs(timeNs)} without the lock service: ${count(counted.length, 'step')} accepted without the lock`,
    idle: 'no work continued while the lock service was unreachable',
  };
}

const cutsOff: readonly string[] = ['cut', 'lose-quorum'];

function outagesOf(history: HistoryIndex): readonly Outage[] {
  return history.faults.flatMap((begin) => {
    if (begin.phase !== 'begin' || !cutsOff.includes(begin.fault)) return [];
    const end = history.faults.find(
      ({ phase, faultId }) => phase === 'end' && faultId === begin.faultId,
    );
    return [
      {
        worker: begin.fault === 'cut' ? begin.target : undefined,
        fromNs: begin.timeNs,
        toNs: end === undefined ? history.endNs : end.timeNs,
      },
    ];
  });
}

function isWithoutAnswer(one: Operation): boolean {
  return one.outcome !== 'ok' && !isBusy(one);
}

/** Whether the operation started while its worker had a valid grant. */
function hasGrant({ grant, startNs }: Operation): boolean {
  return grant !== undefined && startNs >= grant.grantedNs && startNs <= grant.endNs;
}

function nameOf({ operation: { invoke } }: Attempt): string {
  return `${invoke.worker}'s ${invoke.business ?? invoke.action}`;
}
