/** Describes a request that changed the lock of another instance. */
import { shortRequest } from '../../domain/run/short-request.ts';
import type { InstanceName } from '../../domain/run/app-report.ts';
import type { RecordedViolation } from '../record/trial.ts';
import type { Exchange } from '../traffic/trace.ts';
import type { InstanceGrant } from './grant.ts';

export interface ForeignWrite {
  readonly request: Exchange;
  readonly owner: InstanceName;
  readonly lock: string;
  readonly effect: 'release' | 'renew';
  /** The sender has its own entry in the lock afterwards. */
  readonly hasEntry: boolean;
  /** Those of both instances on this lock, in order. */
  readonly grants?: readonly InstanceGrant[];
  /** The requests that found this lock held by someone else. */
  readonly attempts?: readonly Exchange[];
}

export function foreignWrite(write: ForeignWrite): RecordedViolation {
  const { owner, lock, effect, hasEntry } = write;
  const { actor, request, repliedMs } = write.request;
  const verb = effect === 'renew' ? 'extended' : hasEntry ? 'overwrote' : 'deleted';
  const act = `${shortRequest(request.text)} ${verb} ${lock}`;
  const renews = request.onlyReplaces === true || (hasEntry && continuesLostGrant(write));
  // Overwriting a lock with the same value looks like a renewal.
  const acquires = (hasEntry || request.unconditional === true) && !renews;
  const code = effect === 'renew' || renews ? 'unchecked-renewal' : 'unchecked-release';
  const notAtomic = `The acquire is not atomic: ${act} without checking, in the same step, that it was free.`;
  const notOwned = `${act}, which ${actor} did not own. Either it does not check the owner in the same step, or A and B use the same owner token.`;
  return {
    invariant: effect === 'renew' ? 'no-foreign-renewal' : 'no-foreign-release',
    kind: 'lock',
    detail: `${actor} ${verb} ${lock} with ${shortRequest(request.text)} while ${owner} held it`,
    atMs: repliedMs,
    cause: acquires ? { code: 'acquire-not-atomic', text: notAtomic } : { code, text: notOwned },
  };
}

/**
 * The sender has lost its latest grant without releasing it and has not asked for the lock again,
 * and no instance has taken the lock with such a request.
 */
function continuesLostGrant({ grants = [], attempts = [], request: write }: ForeignWrite): boolean {
  const sentMs = write.sentMs ?? 0;
  const earlier = grants.filter(({ fromMs }) => fromMs < sentMs);
  const latest = earlier.findLast(({ owner }) => owner === write.instance);
  if (latest?.acquiredBy === undefined || latest.releasedBy !== undefined) return false;
  const { acquiredBy: acquire, fromMs, toMs = Infinity } = latest;
  const hasRetried = attempts.some(
    (one) => one.actor === write.actor && (one.sentMs ?? 0) > fromMs && areAlike(one, acquire),
  );
  const isKnownAcquire = earlier.some(
    ({ acquiredBy }) => acquiredBy !== undefined && areAlike(acquiredBy, write),
  );
  return toMs < sentMs && !hasRetried && !isKnownAcquire;
}

function areAlike(a: Exchange, b: Exchange): boolean {
  return a.signature === b.signature && a.request.unconditional === b.request.unconditional;
}
