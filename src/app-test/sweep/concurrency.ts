/** Adjusts the limits of the queue to the load of the machine, and to the trials that are left. */
import pLimit, { type LimitFunction } from 'p-limit';
import { loadBetween, sampleLoad } from '../../base/platform/processes/load.ts';
import type { Load, LoadSample } from '../../base/platform/processes/load.ts';
import { activeLimit, pauseLimit, wantedActive, wantedPauses } from './concurrency-limits.ts';
import type { Capacity } from './time-left.ts';
import type { TrialsLeft } from './trial-forecast.ts';
import { totalOf, type TrialTimes, type WorkLeft } from './trial-times.ts';
import type { QueueLimits, TrialQueue } from './trial-queue.ts';

export interface ConcurrencyPlan {
  /** How many trials are active at once. By default, that follows the load. */
  readonly active: number | undefined;
  /** The kinds of trials that may wait on further sets of servers. */
  readonly waitsAside: Readonly<Record<'delay' | 'pause', boolean>>;
  /** The time that a further set needs for processes that later trials reuse. */
  readonly warmUpMs: number;
}

/** The time over which the load is measured. */
const windowMs = { min: 2000, max: 10_000 };
/** The faults of one renewal: it is late, fails, or loses its reply. */
const maxDelays = 3;
const noLoad: Load = { idleShare: 1, loopUtilization: 0 };

export class Concurrency<Slot> {
  /** No more trials will ever run at once. */
  readonly maxTrials: number;
  readonly #queue: TrialQueue<Slot>;
  readonly #times: TrialTimes;
  readonly #plan: ConcurrencyPlan;
  readonly #max: Capacity;
  readonly #followers = new Map<LimitFunction, (limits: QueueLimits) => number>();
  #lastSample: LoadSample | undefined;
  /** Since the queue became full, or its limit changed. */
  #samples: LoadSample[] = [];

  constructor(queue: TrialQueue<Slot>, times: TrialTimes, plan: ConcurrencyPlan) {
    const { active, waitsAside } = plan;
    this.#queue = queue;
    this.#times = times;
    this.#plan = plan;
    this.#max = { active: active ?? activeLimit(), pause: waitsAside.pause ? pauseLimit() : 0 };
    const delay = waitsAside.delay ? Math.max(1, Math.min(maxDelays, this.#max.pause)) : 0;
    this.maxTrials = Math.max(this.#max.active, this.#max.pause, delay);
    queue.limits = { active: active ?? 1, delay, pause: 0 };
  }

  get limits(): QueueLimits {
    return this.#queue.limits;
  }

  /** The limits that the test will reach if the processors allow it. */
  capacityFor(work: readonly WorkLeft[]): Capacity {
    return { ...this.limits, active: this.#plan.active ?? this.#wantedActive(work, noLoad) };
  }

  /** Gives `work` a limit whose concurrency follows those of the queue. */
  async withLimit<T>(
    concurrencyFor: (limits: QueueLimits) => number,
    work: (limit: LimitFunction) => Promise<T>,
  ): Promise<T> {
    const limit = pLimit(concurrencyFor(this.limits));
    this.#followers.set(limit, concurrencyFor);
    return work(limit).finally(() => this.#followers.delete(limit));
  }

  /** Call it before the first trial, and then regularly. */
  adjust(left: readonly TrialsLeft[]): void {
    const { limits, sets } = this.#queue;
    const now = sampleLoad();
    if (this.#lastSample) this.#times.busyShare = 1 - loadBetween(this.#lastSample, now).idleShare;
    this.#lastSample = now;
    this.#queue.limits =
      sets.maxCount < Infinity
        ? { active: sets.maxCount, delay: 0, pause: 0 }
        : { ...limits, active: this.#activeFor(left, now), pause: this.#pausesFor(left) };
    for (const [limit, concurrencyFor] of this.#followers)
      limit.concurrency = concurrencyFor(this.limits);
  }

  /** The time that a further set needs before it runs trials at full speed. */
  get #setStartMs(): number {
    return this.#queue.sets.openMs + this.#plan.warmUpMs;
  }

  /** It falls if a set proves slow to open, as when `prepare` must run again, but not below the sets that are open. */
  #pausesFor(left: readonly TrialsLeft[]): number {
    const work = this.#times.workLeft(left, true).filter(({ isRealPause }) => isRealPause);
    const wanted = wantedPauses(
      totalOf(work, 'trials'),
      totalOf(work, 'elapsedMs'),
      this.#setStartMs,
    );
    const possible = Math.min(wanted, this.#max.pause);
    const kept = Math.min(this.limits.pause, this.#queue.sets.count);
    return Math.max(kept, possible > 1 ? possible : 0);
  }

  /** It changes by one at a time, so that each step is measured. */
  #activeFor(left: readonly TrialsLeft[], now: LoadSample): number {
    const { active, pause } = this.limits;
    const load = this.#plan.active === undefined ? this.#recentLoad(now) : undefined;
    if (load === undefined) return active;
    const step = Math.sign(
      this.#wantedActive(this.#times.workLeft(left, pause > 0), load) - active,
    );
    if (step !== 0) this.#samples = [];
    return active + step;
  }

  #wantedActive(work: readonly WorkLeft[], load: Load): number {
    const { sets } = this.#queue;
    const trials = totalOf(work, 'trials');
    const backlog = {
      active: this.limits.active,
      trials,
      trialMs: totalOf(work, 'activeMs') / trials,
    };
    const wanted = wantedActive(backlog, load, sets.freeCount > 0 ? 0 : this.#setStartMs);
    return Math.min(wanted, this.#max.active, sets.maxCount);
  }

  /** @returns undefined until it has been measured for long enough */
  #recentLoad(now: LoadSample): Load | undefined {
    if (!this.#queue.isFull) {
      // The load says nothing while a set is starting or has nothing to do.
      this.#samples = [];
      return undefined;
    }
    this.#samples = [...this.#samples.filter(({ atMs }) => now.atMs - atMs <= windowMs.max), now];
    const [first = now] = this.#samples;
    return now.atMs - first.atMs >= windowMs.min ? loadBetween(first, now) : undefined;
  }
}
