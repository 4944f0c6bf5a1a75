/**
 * Keeps the processes of a service running between trials. A process is reused only if a probe has
 * shown that the path of its last run leaves no state: it runs once alone, and must act like a new one.
 */
import type { InstanceName } from '../../domain/run/app-report.ts';
import type { Baseline } from '../baseline/baseline.ts';
import type { TestContext } from '../environment/context.ts';
import { Execution, type ProcessPool } from '../engine/execution.ts';
import { Inconclusive } from '../servers/inconclusive.ts';
import type { AppProcess } from '../instance/app-process.ts';
import type { Instance } from '../instance/instance.ts';
import { profileFor } from '../instance/profile.ts';
import type { LockTracker } from '../lock/tracker.ts';
import { connectionOf } from '../traffic/trace.ts';
import { resetServers, takeSnapshot } from '../engine/reset.ts';
import type { RestoreData } from '../servers/server-data.ts';
import { behavesAsNew, codePathOf } from './kept-state.ts';
import { writesAtStartup } from '../instance/sharing.ts';
import { probeMarginMs } from '../environment/timing.ts';

/** Whether each path has left a process like new. All the pools of a test share it. */
export type PathVerdicts = Map<string, boolean>;

interface Spare {
  readonly process: AppProcess;
  /** That of its last run. Undefined if it has only started. */
  readonly path: string | undefined;
}

const names = ['A', 'B'] as const;
/** The first probe checks the path of a trial, and the second that of the probe. */
const maxProbes = 2;

export class KeptProcesses implements ProcessPool {
  readonly #context: TestContext;
  readonly #baseline: Baseline;
  readonly #paths: PathVerdicts;
  readonly #spares = new Map<InstanceName, Spare>();
  /** Both processes must start together, because the servers hold what they wrote then. */
  readonly #startsAsPair: boolean;
  #restoreStarted: RestoreData | undefined;
  #probed: InstanceName | undefined;

  constructor(context: TestContext, baseline: Baseline, paths: PathVerdicts) {
    this.#context = context;
    this.#baseline = baseline;
    this.#paths = paths;
    this.#startsAsPair = writesAtStartup(baseline.profile);
  }

  /** Call it before a trial that may reuse processes. */
  async prepare(): Promise<void> {
    for (const name of names) {
      for (let probes = 0; probes < maxProbes && this.#isUnproven(name); probes += 1)
        await this.#probe(name);
      if (!this.#isUsable(name)) await this.#discard(name);
    }
    if (this.#startsAsPair && this.#spares.size < names.length) await this.#startPair();
  }

  async clear(): Promise<void> {
    this.#restoreStarted = undefined;
    await Promise.all(names.map((name) => this.#discard(name)));
  }

  async reset(): Promise<void> {
    if (this.#restoreStarted !== undefined && (await this.#restoreStarted())) return;
    if (this.#startsAsPair) await this.clear();
    await resetServers(this.#context);
  }

  take(name: InstanceName): AppProcess | undefined {
    const spare = this.#spares.get(name);
    if (spare === undefined || (this.#probed !== name && !this.#isUsable(name))) return undefined;
    this.#spares.delete(name);
    return spare.process;
  }

  offer(instance: Instance, tracker: LockTracker): boolean {
    const { name, gate, triggered } = instance;
    if (this.#spares.has(name) || !isAtRest(instance, tracker)) return false;
    if (this.#startsAsPair && (this.#restoreStarted === undefined || !instance.isReused))
      return false;
    const path = [
      this.#context.file.app.b && name,
      triggered?.text,
      codePathOf(gate.trace.exchanges, this.#baseline),
    ].join();
    if (triggered === undefined || this.#paths.get(path) === false) return false;
    this.#keep(instance, tracker, path);
    return true;
  }

  #keep({ name, process }: Instance, { sessions }: LockTracker, path: string | undefined): void {
    // A database connection is seen again with its next statement.
    process.sessions = sessions.filter(
      ({ owner, timeoutMs }) => owner === name && timeoutMs !== undefined,
    );
    this.#spares.set(name, { process, path });
  }

  #isUnproven(name: InstanceName): boolean {
    const { path, process } = this.#spares.get(name) ?? {};
    return path !== undefined && !this.#paths.has(path) && process?.program.ended === undefined;
  }

  #isUsable(name: InstanceName): boolean {
    const { path, process } = this.#spares.get(name) ?? {};
    const isClean = path === undefined || this.#paths.get(path) === true;
    return process !== undefined && process.program.ended === undefined && isClean;
  }

  async #discard(name: InstanceName): Promise<void> {
    const spare = this.#spares.get(name);
    this.#spares.delete(name);
    await spare?.process.end();
  }

  async #probe(name: InstanceName): Promise<void> {
    const baseline = this.#baseline;
    const { path = '' } = this.#spares.get(name) ?? {};
    const execution = new Execution(this.#context, baseline, 'baselines/reuse', this);
    let isClean = false;
    try {
      await execution.setUp();
      this.#probed = name;
      // The reset may have ended it.
      if (this.#spares.has(name)) isClean = await this.#runsAsNew(execution, name);
      await execution.stop(isClean);
    } catch (error) {
      if (!(error instanceof Inconclusive)) throw error;
    } finally {
      this.#probed = undefined;
      await execution.close(baseline.scope);
    }
    this.#paths.set(path, isClean);
  }

  async #runsAsNew(execution: Execution, name: InstanceName): Promise<boolean> {
    const baseline = this.#baseline;
    const { serialRuns, profile } = baseline;
    const instance = await execution.start(name);
    const withinMs = 2 * profileFor(profile, name).workMs + probeMarginMs;
    if (!(await execution.waitFor(() => execution.completion.isFinished(instance), withinMs)))
      return false;
    if (!behavesAsNew(name, instance.gate.trace.exchanges, baseline)) return false;
    // A value in its memory can change what it writes, and not how.
    const { basis } = serialRuns;
    const state = await execution.readData(false);
    if (state === undefined || basis.reference.alone(name).length < 2) return true;
    const changes = basis.changesOf(state, serialRuns.newEncoder());
    const times = { fromEpochMs: execution.fromEpochMs, toEpochMs: Date.now() };
    return basis.reference.hasData({ ...times, operations: {}, changes }, [name], () => true);
  }

  /** If that fails, the trial starts its own processes, and reports the cause. */
  async #startPair(): Promise<void> {
    await this.clear();
    const offer = (instance: Instance, tracker: LockTracker): boolean => {
      const isKept = instance.isReady && isAtRest(instance, tracker);
      if (isKept) this.#keep(instance, tracker, undefined);
      return isKept;
    };
    const pool = { reset: () => resetServers(this.#context), take: () => undefined, offer };
    const execution = new Execution(this.#context, this.#baseline, 'baselines/reuse', pool);
    try {
      await execution.setUp();
      for (const name of names) {
        const instance = await execution.start(name, { untriggered: true });
        const isStarted = (): boolean => instance.isReady && isAtRest(instance, execution.tracker);
        await execution.waitFor(() => isStarted() || instance.program.closed);
      }
      await execution.stop(true);
      if (this.#spares.size === names.length)
        this.#restoreStarted = await takeSnapshot(this.#context);
    } finally {
      await execution.close(this.#baseline.scope);
    }
    if (this.#restoreStarted === undefined) await this.clear();
  }
}

/** Whether it is running, and has nothing in a server that a reset would disturb or wait for. */
function isAtRest({ name, program, gate, isStopping }: Instance, tracker: LockTracker): boolean {
  const { exchanges, inFlight } = gate.trace;
  const lastByConnection = new Map(exchanges.map((one) => [connectionOf(one), one]));
  return (
    program.ended === undefined &&
    !isStopping &&
    !gate.isHolding &&
    !gate.hasSuspendedRequests &&
    inFlight.size === 0 &&
    tracker.heldBy(name).length === 0 &&
    ![...lastByConnection.values()].some(({ reply }) => reply?.uncommitted === true)
  );
}
