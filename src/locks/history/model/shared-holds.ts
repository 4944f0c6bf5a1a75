/**
 * Finds conflicting holds of read/write locks and semaphores. As for exclusive locks, the check is
 * exact: placing each acquire at its reply and each release at its invocation minimizes every hold.
 */
import type { HistoryGrant, IndexedLock } from './history.ts';
import { holdOf, longestTwo, type Hold } from './holds.ts';

/** The interval in which a grant was definitely held. */
export interface SharedHold extends Hold {
  /** 0 for an exclusive hold. */
  readonly permits: number;
}

/**
 * Returns the holds of a lock with shared grants. One owner's read and write locks share an
 * identity (upgrade, downgrade). Each semaphore grant has its own.
 */
export function sharedHolds(
  lock: IndexedLock,
  endOf: (grant: HistoryGrant) => number,
): readonly SharedHold[] {
  return lock.grants.map((grant) => {
    const { sharing, worker, owner, index } = grant;
    const limited = sharing !== undefined && sharing.limit !== Infinity;
    const identity = limited ? String(index) : `${worker} ${owner ?? ''}`;
    return { ...holdOf(grant, endOf(grant), identity), permits: sharing?.permits ?? 0 };
  });
}

/** Finds an exclusive hold that overlaps another owner's hold. Returns both in start order. */
export function findIntrusion(
  holds: readonly SharedHold[],
): readonly [SharedHold, SharedHold] | undefined {
  let exclusive: readonly SharedHold[] = []; // of each kind the two that end last, of two owners
  let shared: readonly SharedHold[] = [];
  for (const hold of byStart(holds)) {
    const rivals = hold.permits === 0 ? [...exclusive, ...shared] : exclusive;
    const other = rivals.find(
      ({ identity, endNs }) => identity !== hold.identity && hold.startNs < endNs,
    );
    if (other !== undefined) return [other, hold];
    if (hold.permits === 0) exclusive = longestTwo(exclusive, hold);
    else shared = longestTwo(shared, hold);
  }
  return undefined;
}

export interface Crowd {
  /** The fewest holds that together exceed the limit. Empty if it was never exceeded. */
  readonly holds: readonly SharedHold[];
  /** How often the last permit was taken. */
  readonly timesFull: number;
}

/** Finds the first time at which more than `limit` permits were definitely held. */
export function findCrowd(holds: readonly SharedHold[], limit: number): Crowd {
  const starts = byStart(holds);
  const ends = [...starts].sort((a, b) => a.endNs - b.endNs);
  let out = 0;
  let ended = 0;
  let timesFull = 0;
  for (const hold of starts) {
    for (let next = ends[ended]; next !== undefined; next = ends[ended]) {
      if (next.endNs > hold.startNs) break;
      out -= next.permits;
      ended += 1;
    }
    out += hold.permits;
    if (out > limit) return { holds: fewest(openAt(starts, hold), limit), timesFull };
    if (out === limit) timesFull += 1;
  }
  return { holds: [], timesFull };
}

/**
 * Returns the highest limit of any grant, because a semaphore may have been resized. Returns
 * Infinity for a read/write lock.
 */
export function permitLimit(lock: IndexedLock): number {
  let max: number | undefined;
  for (const { sharing } of lock.grants) {
    if (sharing === undefined || sharing.limit === Infinity) continue;
    max = Math.max(max ?? 0, sharing.limit);
  }
  return max ?? Infinity;
}

function openAt(starts: readonly SharedHold[], last: SharedHold): readonly SharedHold[] {
  const known = starts.slice(0, starts.indexOf(last) + 1);
  return known.filter(({ endNs }) => endNs > last.startNs);
}

function fewest(open: readonly SharedHold[], limit: number): readonly SharedHold[] {
  const largest = [...open].sort((a, b) => b.permits - a.permits);
  let out = 0;
  const needed = largest.findIndex(({ permits }) => (out += permits) > limit);
  return byStart(largest.slice(0, needed + 1));
}

function byStart(holds: readonly SharedHold[]): readonly SharedHold[] {
  return holds.filter((hold) => hold.endNs > hold.startNs).sort((a, b) => a.startNs - b.startNs);
}
