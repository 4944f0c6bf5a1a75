/** Says whether the work that a lock blocked has resumed. A free lock alone does not show that. Pure. */
import { isWanted } from '../../locks/model/demand.ts';
import { demandOf } from '../../locks/model/holder.ts';
import { hasSignOfLife, seemsDead } from '../../locks/model/liveness.ts';
import type { LockDetail } from '../../locks/model/lock.ts';
import type { ReleasePlan } from './plan.ts';
import type { Expectation, Resumption, Verification } from './verify.ts';

export function expectationOf({ request, detail, sample }: ReleasePlan): Expectation {
  const isStated = request.holderStopped !== undefined && !hasSignOfLife(detail, sample);
  return {
    holdOwner: request.holdMs === undefined ? undefined : request.holdOwner,
    hasHolderStopped: isStated || seemsDead(detail, sample),
  };
}

/** Leaves the verification unchanged if no client was known to need the lock. */
export function withResumption(before: LockDetail, seen: Verification): Verification {
  const work = seen.stillBlocked === undefined ? resumptionOf(before, seen) : undefined;
  return work === undefined ? seen : { ...seen, work };
}

function resumptionOf(before: LockDetail, seen: Verification): Resumption | undefined {
  const wasWanted = isWanted(before) && demandOf(before.waiters)?.isAmbiguous !== true;
  if (seen.outcome === 'taken-over' || (seen.outcome === 'free' && seen.takeovers !== undefined))
    return wasWanted ? takeover(before, seen) : undefined;
  if (seen.outcome !== 'free' && seen.outcome !== 'others-hold') return undefined;
  if (before.recognition.convention === unknownLibrary)
    return {
      state: 'not-seen',
      text: 'the library is unknown, and work stays blocked if it also counts its holders in another key; check the application',
    };
  // The server hands a lock to the next in its queue, who can finish between two polls.
  if (!wasWanted || before.waiters.kind === 'exact') return undefined;
  return {
    state: 'not-seen',
    text: 'clients wanted the lock, but no new holder was seen; one may have finished between two reads, so check the application',
  };
}

/** The convention that removes one member of any collection. */
const unknownLibrary = 'member';

function takeover({ waiters }: LockDetail, seen: Verification): Resumption {
  const owner = seen.outcome === 'taken-over' ? seen.owner : undefined;
  const queue = waiters.kind === 'exact' ? waiters.list : [];
  const hasWaited = owner !== undefined && queue.some((one) => one.owner === owner);
  return {
    state: 'resumed',
    text: hasWaited
      ? `${owner}, which was waiting, now holds the lock`
      : 'clients were waiting, and a new holder took the lock',
  };
}
