/** Runs the program once on a testbed, as a baseline or a trial: setup, instances, waiting and cleanup. */
import { triggerOf } from '../file/actions.ts';
import { Callers } from './callers.ts';
import { InternalError, TargetError } from '../../base/domain/errors.ts';
import { watchWrites } from './write-watch.ts';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  lockChannel,
  type InstanceName,
  type InstanceReport,
} from '../../chaos/model/app-report.ts';
import { Wakeups } from './wakeups.ts';
import { untilTrue, untilEvent } from '../../base/platform/until-true.ts';
import { runPath, type Testbed } from '../testbed/testbed.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import { resetServers, restartExpiryLogs, withStepsOf } from './reset.ts';
import { readDataState, type DataState } from './data-state.ts';
import { Completion } from './completion.ts';
import { drainTicks } from './tick-drain.ts';
import { awaitLeaseEnd } from './lease-end.ts';
import type { ProgramKnowledge } from '../unit/work-watch.ts';
import type { Breakpoint, Suspension, Trap } from '../record/action.ts';
import { InstanceValve } from '../instance/valve.ts';
import { startProcess, type AppProcess } from '../instance/app-process.ts';
import { Instance, type RequestObserver } from '../instance/instance.ts';
import { profileFor, type TimingProfile } from '../instance/profile.ts';
import type { Exchange } from '../traffic/trace.ts';
import type { LockScope } from '../lock/grant.ts';
import { withDeclaredLease } from '../lock/declared-lease.ts';
import { LockTracker } from '../lock/tracker.ts';
import type { Backlog } from '../testbed/backlog.ts';
import { pollStepMs } from '../testbed/timing.ts';
import type { RunData } from './serial-runs.ts';
import type { SideOf } from '../../chaos/server-faults/fault.ts';
import { RequestTrap } from '../instance/request-trap.ts';
import { crashedAtStart, timedOut } from './instance-problems.ts';

/** What earlier runs found out about the program. */
export interface ProgramModel extends ProgramKnowledge {
  readonly scope: LockScope;
}

export interface InstanceOptions {
  /** @returns a delay for a request that is about to be forwarded */
  readonly delayMs?: ((exchange: Exchange, instance: Instance) => number) | undefined;
  readonly breakpoint?: Breakpoint | undefined;
  readonly trap?: Trap | undefined;
  /** It is not triggered, and its work is suspended. */
  readonly standby?: boolean | undefined;
  readonly untriggered?: boolean;
}

/** The processes that outlive a run. */
export interface ProcessPool {
  /** Resets the servers for the processes that it has. @throws {Inconclusive} */
  reset(testbed: Testbed, names: readonly InstanceName[]): Promise<void>;
  has(name: InstanceName): boolean;
  take(name: InstanceName): AppProcess | undefined;
  /** @returns whether it keeps the process of an instance that has finished */
  offer(instance: Instance, executor: Executor): Promise<boolean>;
}

export class Executor {
  readonly testbed: Testbed;
  readonly tracker: LockTracker;
  readonly completion: Completion;
  readonly callers: Callers;
  readonly instances: Instance[] = [];
  /** Before the servers were reset. */
  readonly fromEpochMs = Date.now();
  readonly wakeups: Wakeups;
  observer: RequestObserver | undefined;
  /** The number of requests that wait for the observer. */
  #observed = 0;
  readonly #profile: TimingProfile | undefined;
  readonly #folder: string;
  readonly #scope: LockScope;
  readonly #pool: ProcessPool | undefined;
  readonly #standbySuspends: Suspension;
  readonly #failure = new AbortController();
  readonly #stopped: Promise<InstanceReport>[] = [];
  /** Those that have started up or served `before`, and whose run has not begun. */
  readonly #waiting = new Map<InstanceName, Instance>();
  #dataBeforeAfter: DataState | undefined;
  #sideOf: SideOf | undefined;

  /** @param folder for the output of the instances, relative to the run folder */
  constructor(shared: Testbed, model: ProgramModel, folder: string, pool?: ProcessPool) {
    const testbed = withStepsOf(shared, model);
    const { scope, profile } = model;
    this.callers = new Callers(testbed);
    this.wakeups = new Wakeups(testbed.signal);
    this.testbed = testbed;
    this.#folder = runPath(testbed, folder);
    this.#scope = scope;
    this.#pool = pool;
    this.#profile = profile;
    this.tracker = new LockTracker(withDeclaredLease(testbed, scope), scope, testbed.live);
    this.completion = new Completion(testbed, this.tracker, this.wakeups, model);
    const readsCatalog = [profile, profile?.b].some((one) => one?.changesSchema);
    const { hasCaller, hasOpener } = this.completion.traits;
    // A worker that is triggered through a queue could take the task of the other instance.
    const startsWork = hasCaller ? profile?.consumesQueue : readsCatalog && !hasOpener;
    this.#standbySuspends = startsWork === true ? 'requests' : 'work';
  }

  get exchanges(): readonly Exchange[] {
    return this.instances.flatMap(({ valve }) => valve.trace.exchanges);
  }

  get leftOut(): readonly string[] {
    return [this.#profile, this.#profile?.b].flatMap((one) => one?.leftOut ?? []);
  }

  get backlogs(): readonly Backlog[] {
    return [this.#profile, this.#profile?.b].flatMap((one) => one?.backlog ?? []);
  }

  readonly isLock = (record: string): boolean =>
    this.#scope.guessed !== true && this.#scope.includes(record);

  /** Sets up, and cleans up after `work`. @throws {Inconclusive} */
  async run<T>(names: readonly InstanceName[], work: (executor: this) => Promise<T>): Promise<T> {
    try {
      await this.setUp(names);
      return await work(this);
    } finally {
      await this.close();
    }
  }

  /** @param names the processes that the run will use, in the order in which they begin @throws {Inconclusive} */
  async setUp(names: readonly InstanceName[] = ['A', 'B']): Promise<void> {
    await (this.#pool?.reset(this.testbed, names) ?? resetServers(this.testbed));
    await restartExpiryLogs(this.testbed);
    await this.testbed.store.tables?.discover();
    await this.completion.unit.prepare?.(names);
    await this.#catchTicks(names);
    const [name, other] = names;
    if (name === undefined || !this.callers.needLogin) return;
    const first = await this.#launchEarly(name);
    await first.companions.start();
    if (other !== undefined && this.callers.areLocal) await this.#launchEarly(other);
    await this.callers.logIn((one) => this.#waiting.get(one) ?? first);
    for (const { valve } of this.#waiting.values()) valve.suspend(this.#standbySuspends);
  }

  /** A timer does not wait for its turn, so the tick of a running or scheduled process is held from the beginning. */
  async #catchTicks(names: readonly InstanceName[]): Promise<void> {
    const { isScheduled, canStandBy } = this.completion.traits;
    for (const name of canStandBy ? [] : names) {
      if (!isScheduled && this.#pool?.has(name) !== true) continue;
      const [earlier] = this.#waiting.values();
      if (earlier && this.#profile?.writesAtStartup === true) await this.untilReady(earlier);
      await this.#launchWaiting(name, this.#standbySuspends);
    }
  }

  /** Starts the processes of a service side by side. Each waits for `start`. @throws {Inconclusive} */
  async launchAll(names: readonly InstanceName[]): Promise<void> {
    for (const name of names) if (!this.#waiting.has(name)) await this.#launchWaiting(name);
    for (const instance of this.#waiting.values()) await this.untilReady(instance);
  }

  /** Lets a process load its code. Its requests wait for `start`, so that must follow soon. */
  async preload(name: InstanceName): Promise<void> {
    if (!this.#waiting.has(name)) await this.#launchWaiting(name, 'requests');
  }

  /** Sends `after`. What it, or the instance of an invariant, changes is not part of the data of the run. @throws {Inconclusive} */
  async sendAfter(): Promise<void> {
    const { app, invariants } = this.testbed.file;
    if (app.after === undefined && !invariants.some(({ http }) => http?.request)) return;
    this.#dataBeforeAfter = await this.readData(app.after !== undefined);
    await this.callers.sendAfter(this.instances);
  }

  /**
   * What the instances have left in the servers so far.
   * @returns undefined if it cannot be read and is not required
   * @throws {Inconclusive}
   */
  async readData(isRequired: boolean): Promise<DataState | undefined> {
    try {
      return this.#dataBeforeAfter ?? (await readDataState(this));
    } catch (error) {
      if (isRequired || !(error instanceof Inconclusive || error instanceof TargetError))
        throw error;
      return undefined;
    }
  }

  /** The data, with the times at which the run began and ended. */
  async readResult(isRequired: boolean): Promise<RunData> {
    const state = await this.readData(isRequired);
    return { state, fromEpochMs: this.fromEpochMs, toEpochMs: Date.now() };
  }

  /** With `replicas: 1`, a second instance is a further trigger to the process of the first. */
  async start(name: InstanceName, options: InstanceOptions = {}): Promise<Instance> {
    const { breakpoint, trap, standby, untriggered, delayMs } = options;
    const isFirst = this.instances.length === this.#stopped.length;
    if (this.testbed.file.app.replicas === 1 && !isFirst) return this.triggerAgain(name);
    await this.#logInForRerun(name);
    const waiting = this.#waiting.get(name);
    const valve = waiting?.valve ?? this.#openValve(name);
    if (valve.hasSuspendedRequests) valve.activeMs = valve.trace.progressMs = performance.now();
    valve.breakpoint = breakpoint;
    valve.trap = trap && new RequestTrap(trap);
    valve.suspend(standby ? this.#standbySuspends : undefined);
    const instance = waiting ?? (await this.#launch(name, valve));
    valve.on('admitted', (exchange) => {
      const ms = delayMs?.(exchange, instance) ?? 0;
      if (ms > 0) valve.delay(exchange, sleep(ms));
    });
    this.#waiting.delete(name);
    if (!standby && !untriggered) instance.allowTrigger();
    this.instances.push(instance);
    return instance;
  }

  /** Puts A on the isolated side of a partition, and B with the rest, also if they start later. */
  divide(sideOf: SideOf | undefined): void {
    this.#sideOf = sideOf;
    for (const { process } of [...this.instances, ...this.#waiting.values()])
      process.divide(sideOf);
  }

  /** Sends the trigger or the task of `name` to the process of the other instance. */
  async triggerAgain(name: InstanceName): Promise<Instance> {
    const host = this.instances.at(-1);
    if (host === undefined) throw new InternalError('there is no process', { code: 'bug' });
    host.triggerAs(name, triggerOf(this.testbed.file.app, name));
    await this.completion.unit.deliverTo?.(host, name);
    return host;
  }

  /** @throws {Inconclusive} */
  async untilReady(instance: Instance): Promise<void> {
    await this.until(() => instance.isReady || instance.program.ended !== undefined);
    if (instance.program.ended !== undefined) throw crashedAtStart(instance);
    if (!instance.isReady) throw this.timeoutOf(instance);
  }

  /** A new process knows nothing of a login that was kept in memory. */
  async #logInForRerun(name: InstanceName): Promise<void> {
    if (this.testbed.logins?.isLocal === true && this.instances.some((one) => one.name === name))
      await this.callers.logInAgain(name, await this.#launchEarly(name));
  }

  async #launchEarly(name: InstanceName): Promise<Instance> {
    const instance = await this.#launchWaiting(name);
    await this.untilReady(instance);
    return instance;
  }

  async #launchWaiting(name: InstanceName, suspends?: Suspension): Promise<Instance> {
    const valve = this.#openValve(name);
    valve.suspend(suspends);
    const instance = await this.#launch(name, valve);
    this.#waiting.set(name, instance);
    return instance;
  }

  async #launch(name: InstanceName, valve: InstanceValve): Promise<Instance> {
    const kept = this.#pool?.take(name);
    const process = kept ?? (await startProcess(this.testbed, name, valve, this.#profile));
    process.divide(this.#sideOf);
    const instance = new Instance(name, valve, { process, isReused: kept !== undefined }, (actor) =>
      this.callers.of(actor),
    );
    this.tracker.sessions.push(...process.sessions);
    this.completion.unit.attach?.(instance);
    valve.on('admitted', (exchange) => {
      this.#observe(exchange, instance);
    });
    process.valves.attach(valve);
    return instance;
  }

  #openValve(name: InstanceName): InstanceValve {
    const { store, leaseChannel: channel = lockChannel } = this.testbed;
    const usual = this.#profile && profileFor(this.#profile, name);
    const valve = new InstanceValve(name, this.tracker, { channel, tables: store.tables, usual });
    if (usual?.background !== undefined) valve.trace.background = usual.background;
    const { traces } = this.completion.watch;
    traces.push(valve.trace);
    // The first run is not judged.
    if (this.#profile !== undefined && this.testbed.file.invariants.length > 0)
      watchWrites(valve, this.testbed.services, this.#profile, traces);
    return valve
      .on('changed', () => {
        this.wakeups.up();
      })
      .on('failed', (error) => {
        this.#failure.abort(error);
        this.wakeups.up();
      });
  }

  #observe(exchange: Exchange, instance: Instance): void {
    const observing = this.observer?.(exchange, instance);
    if (observing === undefined) return;
    this.#observed += 1;
    const observed = observing
      .catch((error: unknown) => {
        this.#failure.abort(error);
      })
      .finally(() => {
        // The wait was not silence of the program.
        for (const { valve } of this.instances)
          valve.activeMs = valve.trace.progressMs = valve.trace.writeMs = performance.now();
        this.#observed -= 1;
        this.wakeups.up();
      });
    instance.valve.delay(exchange, observed);
  }

  /** Waits as `Wakeups.until` does. @returns whether it became true in time @throws what a valve reported */
  until(
    condition: () => boolean | Promise<boolean>,
    timeoutMs = this.completion.timeoutMs,
  ): Promise<boolean> {
    return this.wakeups.until(this.#unlessFailed(condition), timeoutMs);
  }

  /** Like `until`, but it polls, so the condition may depend on anything. */
  waitFor(
    condition: () => boolean | Promise<boolean>,
    timeoutMs = this.completion.timeoutMs,
    everyMs = pollStepMs,
  ): Promise<boolean> {
    return untilTrue(this.#unlessFailed(condition), timeoutMs, this.testbed.signal, everyMs);
  }

  /** Like `until`, but it does not wait for a tick. Only an event may make the condition true. */
  waitForEvent(condition: () => boolean, timeoutMs: number): Promise<boolean> {
    return untilEvent(this.#unlessFailed(condition), timeoutMs, this.wakeups);
  }

  #unlessFailed<T>(condition: () => T): () => T | false {
    return () => {
      this.#failure.signal.throwIfAborted();
      return this.#observed === 0 && condition();
    };
  }

  /** Waits until every instance has finished. @throws {Inconclusive} */
  async finish(instances = this.instances): Promise<void> {
    let running: Instance | undefined;
    await this.until(() => {
      running = instances.find((instance) => !this.completion.isFinished(instance));
      return running === undefined && this.completion.isOver(instances);
    });
    if (running !== undefined) throw this.timeoutOf(running);
    await drainTicks(this);
  }

  timeoutOf(instance: Instance): Inconclusive {
    return timedOut(instance, this.testbed.file.app.timeout, this.completion.traits.endsWithExit);
  }

  /** Waits until a read shows that `owner` no longer holds these records. @throws {Inconclusive} */
  waitForExpiry(owner: InstanceName, records: readonly string[]): Promise<void> {
    return awaitLeaseEnd(this, owner, records);
  }

  /** Kills the instances. Idempotent. @param haveFinished the pool may keep them instead */
  stop(haveFinished = false): Promise<readonly InstanceReport[]> {
    for (const instance of this.instances.slice(this.#stopped.length)) {
      const isRerun = this.instances.find(({ name }) => name === instance.name) !== instance;
      const stop = (keep: boolean): Promise<InstanceReport> =>
        instance.stop(this.#folder, `${instance.name}${isRerun ? '-again' : ''}`, keep);
      const offer = haveFinished ? this.#pool?.offer(instance, this) : undefined;
      this.#stopped.push(offer?.catch(() => false).then(stop) ?? stop(false));
    }
    return Promise.all(this.#stopped);
  }

  /** Kills the instances, and removes the locks that they left on a live server. */
  async close(scope = this.#scope): Promise<void> {
    this.instances.push(...this.#waiting.values());
    this.#waiting.clear();
    await Promise.all([this.stop(), this.completion.unit.close?.()]);
    if (this.testbed.live) await this.#removeLocks(scope);
    // A run in which an attempt was refused is no evidence, so its result must not be saved.
    this.testbed.addresses.signal.throwIfAborted();
  }

  async #removeLocks(scope: LockScope): Promise<void> {
    for (const { name } of this.instances) {
      await this.tracker.endLeases(name, (_, record) => scope.includes(record));
    }
    if (this.testbed.signal.aborted || this.#failure.signal.aborted) return;
    for (const { name } of this.instances) {
      const records = this.tracker.recordsOf(name).filter((record) => scope.includes(record));
      await this.waitForExpiry(name, records);
    }
  }
}
