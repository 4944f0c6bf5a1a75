/** The sets of servers on which the trials of one part run. Their number grows while the machine is idle. */
import pLimit, { type LimitFunction } from 'p-limit';
import { loadBetween, sampleLoad } from '../../base/platform/processes/load.ts';
import type { Load, LoadSample } from '../../base/platform/processes/load.ts';
import { wantedSets } from './further-sets.ts';
import type { TrialsLeft } from './trial-forecast.ts';
import type { Spares, TrialQueue } from './trial-queue.ts';

export interface SetPlan<Slot> {
  /** Each runs trials as soon as it is ready. */
  readonly initial: readonly (Slot | Promise<Slot | undefined>)[];
  /** For the trials that mostly wait, and for growth. */
  readonly spares?: Spares<Slot>;
  /** Default: the initial sets. */
  readonly maxCount?: number;
}

export interface SetCounts {
  /** Including those that are still starting. */
  readonly count: number;
  /** With those that the load leaves room for. */
  readonly expectedCount: number;
  /** How many real pauses can wait beside the other trials. With none, they take their turn. */
  readonly pauseCount: number;
}

interface Forecast {
  readonly left: readonly Omit<TrialsLeft, 'fault'>[];
}

/** The time over which the load is measured. */
const windowMs = { min: 2000, max: 10_000 };

export class ServerSets<Slot> implements SetCounts {
  maxCount = 0;
  readonly #queue: TrialQueue<Slot>;
  readonly #startMs: number;
  readonly #openings: Promise<void>[] = [];
  readonly #limits = new Map<LimitFunction, (sets: number) => number>();
  #samples: LoadSample[] = [];
  #wantedCount = 0;

  /** @param startMs the time that a further set needs before it runs trials at full speed */
  constructor(queue: TrialQueue<Slot>, startMs: number) {
    this.#queue = queue;
    this.#startMs = startMs;
  }

  get count(): number {
    return this.#queue.slotCount;
  }

  get expectedCount(): number {
    const wantedCount = this.#queue.spares === undefined ? 0 : this.#wantedCount;
    return Math.max(this.count, Math.min(this.maxCount, wantedCount));
  }

  get pauseCount(): number {
    return this.#queue.spares?.forPauses ?? 0;
  }

  open({ initial, spares, maxCount = initial.length }: SetPlan<Slot>): void {
    this.#queue.spares = spares;
    this.maxCount = maxCount;
    for (const slot of initial) this.#track(this.#queue.add(slot));
  }

  /** Gives `work` a limit whose concurrency follows the number of sets. */
  async withLimit<T>(
    concurrencyFor: (sets: number) => number,
    work: (limit: LimitFunction) => Promise<T>,
  ): Promise<T> {
    const limit = pLimit(concurrencyFor(this.count));
    this.#limits.set(limit, concurrencyFor);
    return work(limit).finally(() => this.#limits.delete(limit));
  }

  /** Call it regularly. */
  growIfDue(forecast: Forecast): void {
    const { spares, trialMs } = this.#queue;
    if (spares === undefined || this.count >= this.maxCount) return;
    if (trialMs === undefined) {
      // The load says nothing while a set is starting or has nothing to do.
      this.#samples = [];
      return;
    }
    const load = this.#recentLoad();
    if (load === undefined) return;
    const trials = forecast.left.reduce(
      (sum, one) => sum + one.trials + (this.pauseCount > 0 ? 0 : one.realPauses),
      0,
    );
    this.#wantedCount = wantedSets({ sets: this.count, trials, trialMs }, load, this.#startMs);
    if (this.#wantedCount > this.count) this.#track(this.#queue.grow(spares));
  }

  /** Servers that are still starting could not be stopped. */
  async untilOpened(): Promise<void> {
    await Promise.all(this.#openings);
  }

  /** @returns undefined until it has been measured for long enough */
  #recentLoad(): Load | undefined {
    const now = sampleLoad();
    this.#samples = [...this.#samples.filter(({ atMs }) => now.atMs - atMs <= windowMs.max), now];
    const [first = now] = this.#samples;
    return now.atMs - first.atMs >= windowMs.min ? loadBetween(first, now) : undefined;
  }

  /** A set that does not start fails the trials that are waiting. */
  #track(opening: Promise<void>): void {
    const followCount = (): void => {
      for (const [limit, concurrencyFor] of this.#limits)
        limit.concurrency = concurrencyFor(this.count);
    };
    followCount();
    this.#openings.push(
      opening.then(followCount, (error: unknown) => {
        this.#queue.fail(error);
      }),
    );
  }
}
