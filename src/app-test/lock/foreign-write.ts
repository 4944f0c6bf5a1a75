/** Describes a request that changed the lock of another instance. */
import { hostname } from 'node:os';
import type { InstanceName } from '../../chaos/model/app-report.ts';
import type { LockObservation } from '../record/observation.ts';
import type { Exchange } from '../traffic/trace.ts';
import { isOwnedByHost, type InstanceGrant } from './grant.ts';

export interface ForeignWrite {
  readonly request: Exchange;
  readonly owner: InstanceName;
  readonly lock: string;
  readonly effect: 'release' | 'renew';
  /** The sender has its own entry in the lock afterwards. */
  readonly hasEntry: boolean;
  /** The grants of both instances on this lock, in order. */
  readonly grants?: readonly InstanceGrant[];
  /** The requests that found this lock held by someone else. */
  readonly attempts?: readonly Exchange[];
}

export function foreignWrite(write: ForeignWrite): LockObservation<'foreign-write'> {
  const { owner, lock, effect, hasEntry } = write;
  const { actor, request, repliedMs } = write.request;
  return {
    kind: 'foreign-write',
    actor,
    owner,
    lock,
    effect,
    hasEntry,
    request: request.text,
    atMs: repliedMs,
    onlyReplaces: request.onlyReplaces === true,
    isUnconditional: request.unconditional === true,
    continuesLostGrant: continuesLostGrant(write),
    ownerIsHostName: ownerIsHostName(write),
  };
}

function ownerIsHostName({ grants = [], owner, request: { request } }: ForeignWrite): boolean {
  const grant = grants.findLast((one) => one.owner === owner);
  const sent = [...(request.tokens ?? []), ...(request.payloads ?? [])];
  return (
    grant !== undefined && isOwnedByHost(grant) && sent.some((one) => one.includes(hostname()))
  );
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
