/**
 * Keeps the processes of a service running between runs. A process is reused only if a probe has
 * shown that the path of its last run leaves no state: it runs once alone, and must act like a new one.
 */
import type { InstanceName } from '../../chaos/model/app-report.ts';
import { Executor, type ProcessPool } from '../engine/executor.ts';
import { renewProcessServers, resetServers, takeSnapshot } from '../engine/reset.ts';
import type { Testbed } from '../testbed/testbed.ts';
import type { AppProcess } from '../instance/app-process.ts';
import type { Instance } from '../instance/instance.ts';
import { profileFor } from '../instance/profile.ts';
import { instanceTestbed } from '../instance/settings.ts';
import { reuseObstacle, wantsReuse, leavesStartupData } from '../instance/sharing.ts';
import type { RestoreData } from '../../chaos/services/server-data.ts';
import type { Exchange } from '../traffic/trace.ts';
import { codePathOf, type ColdBehavior } from './kept-state.ts';
import { finishTicks, lastIdleTick } from './pending-ticks.ts';
import { mayInterfereAtStartup } from './startup-writes.ts';
import { bringToRest, isIntact, onlyBlocks } from './rest.ts';
import type { AppFaultName } from '../../chaos/model/app-faults.ts';
import { drainMs, maxStandbyMs } from '../testbed/timing.ts';
import { hasSentStartup } from '../unit/tick.ts';
import { probe } from './probe.ts';
import { maskedAnswer } from '../instance/caller.ts';

/** What the probes have shown. All the pools of a test share it. */
export class ReuseEvidence {
  /** Undefined until the first runs are done. */
  cold: ColdBehavior | undefined;
  /** By path: how a process then differs from a new one, or undefined if it does not. */
  readonly differences = new Map<string, string | undefined>();
  /** How many processes were replaced, by reason. */
  readonly restarts = new Map<string, number>();
  /** The requests of the first probe that each instance passed. */
  readonly warmRuns = new Map<InstanceName, readonly Exchange[]>();
  readonly #doubted = new Set<string>();

  get showsState(): boolean {
    return [...this.differences.values()].some((one) => one !== undefined);
  }

  /** Call it when a distinct B has had further cold runs, which may show that its data varies. */
  forgetDifferencesOfB(): void {
    for (const [path, difference] of this.differences)
      if (difference !== undefined && path.startsWith('B,')) this.differences.delete(path);
  }

  /** A path gets a second probe, because a busy machine can disturb one. */
  noteProbe(path: string, difference: string | undefined): void {
    if (difference === undefined || this.#doubted.has(path)) this.differences.set(path, difference);
    if (difference === undefined) return;
    this.#doubted.add(path);
    this.noteRestart(difference);
  }

  noteRestart(reason: string): void {
    this.restarts.set(reason, (this.restarts.get(reason) ?? 0) + 1);
  }
}

interface Spare {
  readonly process: AppProcess;
  /** That of its last run. Undefined if it has only started. */
  readonly path: string | undefined;
  /** That of the tick without work which ended that run. */
  readonly idlePath?: string | undefined;
}

/** The first probe checks the path of a trial, and the second that of the probe. */
const maxProbes = 2;

export class KeptProcesses implements ProcessPool {
  readonly evidence: ReuseEvidence;
  readonly testbed: Testbed;
  readonly #spares = new Map<InstanceName, Spare>();
  #restoreStarted: RestoreData | undefined;
  #isProbing = false;
  #isOnProbation = false;
  /** The faults under which B has been started, or need not be. */
  readonly #faults = new Set<AppFaultName>(['overlap']);

  constructor(testbed: Testbed, evidence = new ReuseEvidence()) {
    this.testbed = testbed;
    this.evidence = evidence;
  }

  /** Undefined if no process may be kept. */
  get #cold(): ColdBehavior | undefined {
    const { file } = this.testbed;
    const { cold } = this.evidence;
    return cold && wantsReuse(file) && !reuseObstacle(file, cold.profile) ? cold : undefined;
  }

  /** The instances whose processes it keeps. */
  get #names(): readonly InstanceName[] {
    return this.testbed.file.app.replicas === 1 ? ['A'] : ['A', 'B'];
  }

  /** Both processes must start together, because the servers hold what they wrote then. */
  get #startsAsPair(): boolean {
    return this.#cold !== undefined && leavesStartupData(this.#cold.profile);
  }

  /** Whether a reset leaves what its processes wrote when they started. */
  get hasStarted(): boolean {
    return this.#restoreStarted !== undefined;
  }

  /** Whether it uses adopted processes without a probe, because nothing is known yet to compare them with. */
  get isOnProbation(): boolean {
    return this.#isOnProbation;
  }

  /** Takes over the processes that have run other operations, and have kept no state from them. */
  async adopt(previous: KeptProcesses): Promise<void> {
    if (!this.#names.every((name) => previous.#isUsable(name))) return;
    for (const [name, { process }] of previous.#spares) {
      const { file, direct } = await instanceTestbed(this.testbed, name);
      const own = { ...process, testbed: { ...process.testbed, file, direct }, callers: new Map() };
      this.#spares.set(name, { process: own, path: undefined });
      previous.#spares.delete(name);
    }
    this.#isOnProbation = true;
  }

  /** @returns whether the adopted processes still act like new ones */
  async endProbation(): Promise<boolean> {
    this.#isOnProbation = false;
    await this.prepare();
    const { restarts, warmRuns } = this.evidence;
    return restarts.size === 0 && this.#names.every((name) => warmRuns.has(name));
  }

  /** Whether a trial needs new processes. What B writes when it starts during a fault can be the bug, such as a cleanup of stale locks. */
  beginsFault(fault: AppFaultName): boolean {
    const isFirst = !this.#faults.has(fault);
    this.#faults.add(fault);
    return isFirst && this.#cold !== undefined && mayInterfereAtStartup(this.#cold);
  }

  /** Call it before a run that may reuse processes. */
  async prepare(): Promise<void> {
    const cold = this.#cold;
    if (cold === undefined || this.#isOnProbation) return;
    for (const name of this.#names) {
      for (let probes = 0; probes < maxProbes && this.#isUnproven(name); probes += 1)
        await this.#probe(name, cold);
      const difference = this.evidence.differences.get(this.#spares.get(name)?.path ?? '');
      if (difference !== undefined) this.evidence.noteRestart(difference);
      if (!this.#isUsable(name)) await this.#discard(name);
    }
    if (this.#startsAsPair && this.#spares.size < this.#names.length) await this.#startPair(cold);
  }

  /** The same for a run in which B must be a new process. */
  async prepareOnlyA(): Promise<void> {
    if (this.#startsAsPair) return this.clear();
    await this.#discard('B');
    await this.prepare();
  }

  async clear(): Promise<void> {
    this.#restoreStarted = undefined;
    await Promise.all(this.#names.map((name) => this.#discard(name)));
  }

  async reset(testbed: Testbed, [first]: readonly InstanceName[]): Promise<void> {
    if (this.testbed.file.app.replicas === 1 && first !== 'A') await this.clear();
    for (const [name, { process }] of this.#spares) {
      if (await finishTicks(process, this.#cold && profileFor(this.#cold.profile, name))) continue;
      this.evidence.noteRestart('did not finish its pending ticks');
      await (this.#startsAsPair ? this.clear() : this.#discard(name));
    }
    if (this.#restoreStarted !== undefined && (await this.#restoreStarted()))
      return renewProcessServers(this.testbed);
    if (this.#startsAsPair) await this.clear();
    await resetServers(testbed);
  }

  has(name: InstanceName): boolean {
    return this.#spares.has(name) && (this.#isProbing || this.#isUsable(name));
  }

  take(name: InstanceName): AppProcess | undefined {
    if (!this.has(name)) return undefined;
    const spare = this.#spares.get(name);
    this.#spares.delete(name);
    return spare?.process;
  }

  async offer(instance: Instance, executor: Executor): Promise<boolean> {
    const { name, valve, triggered } = instance;
    const cold = this.#cold;
    const isPending = executor.completion.traits.hasCaller && triggered === undefined;
    if (cold === undefined || isPending || !isIntact(instance, executor)) return false;
    if (this.#startsAsPair && (this.#restoreStarted === undefined || !instance.isReused))
      return false;
    const pathOf = (exchanges: readonly Exchange[]): string =>
      [
        this.testbed.file.app.b && name,
        maskedAnswer(triggered),
        codePathOf(exchanges, cold),
      ].join();
    const path = pathOf(valve.trace.exchanges);
    const idle = lastIdleTick(instance);
    const reason = this.evidence.differences.get(path) ?? (await bringToRest(instance, executor));
    if (reason !== undefined) this.evidence.noteRestart(reason);
    return (
      reason === undefined &&
      this.#keep(instance, executor, { path, idlePath: idle && pathOf(idle) })
    );
  }

  #keep(
    { name, process }: Instance,
    { tracker }: Executor,
    paths: Omit<Spare, 'process'>,
  ): boolean {
    if (this.#spares.has(name) || !this.#names.includes(name)) return false;
    // A database connection is seen again with its next statement.
    process.sessions = tracker.sessions.filter(
      ({ owner, timeoutMs }) => owner === name && timeoutMs !== undefined,
    );
    this.#spares.set(name, { process, ...paths });
    return true;
  }

  #isUnproven(name: InstanceName): boolean {
    const { path, process } = this.#spares.get(name) ?? {};
    const isKnown = path === undefined || this.evidence.differences.has(path);
    return !isKnown && process?.program.ended === undefined;
  }

  #isUsable(name: InstanceName): boolean {
    const { path = '', process } = this.#spares.get(name) ?? {};
    const isClean = !this.#isUnproven(name) && this.evidence.differences.get(path) === undefined;
    const isRunning = process !== undefined && process.program.ended === undefined;
    return isRunning && (isClean || this.#isOnProbation);
  }

  async #discard(name: InstanceName): Promise<void> {
    const spare = this.#spares.get(name);
    this.#spares.delete(name);
    await spare?.process.end();
  }

  async #probe(name: InstanceName, cold: ColdBehavior): Promise<void> {
    const { path = '', idlePath } = this.#spares.get(name) ?? {};
    this.#isProbing = true;
    const { difference, exchanges } = await probe(this, name, cold).finally(
      () => (this.#isProbing = false),
    );
    if (difference !== undefined) await this.#discard(name);
    else if (!this.evidence.warmRuns.has(name)) this.evidence.warmRuns.set(name, exchanges);
    this.evidence.noteProbe(path, difference);
    if (
      difference === undefined &&
      idlePath !== undefined &&
      !this.evidence.differences.has(idlePath)
    )
      this.evidence.noteProbe(idlePath, undefined);
  }

  /** If that fails, the run starts its own processes, and reports the cause. */
  async #startPair(cold: ColdBehavior): Promise<void> {
    await this.clear();
    const offer = async (instance: Instance, executor: Executor): Promise<boolean> =>
      instance.isReady &&
      isIntact(instance, executor) &&
      (await bringToRest(instance, executor)) === undefined &&
      this.#keep(instance, executor, { path: undefined });
    const pool = { reset: resetServers, has: () => false, take: () => undefined, offer };
    await new Executor(this.testbed, cold, 'baselines/reuse', pool).run([], async (executor) => {
      // The requests of B wait for the whole start-up of A.
      const isBrief = cold.profile.startupMs < maxStandbyMs && cold.profile.cycle?.kind === 'tick';
      for (const name of isBrief ? this.#names : []) await executor.preload(name);
      for (const name of this.#names) {
        const instance = await executor.start(name, { untriggered: true });
        const { cycle } = profileFor(cold.profile, name);
        const isStarted = (): boolean => {
          // The first tick may be a whole period away.
          const isSilent = performance.now() - instance.valve.activeMs > drainMs;
          if (cycle?.kind === 'tick' && cycle.startupCounts.size > 0)
            instance.isReady ||= isSilent && hasSentStartup(instance, cycle);
          return instance.isReady && isIntact(instance, executor) && onlyBlocks(instance);
        };
        await executor.waitFor(() => isStarted() || instance.program.closed);
      }
      await executor.stop(true);
      if (this.#spares.size === this.#names.length)
        this.#restoreStarted = await takeSnapshot(this.testbed);
    });
    if (this.#restoreStarted === undefined) await this.clear();
  }
}
