/** Keeps searching for the waiters and the jobs of the locks on the live screen, as `ls --stuck` does once. */
import { expectedError } from '../../base/domain/errors.ts';
import { mayHideWaiters } from '../../locks/model/demand.ts';
import { demandOf, isPolled, type Waiters } from '../../locks/model/holder.ts';
import type { LockJob } from '../../locks/model/job.ts';
import { ttlMsOf } from '../../locks/model/lock-now.ts';
import type { LockRequests } from '../../locks/model/requests.ts';
import { sleep } from '../../base/domain/waiting.ts';
import type { Backend } from '../../locks/backend.ts';
import { lookUpJobs } from '../jobs/look-up-jobs.ts';
import { observeWaiters } from '../release/waiters.ts';
import type { Track } from '../watch/observation.ts';

/** What the searches have shown of one grant. */
export interface GrantEvidence {
  /** Identifies the grant. See `Track.heldSinceMs`. */
  readonly heldSinceMs: number;
  /** The age that the first read showed. Our own reads reset the idle time that proved it. */
  readonly earlierHoldMs: number;
  waiters?: Waiters;
  polledAtMs?: number;
  /** From the sample before the watch. */
  requests?: LockRequests | undefined;
  job?: LockJob | undefined;
  /** Our own reads have hidden its waiters. */
  needsRest?: true;
}

export interface SearchedLock {
  readonly track: Track;
  readonly evidence: GrantEvidence;
}

const roundMs = 4000;
/** A client that asked for the lock counts as a waiter for this long. */
const rememberedMs = 600_000;
const maxRestMs = 47_000;
const minJobIntervalMs = 10_000;
/** Job searches use at most 1/jobShare of the time. */
const jobShare = 5;
const idleMs = 250;

/** For how long to leave a lock unread. A late renewal must still be noticed before the lease ends. */
export function restMsOf({ track, evidence }: SearchedLock): number {
  return evidence.needsRest ? Math.min(maxRestMs, (ttlMsOf(track.snapshot) ?? Infinity) / 4) : 0;
}

export function addWaiters(evidence: GrantEvidence, found: Waiters, nowMs: number): void {
  const isUndecided = found.kind === 'unknown' && demandOf(found) === undefined;
  if (isUndecided) evidence.needsRest = true;
  const isRemembered = nowMs - (evidence.polledAtMs ?? -Infinity) < rememberedMs;
  if (isPolled(found)) evidence.polledAtMs = nowMs;
  else if (isRemembered || (isUndecided && demandOf(evidence.waiters)?.seen === 'nothing')) return;
  evidence.waiters = found;
}

/**
 * Runs until `signal` is aborted. A failed search adds nothing, and the polls report the outage.
 * @param locks returns the locks to search, at that moment
 */
export async function gatherEvidence(
  backend: Backend,
  locks: () => readonly SearchedLock[],
  signal: AbortSignal,
): Promise<void> {
  const repeat = async (
    search: (now: readonly SearchedLock[]) => Promise<number>,
  ): Promise<void> => {
    for (;;) {
      const now = locks();
      await sleep(now.length === 0 ? idleMs : await search(now), signal);
    }
  };
  await Promise.all([
    backend.findWaiters && repeat((now) => searchWaiters(backend, now, signal)),
    backend.findJobs && repeat((now) => searchJobs(backend, now, signal)),
  ]);
}

/** @returns the time until the next search, which follows at once, so that no request falls between two */
async function searchWaiters(
  backend: Backend,
  all: readonly SearchedLock[],
  signal: AbortSignal,
): Promise<number> {
  const startedMs = performance.now();
  const locks = all.filter(({ track }) => mayHideWaiters(track.snapshot));
  const snapshots = locks.map(({ track }) => track.snapshot);
  const found = await observeWaiters(backend, snapshots, roundMs, signal);
  const nowMs = performance.now();
  for (const [at, lock] of locks.entries())
    addWaiters(lock.evidence, found[at] ?? lock.track.snapshot.waiters, nowMs);
  return Math.max(0, startedMs + roundMs - nowMs);
}

/** @returns the time until the next search */
async function searchJobs(
  backend: Backend,
  locks: readonly SearchedLock[],
  signal: AbortSignal,
): Promise<number> {
  const startedMs = performance.now();
  let busyUntilMs: number | undefined;
  const onWait = (): void => {
    busyUntilMs = performance.now();
  };
  const snapshots = locks.map(({ track }) => track.snapshot);
  const jobs = await lookUpJobs(backend, snapshots, signal, { onWait }).catch(expectedError);
  for (const [at, { evidence }] of locks.entries())
    evidence.job = jobs instanceof Error ? undefined : jobs[at];
  return Math.max(minJobIntervalMs, jobShare * ((busyUntilMs ?? performance.now()) - startedMs));
}
