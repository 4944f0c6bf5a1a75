/** What one command saw of a grant, and what a later read of the same grant can conclude from it. Pure. */
import { formatDuration } from '../../base/domain/duration.ts';
import { known, unknown, valueOf } from '../../base/domain/known.ts';
import type { RenewalSample, SeenRenewal } from '../../locks/model/lease.ts';
import { serverToken, ttlMsOf, watchedLease } from '../../locks/model/lock-now.ts';
import type { LockDetail, LockSnapshot } from '../../locks/model/lock.ts';
import {
  deadlineMove,
  resolutionMsOf,
  type DeadlineMove,
  type TtlReading,
} from '../../locks/model/renewal.ts';
import { atLeast, narrowed } from '../../locks/model/times.ts';
import { weakness } from '../../locks/conventions/owner-shape.ts';

/** Instants are epoch milliseconds. */
export interface Sighting {
  /** When the command last read the lock. */
  readonly atMs: number;
  readonly deadlineMs?: number | undefined;
  /** The grant is at least this old. */
  readonly heldSinceMs: number;
  /** The same owner has been seen since this instant. */
  readonly ownerSinceMs?: number | undefined;
  /** There was no renewal between this instant and `atMs`. */
  readonly silentSinceMs: number;
  readonly renewedAtMs?: number | undefined;
  readonly intervalMs?: number | undefined;
  /** The start of an observation that `release` may continue. */
  readonly watchedSinceMs?: number | undefined;
  /** How long that observation must last to show that the holder has stopped. */
  readonly neededMs?: number | undefined;
}

/** Covers the time since a read, and TTLs and idle times in whole seconds. */
export const readErrorMs = 1500;
/** After this much silence, a renewal moves the deadline by more than that error. */
const minWindowMs = 3000;
/** After a longer time, a moved deadline says too little about when the renewal was. */
const maxComparedAgeMs = 120_000;

/** @param lock as it was at `atMs`, after the observation */
export function sightingOf(lock: LockSnapshot, atMs: number): Sighting {
  const { held, sinceRenewal } = lock.bounds ?? {};
  const ttlMs = ttlMsOf(lock);
  const silentMs = sinceRenewal?.minMs ?? 0;
  const renewal = lock.seenRenewal;
  return {
    atMs,
    deadlineMs: ttlMs === undefined ? undefined : atMs + ttlMs,
    heldSinceMs: atMs - (held?.minMs ?? 0),
    ownerSinceMs: atMs - Math.max(lock.sameOwnerMs ?? 0, held?.minMs ?? 0),
    silentSinceMs: atMs - silentMs,
    renewedAtMs: renewal && atMs - renewal.agoMs,
    intervalMs: renewal?.intervalMs,
  };
}

/** Lets a release continue a silent observation, instead of repeating it. */
export function withWatch(
  sighting: Sighting,
  { copies, recognition }: LockDetail,
  { outcome, windowMs, neededMs, mayBeFixedLease, lastRenewal }: RenewalSample,
): Sighting {
  // A Redlock can be renewed on a minority of its servers without a change of its TTL.
  if (outcome !== 'not-renewed' || windowMs < minWindowMs || copies !== undefined) return sighting;
  // A schedule that rests on --convention may not apply to the release.
  const hasSchedule = recognition.confidence === 'high' && mayBeFixedLease !== true;
  return {
    ...sighting,
    watchedSinceMs: lastRenewal ? sighting.silentSinceMs : sighting.atMs - windowMs,
    neededMs: hasSchedule ? valueOf(neededMs) : undefined,
  };
}

/** Undefined if the lock has no running lease. Neither read is timed, so either may be older than it seems. */
function moveSince(
  { atMs, deadlineMs }: Sighting,
  lock: LockSnapshot,
  nowMs: number,
): DeadlineMove | undefined {
  const lease = watchedLease(lock);
  if (deadlineMs === undefined || lease.kind !== 'ttl' || lease.ttlMs <= 0) return undefined;
  const resolutionMs = resolutionMsOf(lease);
  const reading = (ttlMs: number, toMs: number): TtlReading => {
    return { ttlMs, resolutionMs, fromMs: toMs + resolutionMs - readErrorMs, toMs };
  };
  return deadlineMove(reading(deadlineMs - atMs, atMs), reading(lease.ttlMs, nowMs));
}

function isUnmoved(sighting: Sighting, lock: LockSnapshot, nowMs: number): boolean {
  return moveSince(sighting, lock, nowMs)?.kind === 'unmoved';
}

/** An equal owner value does not show one long hold, because the owner may have taken the lock again. */
function isSameHold(sighting: Sighting, lock: LockSnapshot, nowMs: number): boolean {
  if (serverToken(lock) !== undefined) return true;
  if (lock.lease.kind !== 'never') return isUnmoved(sighting, lock, nowMs);
  // Nobody has accessed the record since our own read. Within seconds of it, no idle time shows that.
  const idleMs = lock.bounds?.held?.minMs ?? (hasRandomOwner(lock) ? 0 : -Infinity);
  return idleMs >= nowMs - sighting.atMs - 2 * readErrorMs;
}

function hasRandomOwner({ holders }: LockSnapshot): boolean {
  return valueOf(holders)?.every(({ owner }) => weakness(owner) === undefined) === true;
}

export function withSighting<L extends LockSnapshot>(
  lock: L,
  sighting: Sighting,
  nowMs: number,
): L {
  const { held, sinceRenewal } = lock.bounds ?? {};
  const { atMs, heldSinceMs, silentSinceMs, ownerSinceMs = heldSinceMs } = sighting;
  const isSameOwner = nowMs - atMs <= maxComparedAgeMs && hasRandomOwner(lock);
  // A grant or a renewal just after the previous one would move the deadline too little to be seen.
  const isHeld = atMs - heldSinceMs >= minWindowMs && isSameHold(sighting, lock, nowMs);
  const isSilent = atMs - silentSinceMs >= minWindowMs && isUnmoved(sighting, lock, nowMs);
  return {
    ...lock,
    bounds: {
      held: isHeld ? narrowed(held, atLeast(nowMs - heldSinceMs)) : held,
      sinceRenewal: isSilent
        ? narrowed(sinceRenewal, atLeast(nowMs - silentSinceMs))
        : sinceRenewal,
    },
    sameOwnerMs: isSameOwner ? nowMs - ownerSinceMs : undefined,
    seenRenewal: lastRenewal(sighting, lock, nowMs),
  };
}

function lastRenewal(
  sighting: Sighting,
  lock: LockSnapshot,
  nowMs: number,
): SeenRenewal | undefined {
  const { atMs, renewedAtMs, intervalMs } = sighting;
  const move = moveSince(sighting, lock, nowMs);
  if (move?.kind !== 'renewed' || nowMs - atMs > maxComparedAgeMs)
    return renewedAtMs === undefined ? undefined : { agoMs: nowMs - renewedAtMs, intervalMs };
  const movedMs = Math.round((move.minMs + move.maxMs) / 2);
  const agoMs = nowMs - (newRenewalAtMs(sighting, movedMs) ?? nowMs);
  return {
    agoMs: Math.max(agoMs, lock.bounds?.sinceRenewal?.minMs ?? 0),
    intervalMs: intervalMs ?? movedMs,
  };
}

/**
 * With equal leases, a renewal is as much later than the previous one as the deadline has moved.
 * @returns undefined if that is impossible, because the sighting would have shown it
 */
function newRenewalAtMs(sighting: Sighting, movedMs: number): number | undefined {
  const atMs = (sighting.renewedAtMs ?? sighting.silentSinceMs) + movedMs;
  return atMs < sighting.atMs - readErrorMs ? undefined : atMs;
}

/** An unmoved deadline extends the earlier observation up to now. */
export function continuedSample(
  sighting: Sighting,
  lock: LockSnapshot,
  nowMs: number,
): RenewalSample | undefined {
  const { atMs, watchedSinceMs, neededMs } = sighting;
  if (watchedSinceMs === undefined || nowMs - atMs > maxComparedAgeMs) return undefined;
  if (!isUnmoved(sighting, lock, nowMs)) return undefined;
  const windowMs = nowMs - watchedSinceMs;
  return {
    windowMs,
    neededMs:
      neededMs === undefined
        ? unknown('the client’s renewal schedule is unknown')
        : known(neededMs),
    observations: [],
    renewals: known(0),
    outcome: 'not-renewed',
    note: `no renewal in the ${formatDuration(windowMs)} since an earlier command began to watch`,
  };
}
