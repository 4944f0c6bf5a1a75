/**
 * A task: the user's command enqueues it, and a worker takes it. Meanwhile the polls of the other
 * worker wait in its proxy. After that, both work as the queue decides, until nothing is pending.
 */
import type { InstanceName } from '../../chaos/model/app-report.ts';
import { getOrInsert } from '../../base/domain/get-or-insert.ts';
import { untilTrue } from '../../base/platform/until-true.ts';
import type { TaskCycle } from '../instance/cycle.ts';
import type { Instance } from '../instance/instance.ts';
import { drainMs, idleMs, pollStepMs } from '../testbed/timing.ts';
import type { SentRequest } from '../traffic/trace.ts';
import { QueueDrain } from './drain.ts';
import { Enqueuer } from './enqueuer.ts';
import { Polls } from './polls.ts';
import { answeredWork } from './request.ts';
import { asksForTask, taskBounds } from './task-roles.ts';
import { noTraits, type UnitKind, type UnitOfWork } from './unit.ts';
import type { WorkWatch } from './work-watch.ts';

export const taskKind: UnitKind = {
  traits(profile) {
    const cycle = profile?.cycle?.kind === 'task' ? profile.cycle : undefined;
    return {
      ...noTraits,
      kind: 'task',
      isUnprompted: true,
      canStandBy: true,
      isQueued: true,
      lockIsClaim: cycle?.isClaimed === true,
      hasOpener: true,
      triesAgain: cycle?.isClaimed === true,
      isBounded: cycle?.isClaimed !== true,
      showsEnd: cycle?.blocksWhenDone === true,
    };
  },
  enqueueing: (profile) => (profile?.cycle?.kind === 'task' ? profile.cycle.enqueueing : undefined),
  open: (watch) => new Task(watch),
};

interface Worker {
  readonly cycle: TaskCycle;
  /**
   * - `closed`: its polls wait, before its task and after the run
   * - `enqueueing`: the command of its task is running
   * - `taking`: it may poll, and has not begun the task
   */
  stage: 'closed' | 'enqueueing' | 'taking' | 'open';
  /** It has sent a blocking read since its latest work. */
  isWaiting: boolean;
}

class Task implements UnitOfWork {
  readonly delayMs: number;
  readonly #watch: WorkWatch;
  readonly #polls: Polls;
  readonly #workers = new Map<Instance, Worker>();
  readonly #enqueuers = new Map<InstanceName, Enqueuer | undefined>();
  readonly #closed = new AbortController();
  #drain: QueueDrain | undefined;
  /** The check before the first delivery. */
  #emptyQueue: Promise<void> | undefined;
  /** The one worker that may poll during a delivery. */
  #receiver: Instance | undefined;
  /** Resolves when the deliveries so far have ended. */
  #deliveries: Promise<unknown> = Promise.resolve();

  constructor(watch: WorkWatch) {
    this.#watch = watch;
    this.#polls = new Polls(watch.testbed);
    this.delayMs = watch.testbed.file.app.timeout;
  }

  prepare(names: readonly InstanceName[]): void {
    const early = names.filter((name) => this.#cycleOf(name)?.holdsEnqueue);
    this.#deliveries = Promise.all(early.map(async (name) => this.#enqueuer(name)?.startEarly()));
  }

  attach(instance: Instance): void {
    const { valve, name } = instance;
    const cycle = this.#cycleOf(name);
    const backlog = this.#watch.profileOf(name)?.backlog;
    if (cycle === undefined || backlog === undefined) return;
    const worker: Worker = { cycle, stage: 'closed', isWaiting: false };
    this.#workers.set(instance, worker);
    this.#drain ??= new QueueDrain(this.#watch, backlog);
    valve.trace.bound(taskBounds(cycle, () => this.#watch.hasLeftSection(instance)));
    this.#polls.control(
      instance,
      (sent) => asksForTask(cycle, sent),
      (poll) => this.#mustWait(instance, worker, poll),
    );
    valve.on('arrived', ({ signature, ordinal }) => {
      // Whatever a worker sends before it has asked for a task is its own, also if no earlier run has shown it.
      if (valve.trace.startingUp && !cycle.work.has(signature)) cycle.background.add(signature);
      if (ordinal > 0) worker.isWaiting = false;
    });
    valve.on('replied', (exchange) => {
      const { request, reply } = exchange;
      if (request.blocking !== true || reply?.isEmpty === true || !asksForTask(cycle, exchange))
        return;
      worker.isWaiting = false;
      valve.trace.progressMs = performance.now();
    });
    if (instance.isReused) void this.#awaitPoll(instance);
    void instance.allowed.then(() => instance.mayBegin && this.deliverTo(instance, name));
  }

  /** Resolves when the process has begun the task of `actor`, or has had the time for that. */
  deliverTo(instance: Instance, actor: InstanceName): Promise<unknown> {
    return (this.#deliveries = this.#deliveries
      .then(() => this.#deliver(instance, actor))
      .catch(
        (error: unknown) => this.#closed.signal.aborted || instance.valve.emit('failed', error),
      )
      .finally(() => {
        this.#receiver = undefined;
        this.#review();
      }));
  }

  hasEnded(instance: Instance): boolean {
    const watch = this.#watch;
    if (this.#workers.get(instance)?.stage !== 'open') return false;
    if (this.awaitsNext(instance)) return watch.isQuiet(instance, drainMs);
    if (watch.isInSection(instance.name)) return false;
    const isAtEnd =
      watch.hasLeftSection(instance) ||
      watch.testbed.knownEnds.endsAfter(answeredWork(instance)) === true;
    return watch.isQuiet(instance, isAtEnd ? watch.tailMs(instance) : this.idleMs(instance));
  }

  awaitsNext(instance: Instance): boolean {
    const worker = this.#workers.get(instance);
    return worker?.cycle.blocksWhenDone === true && worker.isWaiting;
  }

  idleMs(instance: Instance): number {
    const { stage = 'closed' } = this.#workers.get(instance) ?? {};
    const workMs = this.#watch.profileOf(instance.name)?.workMs ?? 0;
    return stage === 'closed' || stage === 'taking' ? Infinity : idleMs + 2 * workMs;
  }

  isDrained(instances: readonly Instance[]): boolean {
    const running = instances.filter(({ program }) => !program.closed);
    const isSilent = (one: Instance): boolean =>
      this.awaitsNext(one) || this.#watch.isQuiet(one, this.#workers.get(one)?.cycle.quietMs ?? 0);
    if (running.length === 0) return true;
    const hasLostWorker = running.length < instances.length;
    return running.every(isSilent) && this.#drain?.isOver(running, hasLostWorker) === true;
  }

  async rest(instance: Instance): Promise<void> {
    const worker = this.#workers.get(instance);
    if (worker !== undefined) worker.stage = 'closed';
    await this.#polls.recall([instance]);
  }

  async close(): Promise<void> {
    this.#closed.abort();
    await Promise.all([...this.#enqueuers.values()].map(async (one) => one?.stop()));
    await this.#deliveries;
  }

  async #deliver(instance: Instance, actor: InstanceName): Promise<void> {
    const { valve, program } = instance;
    const worker = this.#workers.get(instance);
    await this.#until(() => instance.isReady || program.closed, Infinity);
    if (worker === undefined || program.closed) return;
    await (this.#emptyQueue ??= this.#drain?.requireEmpty());
    this.#receiver = instance;
    await this.#polls.recall([...this.#workers.keys()].filter((one) => one !== instance));
    worker.stage = 'enqueueing';
    valve.trace.progressMs = performance.now();
    await this.#enqueuer(actor)?.run();
    this.#enqueuers.delete(actor);
    const [sentBefore, wasQueued] = [valve.trace.exchanges.length, valve.isQueuedBehindHold];
    worker.stage = 'taking';
    worker.isWaiting = false;
    this.#review();
    const hasBegun = (): boolean =>
      valve.isQueuedBehindHold !== wasQueued ||
      valve.trace.exchanges.slice(sentBefore).some(({ ordinal }) => ordinal > 0);
    const patienceMs = (actor === instance.name ? idleMs : 3 * drainMs) + 2 * worker.cycle.takeMs;
    await this.#until(() => hasBegun() || program.closed, patienceMs);
    worker.stage = 'open';
    valve.trace.progressMs = performance.now();
  }

  #mustWait(instance: Instance, worker: Worker, { request }: SentRequest): boolean {
    const { valve } = instance;
    const waitsAgain = request.blocking === true && !worker.isWaiting;
    const isNews = waitsAgain || !instance.isReady;
    worker.isWaiting ||= waitsAgain;
    instance.isReady = true;
    if (isNews) valve.emit('changed');
    if (worker.stage === 'closed' || worker.stage === 'enqueueing') return true;
    // A paused worker would take the task that the queue gives to the other one.
    return (this.#receiver ?? instance) !== instance || (valve.isHolding && valve.isSuspending);
  }

  /** A kept process that polls rarely relies on a notification. */
  async #awaitPoll(instance: Instance): Promise<void> {
    await untilTrue(() => instance.isReady || this.#closed.signal.aborted, idleMs);
    instance.isReady = true;
    instance.valve.emit('changed');
  }

  #until(condition: () => boolean, withinMs: number): Promise<boolean> {
    return untilTrue(condition, withinMs, this.#closed.signal, pollStepMs);
  }

  #review(): void {
    for (const { valve } of this.#workers.keys()) valve.emit('changed');
  }

  #cycleOf(name: InstanceName): TaskCycle | undefined {
    const cycle = this.#watch.profileOf(name)?.cycle;
    return cycle?.kind === 'task' ? cycle : undefined;
  }

  #enqueuer(name: InstanceName): Enqueuer | undefined {
    const { enqueueing } = this.#cycleOf(name) ?? {};
    const { testbed } = this.#watch;
    const open = (): Enqueuer | undefined => enqueueing && new Enqueuer(testbed, enqueueing, name);
    return getOrInsert(this.#enqueuers, name, open);
  }
}
