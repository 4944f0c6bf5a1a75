/** One run of the program, as a baseline or a trial: setup, instances, waiting and cleanup. */
import { TargetError } from '../../domain/errors.ts';
import { watchWrite } from './write-watch.ts';
import type { InstanceName, InstanceReport } from '../../domain/run/app-report.ts';
import { exactDuration, formatDuration } from '../../domain/duration.ts';
import { Wakeable } from '../../domain/waiting.ts';
import { untilEvent, untilTrue } from '../../platform/until-true.ts';
import type { TestContext } from '../environment/context.ts';
import { Inconclusive } from '../servers/inconclusive.ts';
import { resetServers } from './reset.ts';
import { readDataState, type DataState } from './data-state.ts';
import { Completion, type ChooseLock } from './completion.ts';
import type { Breakpoint, Suspension } from '../record/action.ts';
import { InstanceGate, type GateRules } from '../instance/gate.ts';
import { startProcess, type AppProcess } from '../instance/app-process.ts';
import { Instance } from '../instance/instance.ts';
import { profileFor, type TimingProfile } from '../instance/profile.ts';
import type { Exchange } from '../traffic/trace.ts';
import type { LockScope } from '../lock/grant.ts';
import { LockTracker } from '../lock/tracker.ts';
import { lateTimerMs, lockPollMs, silencePollMs } from '../environment/timing.ts';

/** What earlier executions found out about the program. */
export interface ProgramModel {
  readonly scope: LockScope;
  readonly profile: TimingProfile | undefined;
  /** Set until the lock is identified. */
  readonly choose?: ChooseLock;
}

export interface InstanceOptions extends Pick<GateRules, 'delayMs'> {
  readonly breakpoint?: Breakpoint | undefined;
  /** It is not triggered, and its work is suspended. */
  readonly standby?: boolean | undefined;
  readonly untriggered?: boolean;
}

/** The processes that outlive a run. */
export interface ProcessPool {
  /** Resets the servers for the processes that it has. @throws {Inconclusive} */
  reset(): Promise<void>;
  take(name: InstanceName): AppProcess | undefined;
  /** @returns whether it keeps the process of an instance that has finished */
  offer(instance: Instance, execution: Execution): Promise<boolean>;
}

export class Execution {
  readonly tracker: LockTracker;
  readonly completion: Completion;
  readonly instances: Instance[] = [];
  /** Before the servers were reset. */
  readonly fromEpochMs = Date.now();
  /** Woken when the traffic or the process of an instance changes. */
  readonly changed: Wakeable;
  readonly #profile: TimingProfile | undefined;
  readonly #context: TestContext;
  readonly #folder: string;
  readonly #scope: LockScope;
  readonly #pool: ProcessPool | undefined;
  readonly #standbySuspends: Suspension;
  readonly #failure = new AbortController();
  readonly #stopped: Promise<InstanceReport>[] = [];

  /** @param folder for the output of the instances, relative to the run folder */
  constructor(
    context: TestContext,
    { scope, profile, choose }: ProgramModel,
    folder: string,
    pool?: ProcessPool,
  ) {
    const { store, live } = context.environment;
    this.changed = new Wakeable(context.signal);
    this.#context = context;
    this.#folder = folder;
    this.#scope = scope;
    this.#pool = pool;
    this.#profile = profile;
    const readsCatalog = [profile, profile?.b].some((one) => one?.changesSchema);
    // A worker that is triggered through a queue could take the task of the other instance.
    const startsWork =
      context.file.app.trigger === undefined ? readsCatalog : profile?.consumesQueue;
    this.#standbySuspends = startsWork === true ? 'requests' : 'work';
    this.tracker = new LockTracker(store, scope, live);
    this.completion = new Completion(context, this.tracker, profile, choose);
  }

  get exchanges(): readonly Exchange[] {
    return this.instances.flatMap(({ gate }) => gate.trace.exchanges);
  }

  async setUp(): Promise<void> {
    await (this.#pool?.reset() ?? resetServers(this.#context));
    await this.#context.environment.store.tables?.discover();
  }

  /**
   * What the instances have left in the servers so far.
   * @returns undefined if it cannot be read and is not required
   * @throws {Inconclusive}
   */
  async readData(isRequired: boolean): Promise<DataState | undefined> {
    const isLock = (record: string): boolean =>
      this.#scope.guessed !== true && this.#scope.includes(record);
    try {
      return await readDataState(this.#context, this.exchanges, isLock);
    } catch (error) {
      if (isRequired || !(error instanceof Inconclusive || error instanceof TargetError))
        throw error;
      return undefined;
    }
  }

  async start(name: InstanceName, options: InstanceOptions = {}): Promise<Instance> {
    const onChange = (): void => {
      this.changed.up();
    };
    const gate = new InstanceGate(name, this.tracker, {
      delayMs: options.delayMs,
      mayRenew: (exchange) => this.completion.mayRenew(exchange),
      exceedsBound: (exchange, trace) => this.completion.exceedsBound(exchange, trace),
      watch: (exchange) => this.#watch(exchange),
      onChange,
      onError: (error) => {
        this.#failure.abort(error);
        onChange();
      },
    });
    this.completion.traces.push(gate.trace);
    gate.breakpoint = options.breakpoint;
    const { housekeeping } = this.#profile === undefined ? {} : profileFor(this.#profile, name);
    if (housekeeping !== undefined) gate.trace.housekeeping = housekeeping;
    if (options.standby === true) gate.suspend(this.#standbySuspends);
    const kept = this.#pool?.take(name);
    const process = kept ?? (await startProcess(this.#context, name, gate));
    const instance = new Instance(name, gate, process, kept !== undefined);
    this.tracker.sessions.push(...process.sessions);
    process.program.onChange = onChange;
    process.gates.attach(gate);
    if (options.standby !== true && options.untriggered !== true) instance.allowTrigger();
    this.instances.push(instance);
    return instance;
  }

  /** The first run is not judged, and the reads of the lock show what a request did to it. */
  #watch(exchange: Exchange): ReturnType<typeof watchWrite> | undefined {
    const { channel, request, signature, ordinal, actor } = exchange;
    const { environment, file } = this.#context;
    const service = environment.services.get(channel);
    if (request.unreported !== true || request.blocking === true || ordinal === 0) return undefined;
    if (service === undefined || this.#profile === undefined || file.invariants.length === 0)
      return undefined;
    const { acquires, renewals, releases } = profileFor(this.#profile, actor);
    const isForLock = [acquires, renewals, releases].some((some) => some.includes(signature));
    return isForLock ? undefined : watchWrite(exchange, service, this.completion.traces);
  }

  /** Polls a condition. @returns whether it became true in time @throws what a proxy reported */
  waitFor(
    condition: () => boolean | Promise<boolean>,
    timeoutMs = this.#context.file.app.timeout + this.completion.extraMs,
    everyMs = silencePollMs,
  ): Promise<boolean> {
    return untilTrue(this.#unlessFailed(condition), timeoutMs, this.#context.signal, everyMs);
  }

  /** Like `waitFor`, but without polling, for a condition that only `changed` can make true. */
  waitForEvent(condition: () => boolean, timeoutMs: number): Promise<boolean> {
    return untilEvent(this.#unlessFailed(condition), timeoutMs, this.changed);
  }

  #unlessFailed<T>(condition: () => T): () => T {
    return () => {
      this.#failure.signal.throwIfAborted();
      return condition();
    };
  }

  /** Waits until every instance has finished. @throws {Inconclusive} */
  async finish(): Promise<void> {
    let running: Instance | undefined;
    await this.waitFor(() => {
      running = this.instances.find((instance) => !this.completion.isFinished(instance));
      return running === undefined;
    });
    if (running !== undefined) throw this.timedOut(running);
  }

  timedOut({ name, summary }: Instance): Inconclusive {
    const { timeout, mode } = this.#context.file.app;
    return new Inconclusive(
      'timeout',
      `program instance ${name} did not finish within ${formatDuration(timeout)} (${summary})`,
      `Raise app.timeout, such as "timeout: ${exactDuration(4 * timeout)}"${mode === 'job' ? ', or set "mode: service" if the program does not exit' : ''}.`,
    );
  }

  /** Waits until a read shows that `owner` no longer holds these records. @throws {Inconclusive} */
  async waitForExpiry(owner: InstanceName, records: readonly string[]): Promise<void> {
    const { tracker } = this;
    const entries = () => records.flatMap((record) => tracker.entriesOf(owner, record));
    const leasesMs = [
      ...tracker.grantsOf(owner).map(({ leaseMs }) => leaseMs),
      ...entries().map(({ ttlMs }) => ttlMs),
    ];
    const timeoutMs = Math.max(0, ...leasesMs.map((ms) => ms ?? 0)) + lateTimerMs;
    const isGone = async (): Promise<boolean> => {
      await tracker.refresh();
      return entries().length === 0;
    };
    // A lease that was shortened ends at once, so the first reads follow each other closely.
    if (await this.waitFor(isGone, lockPollMs)) return;
    if (await this.waitFor(isGone, timeoutMs, lockPollMs)) return;
    throw new Inconclusive(
      'lease-not-ended',
      `the lock held by instance ${owner} had not expired after ${formatDuration(timeoutMs)}`,
      'Stop any other process that renews it, or use --lab.',
    );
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
  async close(scope: LockScope): Promise<void> {
    await this.stop();
    if (!this.#context.environment.live) return;
    for (const { name } of this.instances) {
      await this.tracker.endLeases(name, (_, record) => scope.includes(record));
    }
    if (this.#context.signal.aborted || this.#failure.signal.aborted) return;
    for (const { name } of this.instances) {
      const records = this.tracker.heldBy(name).map(({ record }) => record);
      await this.waitForExpiry(
        name,
        records.filter((record) => scope.includes(record)),
      );
    }
  }
}
