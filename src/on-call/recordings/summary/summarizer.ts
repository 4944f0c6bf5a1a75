/** Maintains the summary of one target from the polls of a watch. */
import type { LockSnapshot } from '../../../locks/model/lock.ts';
import { isSameLineage, type ClusterIdentity } from '../../../locks/lineage.ts';
import { compacted } from '../../watch/compacted.ts';
import { lockKey, type Observation } from '../../watch/observation.ts';
import type { Watched } from '../../watch/watch-locks.ts';
import type { ReadTime } from '../../../locks/model/renewal.ts';
import { mayHaveExpired } from './deadlines.ts';
import { EarlierHoldCounts } from './earlier-holds.ts';
import {
  continued,
  holdsIn,
  looksAlike,
  sameOwnerAcross,
  type SameOwner,
  type SummarizedHold,
} from './holds.ts';
import { shortKey } from './keys.ts';
import type { Summary } from './summary.ts';

/** A poll may be this late before the time since the previous one counts as a gap. */
const lateMs = 4000;
/** A start that may have been noticed later than this was not seen. */
const precisionMs = 3000;
const maxHolds = 10_000;

interface ReadLock {
  readonly name: string;
  readonly readMs: number;
  readonly isFree?: boolean;
  readonly holds: readonly SummarizedHold[];
}

export class Summarizer {
  readonly #maxAgeMs: number;
  /** By `lockKey`. */
  #locks = new Map<string, ReadLock>();
  /** The previous recorder's holds, until the first poll. */
  readonly #inherited: Map<string, readonly SummarizedHold[]>;
  #earlier: EarlierHoldCounts;
  #cluster: ClusterIdentity | undefined;
  #isIdentified = false;
  #isInterrupted = true;

  constructor(pollIntervalMs: number, previous?: Summary) {
    this.#maxAgeMs = pollIntervalMs + lateMs;
    this.#inherited = new Map(previous?.holds.map(([key, holds]) => [key, interrupted(holds)]));
    this.#earlier = new EarlierHoldCounts(previous?.earlier);
    this.#cluster = previous?.cluster;
  }

  /** Call it when the target fails, and when the watch ends. */
  interrupt(): void {
    if (this.#isInterrupted) return;
    this.#isInterrupted = true;
    for (const [key, { name, holds }] of this.#locks)
      this.#locks.set(key, { name, readMs: -Infinity, holds: interrupted(holds) });
  }

  take({ look: poll, changes, cluster }: Pick<Watched, 'look' | 'changes' | 'cluster'>): void {
    if (poll.gap !== undefined) this.interrupt();
    this.#identify(cluster);
    const toMs = Date.parse(poll.at);
    const read = { fromMs: Math.floor(toMs - (poll.endedMs - poll.startedMs)), toMs };
    const rewritten = new Set(changes.flatMap((one) => (one.kind === 'rewritten' ? one.lock : [])));
    const gone = new Set(poll.complete ? this.#locks.keys() : poll.gone);
    const freeMs = this.#lastFreeMs(gone);
    for (const lock of poll.locks) {
      const key = lockKey(lock);
      const { name } = lock.ref;
      const sawStart = this.#seesStart(lock, freeMs.get(name), poll, read);
      // After a rewrite, the hold has lasted at least since then.
      const holds = rewritten.has(name)
        ? holdsIn(lock, read, false)
        : this.#read(lock, read, sawStart);
      this.#locks.set(key, { name, readMs: read.fromMs, holds, isFree: lock.state === 'free' });
      gone.delete(key);
    }
    for (const key of gone) {
      this.#countEnded(this.#locks.get(key), [], toMs);
      this.#locks.delete(key);
    }
    this.#locks = compacted(this.#locks, gone.size);
    this.#inherited.clear();
    this.#isInterrupted = false;
  }

  /** Undefined while it is not known which cluster answers. */
  summary(savedMs: number, saveIntervalMs: number): Summary | undefined {
    if (this.#cluster === undefined || !this.#isIdentified) return undefined;
    const byName = new Map<string, readonly SummarizedHold[]>();
    let count = 0;
    for (const { name, holds } of this.#locks.values()) {
      count += holds.length;
      if (count > maxHolds) break;
      const key = shortKey(name);
      if (holds.length > 0) byName.set(key, holds.concat(byName.get(key) ?? []));
    }
    return {
      cluster: this.#cluster,
      savedMs,
      maxAgeMs: this.#isInterrupted ? 0 : this.#maxAgeMs + saveIntervalMs,
      holds: [...byName],
      earlier: this.#earlier.entries(),
    };
  }

  /** Since when a lock has had its oldest holder, including the time before a restart. */
  ownerOf(lock: LockSnapshot): SameOwner | undefined {
    return this.#locks
      .get(lockKey(lock))
      ?.holds.map(({ sinceMs, sameOwner }) => sameOwner ?? { sinceMs, unobservedMs: 0 })
      .sort((a, b) => a.sinceMs - b.sinceMs)[0];
  }

  /** After a gap, another cluster may answer at the same address. */
  #identify(cluster: ClusterIdentity | undefined): void {
    const isInDoubt = this.#isInterrupted || !this.#isIdentified;
    if (isInDoubt && cluster && this.#cluster && !isSameLineage(this.#cluster, cluster)) {
      this.#locks.clear();
      this.#inherited.clear();
      this.#earlier = new EarlierHoldCounts();
    }
    this.#isIdentified = cluster !== undefined;
    this.#cluster = cluster ?? this.#cluster;
  }

  /** By name, because a free ZooKeeper path gets another convention and key once it has a holder. */
  #lastFreeMs(keys: Iterable<string>): ReadonlyMap<string, number> {
    const freeMs = new Map<string, number>();
    for (const key of keys) {
      const lock = this.#locks.get(key);
      if (lock?.isFree === true) freeMs.set(lock.name, lock.readMs);
    }
    return freeMs;
  }

  #read(lock: LockSnapshot, read: ReadTime, sawStart: boolean): readonly SummarizedHold[] {
    const before = this.#locks.get(lockKey(lock));
    const old = before?.holds ?? this.#inherited.get(shortKey(lock.ref.name)) ?? [];
    const found = holdsIn(lock, read, sawStart);
    if (lock.holders.kind === 'known') this.#countEnded(before, found, read.toMs);
    return found.map((now) => {
      const alike = old.find((one) => looksAlike(one, now));
      if (alike === undefined) return now;
      return (
        continued(alike, now, this.#maxAgeMs) ?? {
          ...now,
          sawStart: false,
          sameOwner: sameOwnerAcross(alike, now),
        }
      );
    });
  }

  #seesStart(
    lock: LockSnapshot,
    freeMs: number | undefined,
    { appeared }: Observation,
    { fromMs, toMs }: ReadTime,
  ): boolean {
    if (this.#isInterrupted) return false;
    const unchangedMs = fromMs - (appeared?.get(lock.ref.name) ?? Infinity);
    const lastReadMs = this.#locks.get(lockKey(lock))?.readMs ?? freeMs ?? -Infinity;
    return toMs - Math.max(unchangedMs, lastReadMs) < precisionMs;
  }

  #countEnded(
    before: ReadLock | undefined,
    remaining: readonly SummarizedHold[],
    nowMs: number,
  ): void {
    if (before === undefined) return;
    for (const hold of before.holds) {
      if (remaining.some((one) => looksAlike(one, hold))) continue;
      const isWhole = hold.sawStart && hold.isInterrupted !== true;
      if (isWhole && !wasAbandoned(hold, nowMs))
        this.#earlier.add(before.name, nowMs - hold.sinceMs, nowMs);
    }
  }
}

function interrupted(holds: readonly SummarizedHold[]): readonly SummarizedHold[] {
  return holds.map((hold) => ({ ...hold, isInterrupted: true }));
}

/** Such a hold does not show how long the work takes. */
function wasAbandoned({ deadline, renewals, silentMs }: SummarizedHold, endedMs: number): boolean {
  const intervalMs = renewals?.longestIntervalMs ?? 0;
  return mayHaveExpired(deadline, endedMs) || (intervalMs > 0 && silentMs > 3 * intervalMs);
}
