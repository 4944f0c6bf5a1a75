/** Decides when the workers of a run have finished all tasks, including retries and follow-up tasks. */
import { exactDuration } from '../../base/domain/duration.ts';
import { listOf } from '../../base/domain/amount.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import type { Instance } from '../instance/instance.ts';
import { idleMs, lockPollMs } from '../testbed/timing.ts';
import { readMarks, type Backlog, type Tasks } from '../testbed/backlog.ts';
import type { WorkWatch } from './work-watch.ts';
import { redactor } from '../../base/domain/redactor.ts';

interface Reading {
  readonly startedMs: number;
  readonly marks: ReadonlyMap<string, Tasks>;
}

export class QueueDrain {
  readonly #watch: WorkWatch;
  readonly #backlog: Backlog;
  #reading: Reading = { startedMs: 0, marks: new Map() };
  #isReading = false;
  /** Since when the run has waited only for the queue. */
  #sinceMs: number | undefined;

  constructor(watch: WorkWatch, backlog: Backlog) {
    this.#watch = watch;
    this.#backlog = backlog;
  }

  /** The user's servers are not erased, and a task of an earlier run would change this one. @throws {Inconclusive} */
  async requireEmpty(): Promise<void> {
    const { testbed } = this.#watch;
    const { atRest, counted } = this.#backlog;
    const shared = [...testbed.services].flatMap(([name, one]) => (one.sharedQueue ? name : []));
    if (shared.length === 0) return;
    const left = [...(await readMarks(testbed, this.#backlog))]
      .filter(
        ([mark, { channel }]) =>
          shared.includes(channel) && (!atRest.has(mark) || counted.has(mark)),
      )
      .map(([, { place }]) => redactor.message(place));
    if (left.length === 0) return;
    throw new Inconclusive(
      'not-drained',
      `the queue still has tasks of an earlier run or of another client, in ${listOf([...new Set(left)])}`,
      'Give the test a queue of its own, and add a step to "setup" that empties it.',
    );
  }

  /**
   * Call it while the workers are silent. Silence alone shows nothing, because a retry may be waiting.
   * @param hasLostWorker the task of a worker that has died may take an hour to return
   * @throws {Inconclusive} a task has been pending for `app.timeout`
   */
  isOver(workers: readonly Instance[], hasLostWorker: boolean): boolean {
    const activeMs = Math.max(...workers.map(({ valve }) => valve.trace.progressMs));
    const { startedMs, marks } = this.#reading;
    const { atRest, counted, whileTaken } = this.#backlog;
    const pending = [...marks.keys()].filter(
      (mark) => !atRest.has(mark) && !counted.has(mark) && !(hasLostWorker && whileTaken.has(mark)),
    );
    const isCurrent = startedMs > activeMs;
    if (isCurrent && pending.length === 0) {
      const tookMs = startedMs - (this.#sinceMs ?? startedMs);
      this.#backlog.longestDrainMs = Math.max(this.#backlog.longestDrainMs, tookMs);
      this.#sinceMs = undefined;
      return true;
    }
    this.#requireTime(pending, workers);
    if (!isCurrent || this.#watch.clock.hasPassed(startedMs, lockPollMs)) this.#read(workers);
    return false;
  }

  /** A state that has stopped changing is final, unless it shows that its task is still to run. @throws {Inconclusive} */
  #requireTime(pending: readonly string[], workers: readonly Instance[]): void {
    const { clock, testbed } = this.#watch;
    const { timeout } = testbed.file.app;
    const { outlasting, longestDrainMs, whileQueued, whileTaken, counted } = this.#backlog;
    const isKnown = pending.every((mark) => outlasting.has(mark));
    const limitMs = isKnown ? Math.min(timeout, 2 * (longestDrainMs + idleMs)) : timeout;
    const isLate = clock.hasPassed((this.#sinceMs ??= performance.now()), limitMs);
    if (pending.length === 0 || !isLate) return;
    const writeMs = Math.max(...workers.map(({ valve }) => valve.trace.writeMs));
    const isFinal = (mark: string): boolean =>
      !whileQueued.has(mark) &&
      !whileTaken.has(mark) &&
      this.#reading.marks.get(mark)?.isWaiting === false;
    const hasEnded = pending.every(isFinal) && clock.hasPassed(writeMs, timeout / 2);
    for (const mark of pending) (hasEnded ? counted : outlasting).add(mark);
    if (!hasEnded) throw notDrained(pending.map(testbed.redact), timeout);
    this.#sinceMs = undefined;
    clock.poll();
  }

  #read([worker]: readonly Instance[]): void {
    if (this.#isReading) return;
    this.#isReading = true;
    const startedMs = performance.now();
    readMarks(this.#watch.testbed, this.#backlog).then(
      (marks) => {
        this.#reading = { startedMs, marks };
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
