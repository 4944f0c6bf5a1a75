/** How long a lock has been held, unrenewed and waited for. Most sources give only a bound. Pure. */
import type { Known } from '../known.ts';
import type { LockSnapshot } from './lock.ts';

/** A duration that lies between two bounds. It is exact if they are equal. */
export interface Span {
  readonly minMs?: number | undefined;
  readonly maxMs?: number | undefined;
}

export interface LockTimes {
  readonly held?: Span | undefined;
  /** Since the last renewal, or since the grant if there was none. */
  readonly sinceRenewal?: Span | undefined;
  readonly longestWait?: Span | undefined;
}

export function exactly(ms: number | undefined): Span | undefined {
  return ms === undefined || ms < 0 ? undefined : { minMs: Math.round(ms), maxMs: Math.round(ms) };
}

/** A lower bound of zero says nothing. */
export function atLeast(ms: number | undefined): Span | undefined {
  return ms === undefined || ms <= 0 ? undefined : { minMs: Math.round(ms) };
}

/** Servers report these times in whole seconds, so closer bounds count as one value. */
const resolutionMs = 1500;

export function exactMs({ minMs, maxMs }: Span = {}): number | undefined {
  if (minMs === undefined || maxMs === undefined) return undefined;
  return maxMs - minMs <= resolutionMs ? minMs : undefined;
}

/** What two sources show together. If they contradict each other, the first one counts. */
export function narrowed(first: Span | undefined, second: Span | undefined): Span | undefined {
  if (first === undefined || second === undefined) return first ?? second;
  const minMs = Math.max(first.minMs ?? 0, second.minMs ?? 0);
  const maxMs = Math.min(first.maxMs ?? Infinity, second.maxMs ?? Infinity);
  if (minMs > maxMs) return first;
  return maxMs === Infinity ? { minMs } : { minMs, maxMs };
}

export function later(span: Span | undefined, byMs: number): Span | undefined {
  const add = (ms: number | undefined): number | undefined =>
    ms === undefined ? undefined : Math.round(ms + byMs);
  return span && { minMs: add(span.minMs), maxMs: add(span.maxMs) };
}

/** Combines the record, the server's metadata and the recording. */
export function timesOf(lock: LockSnapshot): LockTimes {
  const { bounds, recorded } = lock;
  const renewals = recorded?.grant?.renewals;
  const recordedRenewal = renewals && {
    minMs: Math.round(Math.min(renewals.silentMs, renewals.lastAgoMs)),
    maxMs: Math.round(renewals.lastAgoMs),
  };
  return {
    held: narrowed(spanOf(lock.heldForMs), bounds?.held),
    sinceRenewal: narrowed(bounds?.sinceRenewal, recordedRenewal),
    longestWait: narrowed(longestWaitOf(lock), atLeast(recorded?.grant?.longestWaitMs)),
  };
}

function spanOf(duration: Known<number>): Span | undefined {
  if (duration.kind === 'unknown') return undefined;
  return duration.kind === 'known' ? exactly(duration.value) : { minMs: duration.value };
}

function longestWaitOf({ waiters, chain = [], blockedBy }: LockSnapshot): Span | undefined {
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
