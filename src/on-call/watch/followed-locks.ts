/** A bounded set of followed locks, with their last read times and read order. */
import type { LockRef, LockSnapshot } from '../../locks/model/lock.ts';
import type { Text } from '../../base/domain/text.ts';
import { lockKey } from './observation.ts';
import { compacted } from './compacted.ts';

interface Followed {
  readonly ref: LockRef;
  readMs: number;
  /** Set if `readMs` is only the time at which its turn was skipped. */
  readonly restingSinceMs?: number;
}

interface Touched {
  readonly ref: LockRef;
  readonly touchedMs: number;
}

/** The batch size, which fits in one page on every backend. */
const maxAtOnce = 500;
/** With tracking, unchanged locks are read in small batches, so that a write does not wait long. */
const routine = { atOnce: 100, everyMs: 50 };

export class FollowedLocks {
  readonly #limit: number;
  readonly #everyMs: number;
  readonly #perSecond: number;
  readonly #restMs: (key: string) => number;
  readonly #visible: () => Iterable<string>;
  /** By key, least recently read first. */
  #locks = new Map<string, Followed>();
  /** Two conventions may share a name. */
  #keysOf = new Map<Text, readonly string[]>();
  #touched = new Map<Text, Touched>();
  #routineAtMs = 0;
  #tokens = 0;
  #filledMs = performance.now();

  constructor(options: {
    readonly limit: number;
    readonly everyMs: number;
    readonly rereadsPerSecond: number;
    readonly visible?: () => Iterable<string>;
    readonly restMs?: (key: string) => number;
  }) {
    this.#limit = options.limit;
    this.#everyMs = options.everyMs;
    this.#perSecond = options.rereadsPerSecond;
    this.#restMs = options.restMs ?? (() => 0);
    this.#visible = options.visible ?? (() => []);
  }

  get full(): boolean {
    return this.#locks.size >= this.#limit;
  }

  get isAnyResting(): boolean {
    return [...this.#locks.keys()].some((key) => this.#restMs(key) > this.#everyMs);
  }

  has(name: Text): boolean {
    return this.#keysOf.has(name);
  }

  /** Marks a changed or newly found lock for rereading. Returns false if there is no room. */
  touch(ref: LockRef): boolean {
    const isNew = !this.#keysOf.has(ref.name);
    if (isNew && (this.full || this.#touched.size >= this.#limit)) return false;
    this.#touched.set(ref.name, { ref, touchedMs: performance.now() });
    return true;
  }

  /**
   * Applies a finished listing. If it was complete, unlisted locks are removed. Locks touched since
   * `startedMs` are reread, because the listing may have missed the change.
   */
  listed(locks: readonly LockSnapshot[], complete: boolean, startedMs: number): void {
    if (complete) {
      this.#locks.clear();
      this.#keysOf.clear();
      for (const [name, { touchedMs }] of this.#touched) {
        if (touchedMs < startedMs) this.#touched.delete(name);
      }
    }
    this.#add(locks);
    if (complete) return;
    const seen = new Set(locks.map(lockKey));
    for (const [key, { ref }] of this.#locks) if (!seen.has(key)) this.touch(ref);
  }

  /**
   * Applies the result of rereading `refs`.
   * @returns the keys of the locks that no longer exist
   */
  reread(refs: readonly LockRef[], locks: readonly LockSnapshot[]): readonly string[] {
    const found = new Set(locks.map(lockKey));
    const gone = refs
      .flatMap(({ name }) => this.#keysOf.get(name) ?? [])
      .filter((key) => !found.has(key));
    for (const key of gone) this.#remove(key);
    this.#add(locks);
    this.#locks = compacted(this.#locks, gone.length);
    this.#keysOf = compacted(this.#keysOf, gone.length);
    this.#touched = compacted(this.#touched, refs.length);
    return gone;
  }

  /** Moves locks that could not be read to the end of the read order. */
  postpone(names: Iterable<Text>): void {
    const readMs = performance.now();
    for (const key of [...names].flatMap((name) => this.#keysOf.get(name) ?? [])) {
      const lock = this.#locks.get(key);
      this.#locks.delete(key);
      if (lock !== undefined) this.#locks.set(key, { ref: lock.ref, readMs });
    }
  }

  /** Selects the next reads within the rate limit: visible locks, then touched, then the oldest. */
  choose(nowMs: number, isTracking = false): readonly LockRef[] {
    this.#fill(nowMs);
    const isRoutineDue = nowMs >= this.#routineAtMs;
    const wanted = isTracking ? this.#touched.size + routine.atOnce : Infinity;
    const max = Math.min(maxAtOnce, wanted, Math.floor(this.#tokens));
    if (max === 0) return [];
    if (isTracking && isRoutineDue) this.#routineAtMs = nowMs + routine.everyMs;
    const dueMs = isRoutineDue ? nowMs - this.#everyMs : -Infinity;
    if (isTracking) this.#skipResting(dueMs, nowMs);
    const chosen = new Map<Text, LockRef>();
    for (const ref of this.#wanted(dueMs)) {
      chosen.set(ref.name, ref);
      if (chosen.size >= max) break;
    }
    for (const name of chosen.keys()) this.#touched.delete(name);
    this.#tokens -= chosen.size;
    return [...chosen.values()];
  }

  /** Moves the resting locks that are due to the end of the read order. */
  #skipResting(dueMs: number, nowMs: number): void {
    const skipped = new Map<string, Followed>();
    for (const [key, { ref, readMs, restingSinceMs = readMs }] of this.#locks) {
      if (readMs > dueMs) break;
      if (nowMs - restingSinceMs < this.#restMs(key))
        skipped.set(key, { ref, readMs: nowMs, restingSinceMs });
    }
    for (const [key, lock] of skipped) {
      this.#locks.delete(key);
      this.#locks.set(key, lock);
    }
  }

  /** Yields locks by priority, possibly with duplicates. */
  *#wanted(dueMs: number): Generator<LockRef> {
    for (const key of this.#visible()) {
      const lock = this.#locks.get(key);
      if (lock === undefined) continue;
      if (lock.readMs <= dueMs || this.#touched.has(lock.ref.name)) yield lock.ref;
    }
    // A notified name may not be a lock, so known locks come first.
    const touched = [...this.#touched.values()].map(({ ref }) => ref);
    yield* touched.filter(({ name }) => this.#keysOf.has(name));
    yield* touched;
    for (const { ref, readMs } of this.#locks.values()) {
      if (readMs > dueMs) return;
      yield ref;
    }
  }

  /** Returns the time at which `choose` next has work, unless a lock is touched earlier. */
  nextMs(nowMs: number): number {
    const [oldest] = this.#locks.values();
    const routineMs = Math.max((oldest?.readMs ?? Infinity) + this.#everyMs, this.#routineAtMs);
    const dueMs = this.#touched.size > 0 ? nowMs : routineMs;
    const tokenMs = nowMs + ((1 - this.#tokens) / this.#perSecond) * 1000;
    return Math.max(dueMs, tokenMs);
  }

  #fill(nowMs: number): void {
    const grown = ((nowMs - this.#filledMs) / 1000) * this.#perSecond;
    this.#tokens = Math.min(this.#perSecond, this.#tokens + grown);
    this.#filledMs = nowMs;
  }

  #add(locks: readonly LockSnapshot[]): void {
    const readMs = performance.now();
    for (const lock of locks) {
      const key = lockKey(lock);
      const before = this.#locks.delete(key);
      if (!before) {
        if (this.full) continue;
        const { name } = lock.ref;
        this.#keysOf.set(name, [...(this.#keysOf.get(name) ?? []), key]);
      }
      // Reinsert to keep the map in read order.
      this.#locks.set(key, { ref: lock.ref, readMs });
    }
  }

  #remove(key: string): void {
    const name = this.#locks.get(key)?.ref.name;
    this.#locks.delete(key);
    if (name === undefined) return;
    const rest = (this.#keysOf.get(name) ?? []).filter((one) => one !== key);
    if (rest.length === 0) this.#keysOf.delete(name);
    else this.#keysOf.set(name, rest);
  }
}
