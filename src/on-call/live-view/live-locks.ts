/**
 * The live screen's state: each lock's latest snapshot and change, and recent events. Polls update
 * it, and its size is bounded by the number of locks followed.
 */
import { waiterCount, type Change, type ChangeKind, type LockChange } from '../watch/changes.ts';
import { nothingSeen, type Memory, type Track } from '../watch/observation.ts';
import type { Sightings } from '../sightings/sightings.ts';
import type { Subject } from '../triage/observe.ts';
import { ranked } from '../triage/ranking.ts';
import { restMsOf, type GrantEvidence, type SearchedLock } from './live-evidence.ts';
import { liveSubject } from './live-subject.ts';

/** The severity of a change. */
export type Alarm = 'bad' | 'notable' | 'quiet';

/** One lock on the screen. */
export interface LiveLock extends SearchedLock {
  /** The target's index. */
  readonly target: number;
  /** `lockKey`. */
  readonly key: string;
  readonly last: LockChange | undefined;
}

/** A lock at the time of one frame. */
export type LiveRow = LiveLock & Subject;

export interface LiveEvent {
  /** The target's index. */
  readonly target: number;
  readonly change: Change;
  readonly alarm: Alarm;
}

const alarms: Partial<Readonly<Record<ChangeKind, Alarm>>> = {
  'renewal-missed': 'bad',
  'ttl-near-end': 'bad',
  'no-ttl': 'bad',
  'fence-fell': 'bad',
  'fence-repeated': 'bad',
  'fence-jumped': 'bad',
  gap: 'bad',
  'handed-over': 'notable',
  retaken: 'notable',
  'queue-grew': 'notable',
  state: 'notable',
};

export function alarmOf({ kind }: { readonly kind: ChangeKind }): Alarm {
  return alarms[kind] ?? 'quiet';
}

/** How long a lock is marked after a change. */
export const markedForMs = 5000;
const keptEvents = 100;

/** Routine changes, which are not shown as events. */
const untold: ReadonlySet<ChangeKind> = new Set<ChangeKind>(['seen', 'renewed']);

interface TargetLocks {
  memory: Memory;
  readonly last: Map<string, LockChange>;
  readonly evidence: Map<string, GrantEvidence>;
  readonly sightings: Sightings | undefined;
}

export class LiveLocks {
  readonly #targets: readonly TargetLocks[];
  readonly #events: LiveEvent[] = [];

  constructor(targets: number, sightings?: Sightings) {
    this.#targets = Array.from({ length: targets }, () => ({
      memory: nothingSeen,
      last: new Map(),
      evidence: new Map(),
      sightings,
    }));
  }

  /** Newest last. */
  get events(): readonly LiveEvent[] {
    return this.#events;
  }

  /** Every target has been seen once. */
  get begun(): boolean {
    return this.#targets.every(({ memory }) => memory.begun);
  }

  /** Locks of all targets. */
  get count(): number {
    return this.#targets.reduce((sum, { memory }) => sum + memory.tracks.size, 0);
  }

  take(target: number, memory: Memory, changes: readonly Change[]): void {
    const locks = this.#targets[target];
    if (locks === undefined) return;
    locks.memory = memory;
    for (const change of changes) {
      // Only the first read has the idle time.
      if (change.kind === 'seen') searchedLock(locks, keyOf(change));
      if (untold.has(change.kind)) continue;
      this.#events.push({ target, change, alarm: alarmOf(change) });
      if (change.kind !== 'gap') locks.last.set(keyOf(change), change);
    }
    if (this.#events.length > keptEvents) this.#events.splice(0, this.#events.length - keptEvents);
    for (const byKey of [locks.last, locks.evidence]) {
      if (byKey.size <= memory.tracks.size) continue;
      for (const key of byKey.keys()) if (!memory.tracks.has(key)) byKey.delete(key);
    }
  }

  restMs(target: number, key: string): number {
    const locks = this.#targets[target];
    const lock = locks && searchedLock(locks, key);
    return lock === undefined ? 0 : restMsOf(lock);
  }

  /** The order is unspecified. */
  *all(): Generator<LiveLock> {
    for (const [target, locks] of this.#targets.entries()) {
      for (const [key, track] of locks.memory.tracks) {
        const evidence = currentEvidence(locks, key, track);
        yield { target, key, track, evidence, last: locks.last.get(key) };
      }
    }
  }
}

function searchedLock(locks: TargetLocks, key: string): SearchedLock | undefined {
  const track = locks.memory.tracks.get(key);
  return track && { track, evidence: currentEvidence(locks, key, track) };
}

/** A new grant starts without evidence. */
function currentEvidence(
  { evidence, sightings }: TargetLocks,
  key: string,
  track: Track,
): GrantEvidence {
  const { heldSinceMs, sawGrant, snapshot } = track;
  const known = evidence.get(key);
  if (known?.heldSinceMs === heldSinceMs) return known;
  const earlier = sawGrant ? undefined : (sightings?.listed(snapshot) ?? snapshot).bounds?.held;
  const fresh = { heldSinceMs, earlierHoldMs: earlier?.minMs ?? 0 };
  evidence.set(key, fresh);
  return fresh;
}

function keyOf(change: LockChange): string {
  return `${change.convention}\n${change.lock}`;
}

export const sortOrders = ['attention', 'name', 'ttl', 'waiters', 'hand-overs'] as const;
export type SortOrder = (typeof sortOrders)[number];

/** Estimates the remaining TTL from the last poll. Returns Infinity if there is no TTL. */
function leftMs({ track }: LiveLock, nowMs: number): number {
  const { lease } = track;
  return lease === undefined
    ? Infinity
    : Math.max(0, lease.baseline.toMs + lease.baseline.ttlMs - nowMs);
}

export function waitersOf({ lock }: LiveRow): number {
  return waiterCount(lock.waiters) ?? 0;
}

export function recentAlarm({ last }: LiveLock, nowMs: number): Alarm {
  return last === undefined || nowMs - last.atMs >= markedForMs ? 'quiet' : alarmOf(last);
}

/** Returns the locks whose name contains `filter`, sorted. */
export function arranged(
  locks: Iterable<LiveLock>,
  { order, filter, nowMs }: { order: SortOrder; filter: string; nowMs: number },
): readonly LiveRow[] {
  const wanted = filter.toLowerCase();
  const rows = [...locks]
    .filter(({ track }) => track.snapshot.ref.name.toLowerCase().includes(wanted))
    .sort(byName)
    .map((lock) => Object.assign(liveSubject(lock, lock.target, nowMs), lock));
  if (order === 'attention') return ranked(rows);
  return rows
    .map((row) => ({ row, rank: rankOf(row, order, nowMs) }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ row }) => row);
}

function rankOf(lock: LiveRow, order: Exclude<SortOrder, 'attention'>, nowMs: number): number {
  switch (order) {
    case 'name':
      return 0;
    case 'ttl':
      // Use whole seconds, so that similar leases do not swap places on every poll.
      return Math.floor(leftMs(lock, nowMs) / 1000);
    case 'waiters':
      return -waitersOf(lock);
    case 'hand-overs':
      return -lock.track.handOvers;
  }
}

function byName(a: LiveLock, b: LiveLock): number {
  const [x, y] = [a.track.snapshot.ref.name, b.track.snapshot.ref.name];
  return x < y ? -1 : x > y ? 1 : a.target - b.target || (a.key < b.key ? -1 : 1);
}

/** Returns the locks with the most waiters and the most handovers. */
export function hottest(
  locks: readonly LiveRow[],
  max: number,
): { readonly byWaiters: readonly LiveRow[]; readonly byHandOvers: readonly LiveRow[] } {
  const top = (weight: (lock: LiveRow) => number): readonly LiveRow[] =>
    locks
      .filter((lock) => weight(lock) > 0)
      .sort((a, b) => weight(b) - weight(a) || byName(a, b))
      .slice(0, max);
  return { byWaiters: top(waitersOf), byHandOvers: top(({ track }) => track.handOvers) };
}

/** Compares lock identity across polls. */
export function isSame(a: LiveLock | undefined, b: LiveLock): boolean {
  return a?.target === b.target && a.key === b.key;
}
