/** Describes a followed lock as `ls --stuck` describes an observed one, so that both rank it alike. Pure. */
import { diagnose, warning, withJobNote, withNotes } from '../../locks/model/diagnosis.ts';
import { mayHideWaiters } from '../../locks/model/demand.ts';
import type { SeenRenewal } from '../../locks/model/lease.ts';
import { lockNow, serverToken } from '../../locks/model/lock-now.ts';
import type { LockSnapshot } from '../../locks/model/lock.ts';
import { retryingClients, withRequests, type LockRequests } from '../../locks/model/requests.ts';
import { atLeast, narrowed } from '../../locks/model/times.ts';
import type { Subject } from '../triage/observe.ts';
import type { LeaseTrack } from '../watch/lease-track.ts';
import type { SearchedLock } from './live-evidence.ts';

const missed = warning('not-renewed', 'a renewal is late: the holder has stopped, or is slow');

export function liveSubject(searched: SearchedLock, target: number, nowMs: number): Subject {
  const { track, evidence } = searched;
  const read = lockNow(track.snapshot, undefined, track.endedMs, nowMs);
  const { lease } = read;
  const seenRenewal = lease.kind === 'ttl' ? renewalOf(track.lease, lease.ttlMs) : undefined;
  const lock: LockSnapshot = {
    ...read,
    lease:
      lease.kind === 'ttl' ? { ...lease, ttlMs: 1000 * Math.round(lease.ttlMs / 1000) } : lease,
    waiters: (mayHideWaiters(read) ? evidence.waiters : undefined) ?? read.waiters,
    bounds: boundsOf(searched, read, nowMs),
    // Without a token, what looks like a renewal can also be a new grant to the same owner.
    mayOverstate: read.mayOverstate === true || (seenRenewal && serverToken(read) === undefined),
    seenRenewal,
  };
  const late = track.lease?.saidMissed === true ? missed : undefined;
  return {
    target,
    lock: withJobNote(
      withNotes(diagnose(withRequests(lock, retriesOf(evidence.requests))), [late]),
      evidence.job,
    ),
    job: evidence.job,
    readAtMs: nowMs,
    undecided: undefined,
  };
}

/** A renewal in the sample says nothing about the holder later. */
function retriesOf(requests: LockRequests | undefined): LockRequests | undefined {
  const clients = retryingClients(requests);
  return requests && clients.length > 0 ? { ...requests, clients } : undefined;
}

function boundsOf(
  { track, evidence }: SearchedLock,
  { bounds }: LockSnapshot,
  nowMs: number,
): LockSnapshot['bounds'] {
  const heldMs = nowMs - track.heldSinceMs + evidence.earlierHoldMs;
  const isSilent = track.lease !== undefined && track.lease.lowestBeforeRenewalMs === undefined;
  const silence = isSilent ? atLeast(track.endedMs - track.heldSinceMs) : undefined;
  return {
    held: narrowed(bounds?.held, atLeast(1000 * Math.floor(heldMs / 1000))),
    sinceRenewal: narrowed(bounds?.sinceRenewal, silence),
  };
}

function renewalOf(track: LeaseTrack | undefined, ttlMs: number): SeenRenewal | undefined {
  if (track?.lowestBeforeRenewalMs === undefined) return undefined;
  const { fullMs, everyMs, lowestBeforeRenewalMs } = track;
  return {
    agoMs: fullMs - ttlMs,
    intervalMs: Math.max(fullMs - lowestBeforeRenewalMs, ...everyMs),
  };
}
