/** The sets of servers on which the trials of one part run. Their number grows while the machine is idle. */
import pLimit, { type LimitFunction } from 'p-limit';
import { sampleLoad } from '../../base/platform/processes/load.ts';
import { SetGrowth } from './further-sets.ts';
import type { TrialsLeft } from './trial-forecast.ts';
import type { Spares, TrialQueue } from './trial-queue.ts';

export interface SetPlan<Slot> {
  /** Each runs trials as soon as it is ready. */
  readonly initial: readonly (Slot | Promise<Slot>)[];
  /** For the trials that mostly wait, and for growth. */
  readonly spares?: Spares<Slot>;
  /** Default: the initial sets. */
  readonly maxCount?: number;
}

export class ServerSets<Slot> {
  count = 0;
  maxCount = 0;
  readonly #queue: TrialQueue<Slot>;
  readonly #growth: SetGrowth;
  readonly #openings: Promise<void>[] = [];
  readonly #limits = new Map<LimitFunction, (sets: number) => number>();

  /** @param startMs the time that a further set needs before it runs trials at full speed */
  constructor(queue: TrialQueue<Slot>, startMs: number) {
    this.#queue = queue;
    this.#growth = new SetGrowth(startMs);
  }

  open({ initial, spares, maxCount = initial.length }: SetPlan<Slot>): void {
    this.#queue.spares = spares;
    this.maxCount = maxCount;
    for (const slot of initial) this.#count(this.#queue.add(slot));
  }

  /** Its concurrency follows the number of sets. */
  limit(concurrencyFor: (sets: number) => number): LimitFunction {
    const limit = pLimit(concurrencyFor(this.count));
    this.#limits.set(limit, concurrencyFor);
    return limit;
  }

  /** Call it regularly. */
  growIfDue(left: readonly Omit<TrialsLeft, 'fault'>[]): void {
    const { spares, trialMs } = this.#queue;
    if (spares === undefined || this.count >= this.maxCount) return;
    const trials = left.reduce(
      (sum, one) => sum + one.trials + (spares.forPauses > 0 ? 0 : one.realPauses),
      0,
    );
    const backlog = trialMs === undefined ? undefined : { sets: this.count, trials, trialMs };
    if (this.#growth.isDue(backlog, sampleLoad())) this.#count(this.#queue.grow(spares));
  }

  /** Servers that are still starting could not be stopped. */
  async untilOpened(): Promise<void> {
    await Promise.all(this.#openings);
  }

  /** A set that does not start fails the trials that are waiting. */
  #count(opening: Promise<void>): void {
    this.#openings.push(
      opening.catch((error: unknown) => {
        this.#queue.fail(error);
      }),
    );
    this.count += 1;
    for (const [limit, concurrencyFor] of this.#limits)
      limit.concurrency = concurrencyFor(this.count);
  }
}
