/** An experiment that shows the queue of a worker: it runs without a task, then gets one, and finishes it. */
import { formatDuration } from '../../base/domain/duration.ts';
import type { InstanceName } from '../../chaos/model/app-report.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import type { Executor } from '../engine/executor.ts';
import type { Enqueueing } from '../file/enqueue.ts';
import type { Instance } from '../instance/instance.ts';
import {
  firstDrainMs,
  firstWorklessMs,
  idleMs,
  lateTimerMs,
  lockPollMs,
} from '../testbed/timing.ts';
import type { Exchange } from '../traffic/trace.ts';
import { marksOf, readQueueState, type QueueState } from '../testbed/backlog.ts';
import { notDrained } from '../unit/drain.ts';
import { Enqueuer } from '../unit/enqueuer.ts';
import { Polls } from '../unit/polls.ts';
import { Take, type QueueStudy } from './queue-take.ts';
import { startWatched } from './warm-up.ts';

/** The service has worked without a task. It has a timer, or an earlier step enqueues a task too. */
export class NotIdle extends Inconclusive {
  constructor() {
    const hint = 'Enqueue tasks only in app.enqueue. If a timer starts the work, remove that key.';
    super('no-work', 'the service did its work before a task was enqueued', hint);
  }
}

export interface StudyPlan {
  readonly enqueueing: Enqueueing;
  /** The signatures with which an earlier run acquired its lock. */
  readonly acquires: readonly string[];
  /** The longest wait for the worker to poll. */
  readonly pollsWithinMs: number;
}

/** @throws {Inconclusive} */
export async function studyQueue(
  executor: Executor,
  name: InstanceName,
  plan: StudyPlan,
): Promise<QueueStudy> {
  const { testbed } = executor;
  executor.completion.watch.needsMoreRounds = () => true;
  const prepared = await readQueueState(testbed);
  const instance = await startWatched(executor, name, { untriggered: true });
  const { valve } = instance;
  const polls = new Polls(testbed);
  let isClosed = false;
  polls.control(
    instance,
    ({ request }) => request.effect !== 'control',
    () => isClosed,
  );
  await untilIdle(executor, instance, plan);
  isClosed = true;
  if (!(await polls.recall([instance])) && testbed.live) throw endlessPoll();
  const idle = [...valve.trace.exchanges];
  const atIdle = await readQueueState(testbed);
  const enqueuer = new Enqueuer(testbed, plan.enqueueing, name);
  await enqueuer.startEarly();
  await enqueuer.run();
  const take = new Take(idle, { prepared, idle: atIdle, queued: await readQueueState(testbed) });
  const openedMs = performance.now();
  const begun = untilWork(executor, instance, take, plan);
  isClosed = false;
  valve.deferrals.review();
  const taken = await begun;
  const done = await untilDrained(executor, instance, take, taken);
  return { instance, take, taken, done, openedMs, holdsEnqueue: enqueuer.wasHeld };
}

function endlessPoll(): Inconclusive {
  return new Inconclusive(
    'no-work',
    `a blocking read of the worker did not end within ${formatDuration(lateTimerMs)}, so it cannot be kept from taking a task`,
    'Give that read a timeout of a few seconds. Or let the account of the context run CLIENT LIST and CLIENT UNBLOCK, with no NAT before the server.',
  );
}

/** Waits until the worker has begun to poll, and sends nothing new. @throws {NotIdle} */
async function untilIdle(
  executor: Executor,
  { valve: { trace }, program }: Instance,
  { acquires, pollsWithinMs }: StudyPlan,
): Promise<void> {
  const hasWorked = (): boolean =>
    trace.exchanges.some((one) => one.lockEffect === 'acquire' && acquires.includes(one.signature));
  const isPoll = ({ request, repetition }: Exchange): boolean =>
    request.setup !== true && (request.blocking === true || repetition > 2);
  const isSilent = (): boolean =>
    performance.now() - (trace.exchanges.findLast((one) => one.repetition === 1)?.arrivedMs ?? 0) >
    (idleMs + firstDrainMs) / 2;
  const isIdle = (): boolean => trace.exchanges.some(isPoll) && isSilent();
  await executor.waitFor(
    () => isIdle() || hasWorked() || program.closed,
    pollsWithinMs,
    lockPollMs,
  );
  if (hasWorked()) throw new NotIdle();
}

/** @returns what the servers hold before the first request of the work @throws {Inconclusive} */
async function untilWork(
  executor: Executor,
  instance: Instance,
  take: Take,
  { pollsWithinMs }: StudyPlan,
): Promise<QueueState> {
  const { valve, program } = instance;
  let taken: Promise<QueueState> | undefined;
  valve.on('admitted', (exchange) => {
    if (taken === undefined && !take.add(exchange)) taken = readQueueState(executor.testbed);
    // Another thread of the task must not change the data during that read.
    if (taken !== undefined) valve.delay(exchange, Promise.allSettled([taken]));
  });
  await executor.waitFor(() => taken !== undefined || program.closed, pollsWithinMs);
  if (taken !== undefined) return taken;
  throw new Inconclusive(
    'no-work',
    `the worker did no work after a task was enqueued (${instance.summary})`,
    'Check that app.enqueue uses the queue of the worker, and that "prepare" creates the data of the task.',
  );
}

/** What a silent worker leaves in the queue for long is part of its state at rest. @throws {Inconclusive} */
async function untilDrained(
  executor: Executor,
  { name, valve: { trace }, program }: Instance,
  take: Take,
  taken: QueueState,
): Promise<QueueState> {
  const { testbed, completion } = executor;
  const layout = take.layoutAfter(taken);
  const atIdle = marksOf(take.states.idle, layout);
  const whileTaken = marksOf(taken, layout);
  const isNew = (mark: string): boolean => !atIdle.has(mark) && !whileTaken.has(mark);
  const queued = [...marksOf(take.states.queued, layout).keys()].filter(isNew);
  const queuedRows = [...marksOf({ ...take.states.queued, collections: [] }, layout).keys()].filter(
    isNew,
  );
  const holdsLock = (): boolean =>
    completion.watch
      .grantsOf(name)
      .some(({ toMs, acquiredBy }) => toMs === undefined && acquiredBy && !take.isIdle(acquiredBy));
  let [state, waiting] = [taken, [] as string[]];
  const isDrained = async (): Promise<boolean> => {
    const lastMs = trace.exchanges.findLast((one) => !take.isIdle(one))?.arrivedMs ?? 0;
    const silenceMs = performance.now() - lastMs;
    if (silenceMs < idleMs && !program.closed) return false;
    state = await readQueueState(testbed);
    const found = marksOf(state, layout);
    const marks = [...found.keys()].filter((mark) => !atIdle.has(mark));
    const ofKeys = marksOf({ ...state, tables: [] }, layout);
    // One of a task's rows may return to its first state, as that of a named queue does.
    const hasAllRows = queuedRows.every((mark) => marks.includes(mark));
    waiting = marks.filter((mark) => queued.includes(mark) && (hasAllRows || ofKeys.has(mark)));
    // A row in a new state may be the finished task.
    const isBusy =
      holdsLock() ||
      marks.some((mark) => found.get(mark)?.isWaiting === true || whileTaken.has(mark));
    return program.closed || (waiting.length === 0 && (!isBusy || silenceMs > firstWorklessMs));
  };
  if (await executor.waitFor(isDrained, undefined, 2 * lockPollMs)) return state;
  throw notDrained(waiting.length > 0 ? waiting : [take.sourceName], testbed.file.app.timeout);
}
