/**
 * The live screen's state: each lock's latest snapshot and change, and recent events. Polls update
 * it, and its size is bounded by the number of locks followed.
 */
import { waiterCount, type Change, type ChangeKind, type LockChange } from './changes.ts';
import { nothingSeen, type Memory, type Track } from './observation.ts';
import { needsAttention } from '../../domain/lock/diagnosis.ts';

/** The severity of a change. */
export type Alarm = 'bad' | 'notable' | 'quiet';

/** One lock on the screen. */
export interface LiveLock {
  /** The target's index. */
  readonly target: number;
  /** `lockKey`. */
  readonly key: string;
  readonly track: Track;
  readonly last: LockChange | undefined;
}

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
}

export class LiveLocks {
  readonly #targets: readonly TargetLocks[];
  readonly #events: LiveEvent[] = [];

  constructor(targets: number) {
    this.#targets = Array.from({ length: targets }, () => ({
      memory: nothingSeen,
      last: new Map(),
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
      if (untold.has(change.kind)) continue;
      this.#events.push({ target, change, alarm: alarmOf(change) });
      if (change.kind !== 'gap') locks.last.set(keyOf(change), change);
    }
    if (this.#events.length > keptEvents) this.#events.splice(0, this.#events.length - keptEvents);
    if (locks.last.size <= memory.tracks.size) return;
    for (const key of locks.last.keys()) if (!memory.tracks.has(key)) locks.last.delete(key);
  }

  /** The order is unspecified. */
  *all(): Generator<LiveLock> {
    for (const [target, { memory, last }] of this.#targets.entries()) {
      for (const [key, track] of memory.tracks) yield { target, key, track, last: last.get(key) };
    }
  }
}

function keyOf(change: LockChange): string {
  return `${change.convention}\n${change.lock}`;
}

export const sortOrders = ['attention', 'name', 'ttl', 'waiters', 'hand-overs'] as const;
export type SortOrder = (typeof sortOrders)[number];

/** Estimates the remaining TTL from the last poll. Returns Infinity if there is no TTL. */
export function leftMs({ track }: LiveLock, nowMs: number): number {
  const { lease } = track;
  return lease === undefined
    ? Infinity
    : Math.max(0, lease.baseline.toMs + lease.baseline.ttlMs - nowMs);
}

export function waitersOf({ track }: LiveLock): number {
  return waiterCount(track.snapshot.waiters) ?? 0;
}

/** Ranks recent warnings first, then locks that need attention, then notable changes. */
function urgency(lock: LiveLock, nowMs: number): number {
  const recent = recentAlarm(lock, nowMs);
  if (recent === 'bad') return 3;
  if (needsAttention(lock.track.snapshot)) return 2;
  return recent === 'notable' ? 1 : 0;
}

export function recentAlarm({ last }: LiveLock, nowMs: number): Alarm {
  return last === undefined || nowMs - last.atMs >= markedForMs ? 'quiet' : alarmOf(last);
}

/** Returns the locks whose name contains `filter`, sorted. */
export function arranged(
  locks: Iterable<LiveLock>,
  { order, filter, nowMs }: { order: SortOrder; filter: string; nowMs: number },
): LiveLock[] {
  const wanted = filter.toLowerCase();
  const ranked: { readonly lock: LiveLock; readonly rank: number }[] = [];
  for (const lock of locks) {
    if (wanted !== '' && !lock.track.snapshot.ref.name.toLowerCase().includes(wanted)) continue;
    ranked.push({ lock, rank: rankOf(lock, order, nowMs) });
  }
  ranked.sort((a, b) => a.rank - b.rank || byName(a.lock, b.lock));
  return ranked.map(({ lock }) => lock);
}

function rankOf(lock: LiveLock, order: SortOrder, nowMs: number): number {
  switch (order) {
    case 'attention':
      return -urgency(lock, nowMs);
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
  locks: readonly LiveLock[],
  max: number,
): { readonly byWaiters: readonly LiveLock[]; readonly byHandOvers: readonly LiveLock[] } {
  const top = (weight: (lock: LiveLock) => number): readonly LiveLock[] =>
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
