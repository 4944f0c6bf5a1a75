/** Decides when the workers of a run have finished all tasks, including retries and follow-up tasks. */
import { exactDuration } from '../../base/domain/duration.ts';
import { listOf } from '../../base/domain/amount.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import type { Instance } from '../instance/instance.ts';
import { idleMs, lockPollMs } from '../testbed/timing.ts';
import { readPending, type Backlog } from '../testbed/backlog.ts';
import type { WorkWatch } from './work-watch.ts';

interface Reading {
  readonly startedMs: number;
  readonly pending: readonly string[];
}

export class QueueDrain {
  readonly #watch: WorkWatch;
  readonly #backlog: Backlog;
  #reading: Reading = { startedMs: 0, pending: [] };
  #isReading = false;
  /** Since when the run has waited only for the queue. */
  #sinceMs: number | undefined;

  constructor(watch: WorkWatch, backlog: Backlog) {
    this.#watch = watch;
    this.#backlog = backlog;
  }

  /**
   * Call it while the workers are silent. Silence alone shows nothing, because a retry may be waiting.
   * @throws {Inconclusive} a task has been pending for `app.timeout`
   */
  isOver(workers: readonly Instance[], hasLostWorker: boolean): boolean {
    const activeMs = Math.max(...workers.map(({ valve }) => valve.trace.progressMs));
    const { startedMs, pending } = this.#reading;
    const isCurrent = startedMs > activeMs;
    if (isCurrent && pending.length === 0) {
      const tookMs = startedMs - (this.#sinceMs ?? startedMs);
      this.#backlog.longestDrainMs = Math.max(this.#backlog.longestDrainMs, tookMs);
      this.#sinceMs = undefined;
      return true;
    }
    this.#requireTime(pending);
    if (!isCurrent || this.#watch.clock.hasPassed(startedMs, lockPollMs))
      this.#read(workers, hasLostWorker);
    return false;
  }

  /** @throws {Inconclusive} */
  #requireTime(pending: readonly string[]): void {
    const { clock, testbed } = this.#watch;
    const { timeout } = testbed.file.app;
    const { outlasting, longestDrainMs } = this.#backlog;
    const isKnown = pending.every((mark) => outlasting.has(mark));
    const limitMs = isKnown ? Math.min(timeout, 2 * (longestDrainMs + idleMs)) : timeout;
    const isLate = clock.hasPassed((this.#sinceMs ??= performance.now()), limitMs);
    if (pending.length === 0 || !isLate) return;
    for (const mark of pending) outlasting.add(mark);
    throw notDrained(pending.map(testbed.redact), timeout);
  }

  #read([worker]: readonly Instance[], hasLostWorker: boolean): void {
    if (this.#isReading) return;
    this.#isReading = true;
    const startedMs = performance.now();
    readPending(this.#watch.testbed, this.#backlog, hasLostWorker).then(
      (pending) => {
        this.#reading = { startedMs, pending };
        this.#isReading = false;
        worker?.valve.emit('changed');
      },
      (error: unknown) => worker?.valve.emit('failed', error),
    );
  }
}

export function notDrained(pending: readonly string[], timeoutMs: number): Inconclusive {
  return new Inconclusive(
    'not-drained',
    `the work did not end: a task is still pending in ${listOf(pending)}`,
    `Shorten the delay of retries for the test, or raise app.timeout, such as "timeout: ${exactDuration(4 * timeoutMs)}".`,
  );
}
