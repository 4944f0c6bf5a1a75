/** Counts the writes that a server reports between two reads of a lock, and notices lost reports. */
import type { LockRef, LockSnapshot } from '../../locks/model/lock.ts';
import type { Text } from '../../base/domain/text.ts';
import type { RereadNotes, TrackingStatus } from '../../locks/backend.ts';
import type { Observation, Writes } from './observation.ts';
import { compacted } from './compacted.ts';
import { tokenOf } from './fence-track.ts';

interface Pending {
  count: number;
  readonly earliestMs: number;
  readonly latestMs: number;
  /** The last read was discarded. */
  readonly isRetry?: true;
}

type FinishRead = (
  found: readonly LockSnapshot[],
  notes: RereadNotes,
  wasPresent: (name: Text) => boolean,
) => Required<Pick<Observation, 'locks' | 'writes' | 'vanished'>>;

/** If a write waits longer than this to be read, the period is a gap. */
const maxDelayMs = 2000;
/** After a slower read, the holder may be gone before another one. */
const maxRetriedReadMs = 20;
const sampleMs = 25;
const behind = 'watch fell behind: it was paused, or locks changed faster than it could read them';

export class TrackedWrites {
  #pending = new Map<Text, Pending>();
  #status: TrackingStatus | undefined;
  #annotated: TrackingStatus | undefined;
  #gap: Observation['gap'];
  /** The end of the last poll with tracking. */
  #polledMs: number | undefined;
  #timer: NodeJS.Timeout | undefined;
  /** Sockets are read between two samples, so a report has arrived after the earlier one. */
  #samples = { earlierMs: 0, lastMs: 0 };

  get isActive(): boolean {
    return this.#status !== undefined && this.#status.prefixes.length > 0;
  }

  get isComplete(): boolean {
    return this.#status?.complete === true;
  }

  setStatus(status: TrackingStatus, lostSinceMs: number | undefined): void {
    this.#status = status;
    if (lostSinceMs !== undefined) this.#addGap(lostSinceMs, status.problem ?? behind);
    if (!this.isActive) {
      this.stop();
      return;
    }
    if (this.#timer !== undefined) return;
    this.#samples = { earlierMs: performance.now(), lastMs: performance.now() };
    this.#timer = setInterval(() => {
      this.#samples = { earlierMs: this.#samples.lastMs, lastMs: performance.now() };
    }, sampleMs).unref();
  }

  stop(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
    for (const { latestMs } of this.#pending.values()) this.#addGap(latestMs, behind);
    this.#pending.clear();
  }

  add(name: Text): void {
    const pending = this.#pending.get(name);
    if (pending !== undefined) pending.count += 1;
    else {
      const earliestMs = this.#samples.earlierMs;
      this.#pending.set(name, { count: 1, earliestMs, latestMs: performance.now() });
    }
  }

  /** Notes that there was no room for a write. */
  overflow(): void {
    this.#addGap(performance.now(), behind);
  }

  /** Forgets the writes that a listing has superseded. */
  listed(startedMs: number): void {
    for (const [name, { latestMs }] of this.#pending) {
      if (latestMs < startedMs) this.#pending.delete(name);
    }
  }

  /** Call it before a read, and its result afterward. That adds discarded reads to `unread`. */
  beginRead(refs: readonly LockRef[]): FinishRead {
    const startedMs = performance.now();
    const before = new Map(refs.map(({ name }) => [name, this.#pending.get(name)]));
    for (const name of before.keys()) this.#pending.delete(name);
    this.#pending = compacted(this.#pending, before.size);
    return (found, { absent, unread }, wasPresent) => {
      const writes = this.#collect(before);
      const locks = found.flatMap((lock): LockSnapshot[] => {
        const { name } = lock.ref;
        const own = writes.get(name);
        if (own === undefined || own.count === own.between || !hasSeparateToken(lock))
          return [lock];
        // The holder and the token may belong to different grants.
        if (
          before.get(name)?.isRetry === true ||
          performance.now() - startedMs > maxRetriedReadMs
        ) {
          writes.set(name, { ...own, laterCounter: tokenOf(lock) });
          return [
            { ...lock, fence: { kind: 'unknown', reason: 'the lock changed during the read' } },
          ];
        }
        this.#pending.set(name, { ...own, isRetry: true });
        unread.add(name);
        return [];
      });
      const vanished = [...absent].flatMap(([name, { isLock }]) => {
        const { count = 0, between = 0 } = writes.get(name) ?? {};
        // A single write to any other key is the deletion of data.
        return !wasPresent(name) && (count > 1 || (isLock && between > 0)) ? [name] : [];
      });
      return { locks, writes, vanished };
    };
  }

  /** Adds any gap and any change of the status since the previous poll. */
  annotate(poll: Observation): Observation {
    if (this.#polledMs !== undefined && poll.endedMs - this.#polledMs > maxDelayMs) {
      this.#addGap(this.#polledMs, behind);
    }
    this.#polledMs = this.isActive ? poll.endedMs : undefined;
    const gap = this.#gap;
    const tracking = this.#status === this.#annotated ? undefined : this.#status;
    this.#gap = undefined;
    this.#annotated = this.#status;
    return { ...poll, ...(gap && { gap }), ...(tracking && { tracking }) };
  }

  #collect(before: ReadonlyMap<Text, Pending | undefined>): Map<Text, Writes> {
    const writes = new Map<Text, Writes>();
    const nowMs = performance.now();
    for (const [name, earlier] of before) {
      const during = this.#pending.get(name);
      const first = earlier ?? during;
      if (first === undefined) continue;
      const { earliestMs, latestMs } = first;
      const between = earlier?.count ?? 0;
      writes.set(name, { count: between + (during?.count ?? 0), between, earliestMs, latestMs });
      // Keep the time for the next read, which may be the first to see these writes.
      if (during !== undefined) during.count = 0;
      if (nowMs - earliestMs > maxDelayMs) this.#addGap(earliestMs, behind);
    }
    return writes;
  }

  #addGap(sinceMs: number, reason: string): void {
    this.#gap = {
      sinceMs: Math.min(sinceMs, this.#gap?.sinceMs ?? Infinity),
      reason: this.#gap?.reason ?? reason,
    };
  }
}

/** Unless the record describes its own grant, the token is read from the counter afterward. */
function hasSeparateToken({ fence, heldForMs }: LockSnapshot): boolean {
  return fence.kind === 'token' && fence.source === 'counter' && heldForMs.kind !== 'known';
}
