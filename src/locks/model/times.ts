/** How long a lock has been held, unrenewed and waited for. Most sources give only a bound. Pure. */
import type { Known } from '../../base/domain/known.ts';
import { isPolled } from './holder.ts';
import type { LockSnapshot, LockTimes, TimeBounds } from './lock.ts';
import { formatDuration } from '../../base/domain/duration.ts';

export function exactly(ms: number | undefined): TimeBounds | undefined {
  return ms === undefined || ms < 0 ? undefined : { minMs: Math.round(ms), maxMs: Math.round(ms) };
}

/** A lower bound of zero says nothing. */
export function atLeast(ms: number | undefined): TimeBounds | undefined {
  return ms === undefined || ms <= 0 ? undefined : { minMs: Math.round(ms) };
}

/** Servers report these times in whole seconds, so closer bounds count as one value. */
const resolutionMs = 1500;

export function exactMs({ minMs, maxMs }: TimeBounds = {}): number | undefined {
  if (minMs === undefined || maxMs === undefined) return undefined;
  return maxMs - minMs <= resolutionMs ? minMs : undefined;
}

/** Of two bounds, this prints the lower one. */
export function rangeWord(range: TimeBounds | undefined): string {
  const { minMs = 0, maxMs, likelyMs } = range ?? {};
  if (likelyMs !== undefined) return `~${formatDuration(likelyMs)}`;
  if (exactMs(range) !== undefined) return formatDuration(minMs);
  if (minMs > 0) return `≥${formatDuration(minMs)}`;
  return maxMs === undefined ? '?' : `≤${formatDuration(maxMs)}`;
}

/** What two sources show together. If they contradict each other, the first one counts. */
export function narrowed(
  first: TimeBounds | undefined,
  second: TimeBounds | undefined,
): TimeBounds | undefined {
  if (first === undefined || second === undefined) return first ?? second;
  const minMs = Math.max(first.minMs ?? 0, second.minMs ?? 0);
  const maxMs = Math.min(first.maxMs ?? Infinity, second.maxMs ?? Infinity);
  if (minMs > maxMs) return first;
  return maxMs === Infinity ? { minMs } : { minMs, maxMs };
}

export function later(range: TimeBounds | undefined, byMs: number): TimeBounds | undefined {
  const add = (ms: number | undefined): number | undefined =>
    ms === undefined ? undefined : Math.round(ms + byMs);
  return range && { minMs: add(range.minMs), maxMs: add(range.maxMs) };
}

/** Combines the record, the server's metadata and the recording. */
export function timesOf(lock: LockSnapshot): LockTimes {
  const { bounds = {}, recorded } = lock;
  const renewals = recorded?.grant?.renewals;
  const recordedRenewal = renewals && {
    minMs: Math.round(Math.min(renewals.silentMs, renewals.lastAgoMs)),
    maxMs: Math.round(renewals.lastAgoMs),
  };
  const held = rangeOf(lock.heldForMs);
  return {
    held: acrossGaps(preferred(held, bounds.held, lock) ?? narrowed(held, bounds.held), lock),
    sinceRenewal: narrowed(bounds.sinceRenewal, recordedRenewal),
    longestWait: narrowed(longestWaitOf(lock), atLeast(recorded?.grant?.longestWaitMs)),
  };
}

/**
 * The hold that reports show: the greatest proven bound, or else the longer time for which its
 * owner was seen. The lock has been held throughout a wait, though perhaps by several holders in
 * turn, so a verdict about one holder uses `timesOf`.
 */
export function shownHold(lock: LockSnapshot): ShownHold | undefined {
  const proven = provenHold(lock);
  const { minMs = 0, likelyMs = minMs, maxMs } = proven ?? {};
  const { sameOwnerMs = 0 } = lock;
  const isLonger = maxMs === undefined && sameOwnerMs > likelyMs + Math.min(likelyMs, resolutionMs);
  return withoutTrivialBound(isLonger ? { minMs: sameOwnerMs } : proven);
}

function withoutTrivialBound(held: ShownHold | undefined): ShownHold | undefined {
  const { minMs = 0, likelyMs = minMs, maxMs } = held ?? {};
  if (likelyMs >= minObservedMs || exactMs(held) !== undefined) return held;
  return maxMs === undefined ? undefined : { maxMs };
}

/** A smaller lower bound says nothing about the age, and would suggest a new holder. */
export const minObservedMs = 1000;

export type ShownHold = TimeBounds & { readonly isWait?: true };

function provenHold(lock: LockSnapshot): ShownHold | undefined {
  const { held, sinceRenewal } = timesOf(lock);
  const { minMs = 0, likelyMs = minMs, maxMs } = held ?? {};
  if (maxMs !== undefined || lock.state === 'orphan-waiters') return held;
  const silentMs = hasOwnLease(lock) ? lowerBoundMs(sinceRenewal) : 0;
  const waitedMs = lock.blockedBy === undefined ? lowerBoundMs(longestWaitOf(lock)) : 0;
  if (waitedMs > Math.max(likelyMs, silentMs) + resolutionMs)
    return { minMs: waitedMs, isWait: true };
  return silentMs > likelyMs ? { minMs: silentMs } : held;
}

function lowerBoundMs({ minMs = 0 }: TimeBounds = {}): number {
  return minMs;
}

/** A lease with an ID, or a session, can be older than the hold. */
function hasOwnLease({ lease }: LockSnapshot): boolean {
  return lease.kind === 'ttl' && lease.id === undefined;
}

/** An estimate narrows nothing, and is shown only without a better source. Undefined if `bound` is no estimate. */
function preferred(
  better: TimeBounds | undefined,
  bound: TimeBounds | undefined,
  { mayOverstate, waiters }: LockSnapshot,
): TimeBounds | undefined {
  // A waiter has reset the idle time, so the hold may be any amount longer.
  if (isPolled(waiters)) return undefined;
  if (mayOverstate !== true || bound === undefined || bound.maxMs !== undefined) return undefined;
  return better ?? { likelyMs: bound.minMs };
}

/** The same owner before a gap in the recording gives an estimate, beside what is proved. */
function acrossGaps(held: TimeBounds | undefined, lock: LockSnapshot): TimeBounds | undefined {
  const likelyMs = lock.recorded?.sameOwner?.forMs ?? 0;
  const { minMs = held?.likelyMs ?? 0, maxMs = Infinity } = held ?? {};
  return likelyMs > minMs && likelyMs <= maxMs ? { likelyMs, minMs: held?.minMs } : held;
}

function rangeOf(duration: Known<number>): TimeBounds | undefined {
  if (duration.kind === 'unknown') return undefined;
  return duration.kind === 'known' ? exactly(duration.value) : { minMs: duration.value };
}

function longestWaitOf({ waiters, chain = [], blockedBy }: LockSnapshot): TimeBounds | undefined {
  const queue = waiters.kind === 'exact' ? waiters.list : [];
  // The chain of a blocked holder also has sessions that do not wait for this lock.
  const waits = queue.some(hasWaited) || blockedBy !== undefined ? queue : chain.slice(1);
  if (!waits.some(hasWaited)) return undefined;
  const longestMs = [...waits].reduce((max, { waitedMs = 0 }) => Math.max(max, waitedMs), 0);
  return waits.every(hasWaited) ? exactly(longestMs) : atLeast(longestMs);
}

function hasWaited({ waitedMs }: { readonly waitedMs?: number | undefined }): boolean {
  return waitedMs !== undefined;
}
