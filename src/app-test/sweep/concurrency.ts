/** Adjusts the limits of the queue to the load of the machine, and to the trials that are left. */
import pLimit, { type LimitFunction } from 'p-limit';
import { loadBetween, sampleLoad } from '../../base/platform/processes/load.ts';
import type { Load, LoadSample } from '../../base/platform/processes/load.ts';
import { activeLimit, pauseLimit, wantedActive, wantedPauses } from './concurrency-limits.ts';
import type { TrialsLeft } from './trial-forecast.ts';
import type { QueueLimits, TrialQueue } from './trial-queue.ts';

export interface ConcurrencyPlan {
  /** How many trials are active at once. By default, that follows the load. */
  readonly active: number | undefined;
  /** The kinds of trials that may wait on further sets of servers. */
  readonly waitsAside: Readonly<Record<'delay' | 'pause', boolean>>;
  /** The time for which a real pause waits. */
  readonly pauseMs: number;
  /** The time that a further set needs for processes that later trials reuse. */
  readonly warmUpMs: number;
}

export interface TrialCounts extends QueueLimits {
  /** With those that the load leaves room for. */
  readonly expectedActive: number;
}

type Left = readonly Omit<TrialsLeft, 'fault'>[];

/** The time over which the load is measured. */
const windowMs = { min: 2000, max: 10_000 };

export class Concurrency<Slot> {
  /** No more trials will ever run at once. */
  readonly maxTrials: number;
  readonly #queue: TrialQueue<Slot>;
  readonly #plan: ConcurrencyPlan;
  readonly #max: Omit<QueueLimits, 'delay'>;
  readonly #followers = new Map<LimitFunction, (counts: TrialCounts) => number>();
  #samples: LoadSample[] = [];
  #wantedActive = 0;

  constructor(queue: TrialQueue<Slot>, plan: ConcurrencyPlan) {
    const { active, waitsAside } = plan;
    this.#queue = queue;
    this.#plan = plan;
    this.#max = { active: active ?? activeLimit(), pause: waitsAside.pause ? pauseLimit() : 0 };
    this.maxTrials = Math.max(this.#max.active, this.#max.pause);
    queue.limits = { active: active ?? 1, delay: Number(waitsAside.delay), pause: 0 };
  }

  get counts(): TrialCounts {
    const { limits, sets } = this.#queue;
    const active = Math.min(limits.active, sets.maxCount);
    const expectedActive = Math.max(active, Math.min(this.#wantedActive, sets.maxCount));
    return sets.maxCount > active
      ? { ...limits, expectedActive }
      : { active, expectedActive, delay: 0, pause: 0 };
  }

  /** Gives `work` a limit whose concurrency follows the counts. */
  async withLimit<T>(
    concurrencyFor: (counts: TrialCounts) => number,
    work: (limit: LimitFunction) => Promise<T>,
  ): Promise<T> {
    const limit = pLimit(concurrencyFor(this.counts));
    this.#followers.set(limit, concurrencyFor);
    return work(limit).finally(() => this.#followers.delete(limit));
  }

  /** Call it before the first trial, and then regularly. */
  adjust(left: Left): void {
    const pause = this.#pausesFor(left);
    this.#queue.limits = { ...this.#queue.limits, pause, active: this.#activeFor(left) };
    for (const [limit, concurrencyFor] of this.#followers)
      limit.concurrency = concurrencyFor(this.counts);
  }

  /** It never falls, because the sets are open by then. */
  #pausesFor(left: Left): number {
    const { limits, sets } = this.#queue;
    const pauses = left.reduce((sum, { realPauses }) => sum + realPauses, 0);
    const wanted = wantedPauses(pauses, this.#plan.pauseMs, sets.openMs + this.#plan.warmUpMs);
    const possible = Math.min(wanted, this.#max.pause);
    return Math.max(limits.pause, possible > 1 ? possible : 0);
  }

  #activeFor(left: Left): number {
    const { limits, sets, activeMs: trialMs } = this.#queue;
    const { active } = limits;
    const load = this.#plan.active === undefined ? this.#recentLoad() : undefined;
    if (load === undefined) return active;
    const trials = left.reduce((sum, one) => sum + one.trials + one.realPauses, 0);
    const startMs = sets.freeCount > 0 ? 0 : sets.openMs + this.#plan.warmUpMs;
    const wanted = wantedActive({ active, trials, trialMs }, load, startMs);
    this.#wantedActive = Math.min(wanted, this.#max.active);
    if (this.#wantedActive !== active) this.#samples = [];
    return active + Math.sign(this.#wantedActive - active);
  }

  /** @returns undefined until it has been measured for long enough */
  #recentLoad(): Load | undefined {
    if (!this.#queue.isFull) {
      // The load says nothing while a set is starting or has nothing to do.
      this.#samples = [];
      return undefined;
    }
    const now = sampleLoad();
    this.#samples = [...this.#samples.filter(({ atMs }) => now.atMs - atMs <= windowMs.max), now];
    const [first = now] = this.#samples;
    return now.atMs - first.atMs >= windowMs.min ? loadBetween(first, now) : undefined;
  }
}
