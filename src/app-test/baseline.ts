/** Runs the program without a fault, to find its lock and its points. */
import type { AppProblem, InstanceName, Violation } from '../domain/run/app-report.ts';
import { formatDuration } from '../domain/duration.ts';
import { TargetError } from '../domain/errors.ts';
import type { Endpoint } from '../domain/target.ts';
import { requireDetectable, type UsualRequests } from './at-most-once.ts';
import {
  changedData,
  crashed,
  failsAlone,
  hasCrashed,
  missingWork,
  requireDependenciesUsed,
  requireNone,
  requireRepeatable,
} from './baseline-checks.ts';
import { limitsOf } from './baseline-limits.ts';
import { idleSignatures, pointsOf, replyPoints, workOf, type Points } from './baseline-points.ts';
import type { TestContext } from './context.ts';
import { Execution, type ProgramModel } from './engine/execution.ts';
import type { FaultSelection } from './fault-selection.ts';
import { Inconclusive } from './inconclusive.ts';
import {
  requireNoBypass,
  requireNoStrayDatabase,
  unproxiedDatabase,
  watchDirectConnections,
} from './instance/bypass.ts';
import type { Instance } from './instance/instance.ts';
import { profileFor, type TimingProfile } from './instance/profile.ts';
import type { Exchange } from './instance/trace.ts';
import { checkFinalState, checkInvariants } from './invariants.ts';
import { joinScopes } from './lock/no-locks.ts';
import type { LockScope } from './lock/grant.ts';
import { missingLock } from './missing-lock.ts';
import { outsideDatabases } from './outside-databases.ts';
import { requireEffectivePause } from './pause-check.ts';
import { wantsReuse } from './reuse/sharing.ts';
import { serialInvariants } from './serial/data-state.ts';
import { serialGaps, serialProblem } from './serial/invariant.ts';
import { SerialRuns, type SerialOrder } from './serial/serial-runs.ts';
import { strategies } from './strategies/registry.ts';
import type { ProgramFacts } from './strategies/strategy.ts';
import { startWatched, warmUp, type WarmUp } from './warm-up.ts';

export interface Baseline
  extends ProgramFacts, Points, UsualRequests, Pick<FaultSelection, 'faults' | 'skippedFaults'> {
  readonly scope: LockScope;
  /** The signatures of what a service sends even without work: its start-up, polls and heartbeats. */
  readonly idle: ReadonlySet<string>;
  /** The requests of A's work, before B started. */
  readonly work: readonly Exchange[];
  /** Empty unless the file has a `serial` invariant, or processes may be reused. */
  readonly serialRuns: SerialRuns;
  /** The requests of each run in which a new process of an instance began alone. */
  readonly aloneRuns: Readonly<Record<InstanceName, readonly (readonly Exchange[])[]>>;
  /** The answer to its trigger in those runs, such as `status 201`. */
  readonly aloneAnswers: Readonly<Partial<Record<InstanceName, string | undefined>>>;
  /** It connected to a server without a proxy. */
  readonly hasDirectConnections: boolean;
  readonly notCovered: readonly string[];
  /** They prevent a pass, but trials can still find a violation. */
  readonly problems: readonly AppProblem[];
}

type Model = ProgramModel & { readonly profile: TimingProfile };

interface Sequence {
  /** The requests of the first instance, before the second started. */
  readonly first: readonly Exchange[];
  readonly second: readonly Exchange[];
  readonly instance: Instance;
  readonly faultFree: readonly Exchange[];
  readonly violations: readonly Violation[];
}

/** The delay that the slow baseline spreads over the critical section. */
const maxSlowdownMs = 400;
/** Silence after which a service that has not been triggered has shown what it does on its own. */
const idleMs = 2000;
const slowStartMs = 3000;

/** @throws {Inconclusive} */
export function findBaseline(context: TestContext, selection: FaultSelection): Promise<Baseline> {
  return new BaselineRuns(context, new SerialRuns(context.file.app.b === undefined)).run(selection);
}

/**
 * A value such as the current minute may have been equal in all the earlier serial runs.
 * @returns whether one more run showed that something else varies
 */
export async function repeatSerialRun(context: TestContext, baseline: Baseline): Promise<boolean> {
  const { serialRuns } = baseline;
  const known = serialRuns.varyingCount;
  await new BaselineRuns(context, serialRuns).inSequence(baseline, 'A', baseline);
  return serialRuns.varyingCount > known;
}

class BaselineRuns {
  readonly #context: TestContext;
  readonly #serialRuns: SerialRuns;
  readonly #direct: Endpoint[] = [];
  readonly #alone: Record<InstanceName, (readonly Exchange[])[]> = { A: [], B: [] };
  readonly #answers: Partial<Record<InstanceName, string | undefined>> = {};
  #failure: AppProblem | undefined;

  constructor(context: TestContext, serialRuns: SerialRuns) {
    this.#context = context;
    this.#serialRuns = serialRuns;
  }

  async run(selection: FaultSelection): Promise<Baseline> {
    const { file } = this.#context;
    const a = await warmUp(this.#context, 'A', this.#direct);
    const b = file.app.b && (await warmUp(this.#context, 'B', this.#direct));
    const both = b === undefined ? [a] : [a, b];
    const { faults, skippedFaults, problem } = missingLock(this.#context, selection, a, b ?? a);
    requireDependenciesUsed(file, a.instance, b?.instance);
    const scope = joinScopes(both.map((one) => one.scope));
    const untriggered = await this.#untriggered({ scope, profile: a.profile });
    const consumesQueue = untriggered.some(
      ({ repetition, request }) => repetition > 1 || request.blocking,
    );
    const model = { scope, profile: { ...a.profile, consumesQueue, ...(b && { b: b.profile }) } };
    const sequence = await this.inSequence(model, 'A');
    const { first, instance, faultFree } = sequence;
    const slow = await this.#slowRun(model, a.section);
    const { idle, recurring, periodic } = this.#compareRuns(a, sequence, { slow, untriggered });
    await this.#inOtherOrders(model, faults, { faultFree, periodic });
    const serialRuns = this.#serialRuns;
    const writes = faultFree.filter((one) => changedData(one, scope) && !one.lockEffect);
    const { notCovered, ...points } = pointsOf([first, slow], idle, recurring);
    if (faults.includes('pause')) await this.#checkPause(model, points);
    const lockNames = [...new Set(both.flatMap((one) => one.lockNames))];
    const needsLock = faults.some((fault) => strategies[fault].needsLock);
    return {
      ...{ faults, skippedFaults, faultFree, periodic, idle },
      ...model,
      ...points,
      ...replyPoints(first, instance),
      ...this.#facts(),
      lockNames,
      work: workOf(first),
      serialRuns,
      aloneRuns: this.#alone,
      aloneAnswers: this.#answers,
      hasDirectConnections: this.#direct.length > 0,
      notCovered: [
        ...limitsOf(file, a, both, { direct: this.#direct, periodic }),
        ...notCovered,
        ...serialGaps(this.#context, { serialRuns, faults, writes }),
      ],
      problems: [
        unproxiedDatabase(this.#direct, this.#context),
        this.#failure,
        problem ??
          missingWork(file, faultFree, instance, {
            scope,
            needsLock,
            hasLock: lockNames.length > 0,
          }) ??
          serialProblem(this.#context, serialRuns, faults),
      ].filter((one) => one !== undefined),
    };
  }

  /** Separates the work from what a service sends on its own. @throws {Inconclusive} */
  #compareRuns(
    { profile, section, scope }: WarmUp,
    { first, second, faultFree, violations }: Sequence,
    { slow, untriggered }: Readonly<Record<'slow' | 'untriggered', readonly Exchange[]>>,
  ): Pick<Baseline, 'idle' | 'periodic'> & { readonly recurring: readonly string[] | undefined } {
    const loops = this.#facts().kind === 'looping';
    const foundNoWork = loops && profile.takesLock && !second.some((one) => one.lockEffect);
    const idle = idleSignatures(foundNoWork ? second : untriggered, [...first, ...slow]);
    // A timer may fire in the first run only, which is the slowest.
    const work = section.filter(
      ({ signature }) => !idle.has(signature) && !profile.renewals.includes(signature),
    );
    requireRepeatable(work, [...first, ...slow], scope);
    requireNone(violations, 'after two instances ran one after the other without a fault');
    const recurring = loops ? (profile.routine?.recurring ?? []) : undefined;
    const periodic = this.#context.file.invariants.flatMap(({ 'at-most-once': spec }) =>
      spec !== undefined && requireDetectable(spec, faultFree, slow, recurring) ? spec.name : [],
    );
    return { idle, recurring, periodic };
  }

  #facts(): Pick<Baseline, 'kind' | 'canShareProcess' | 'timeoutMs'> {
    const { mode, trigger, b, timeout } = this.#context.file.app;
    const isSameProgram = b?.command === undefined && Object.keys(b?.env ?? {}).length === 0;
    return {
      kind: mode === 'job' ? 'job' : trigger === undefined ? 'looping' : 'triggered',
      canShareProcess: trigger !== undefined && isSameProgram,
      timeoutMs: timeout,
    };
  }

  async #checkPause(model: Model, { points, stable }: Points): Promise<void> {
    const point = points.find((one) => stable.includes(one)) ?? points[0];
    if (this.#context.file.app.container === undefined || point === undefined) return;
    await this.#execute(model, 'pause-check', (execution) =>
      requireEffectivePause(execution, point, model.profile),
    );
  }

  async #inOtherOrders(
    model: Model,
    faults: Baseline['faults'],
    usual: UsualRequests,
  ): Promise<void> {
    const isDistinct = this.#context.file.app.b !== undefined;
    const compares = serialInvariants(this.#context).some(({ under }) =>
      under.some((one) => faults.includes(one)),
    );
    const needsB = faults.includes('overlap') || wantsReuse(this.#context.file);
    if (!compares && !(isDistinct && needsB)) return;
    const { violations } = await this.inSequence(model, 'B', usual);
    // Otherwise an invariant that depends on the order would look like a race.
    if (faults.includes('overlap')) requireNone(violations, 'after B ran before A');
    if (!compares || !isDistinct) return;
    for (const name of ['A', 'B'] as const) await this.inSequence(model, name, usual);
  }

  async #recordAlone(execution: Execution, instance: Instance): Promise<void> {
    const { file } = this.#context;
    await this.#recordData(execution, instance.name);
    const failure = (this.#failure ??= failsAlone(file, instance));
    // Trials can still violate another invariant, but `serial` would compare two failures.
    if (failure !== undefined && serialInvariants(this.#context).length > 0)
      throw new Inconclusive(failure.code, failure.message, failure.hint);
    for (const name of file.app.b === undefined ? (['A', 'B'] as const) : [instance.name]) {
      this.#alone[name].push([...instance.gate.trace.exchanges]);
      this.#answers[name] = instance.triggered?.text;
    }
  }

  async #recordData(execution: Execution, order: SerialOrder): Promise<void> {
    const isRequired = serialInvariants(this.#context).length > 0;
    if (!isRequired && !wantsReuse(this.#context.file)) return;
    try {
      this.#serialRuns.add(order, await execution.readData());
    } catch (error) {
      // Without the data, only the requests show whether a process kept state.
      if (isRequired || !(error instanceof Inconclusive || error instanceof TargetError))
        throw error;
    }
  }

  /** A trial runs two instances, so the invariants must hold when two run without a fault. */
  inSequence(model: Model, name: InstanceName, usual?: UsualRequests): Promise<Sequence> {
    return this.#execute(model, name === 'A' ? 'sequence' : 'sequence-b', async (execution) => {
      await this.#recordData(execution, '');
      const instance = await this.#runAlone(execution, model, name);
      const first = [...instance.gate.trace.exchanges];
      const other = name === 'A' ? 'B' : 'A';
      if (execution.tracker.heldBy(name).length === 0) {
        const second = await startWatched(execution, other, this.#direct);
        await execution.finish();
        // A job may exit with an error because it found no work.
        const looked =
          this.#context.file.app.mode === 'job' && second.gate.trace.exchanges.length > 0;
        if (hasCrashed(second) && !looked && execution.tracker.grantsOf(other).length === 0)
          throw crashed(second);
      }
      const faultFree = execution.exchanges;
      const after = await checkFinalState(
        this.#context,
        execution,
        usual ?? { faultFree, periodic: [] },
      );
      const during = await checkInvariants(this.#context, 'during');
      await this.#recordData(execution, name === 'A' ? 'AB' : 'BA');
      const second = faultFree.filter((one) => one.instance === other);
      return { first, second, instance, faultFree, violations: [...after, ...during] };
    });
  }

  /** What a service sends on its own. A trigger that does not wait may reach it through a queue. */
  async #untriggered(model: Model): Promise<readonly Exchange[]> {
    const { triggerWaits, startupMs, takesLock } = model.profile;
    if (this.#facts().kind !== 'triggered' || triggerWaits || !takesLock) return [];
    return this.#execute(model, 'idle', async (execution) => {
      const { gate, startedMs } = await execution.start('A', { untriggered: true });
      await execution.waitFor(
        () => performance.now() - Math.max(gate.trace.progressMs, startedMs + startupMs) > idleMs,
      );
      return gate.trace.exchanges;
    });
  }

  /** Delays the requests of the critical section, so that timers send more than in the other run. */
  async #slowRun(model: Model, section: readonly Exchange[]): Promise<readonly Exchange[]> {
    const { leaseMs = Infinity, acquires } = model.profile;
    const signatures = new Set(section.map(({ signature }) => signature));
    const delayMs = Math.min(maxSlowdownMs, leaseMs / 4) / Math.max(1, signatures.size);
    const delayOf = ({ occurrence, ordinal }: Exchange): number =>
      (acquires.length > 0 ? occurrence : ordinal) === 1 ? delayMs : 0;
    // The other name shows whether the content of a request depends on ${instance}.
    const name = this.#context.file.app.b === undefined ? 'B' : 'A';
    const { gate } = await this.#execute(model, 'slow', (execution) =>
      this.#runAlone(execution, model, name, delayOf),
    );
    return gate.trace.exchanges;
  }

  async #execute<T>(
    model: ProgramModel,
    name: string,
    work: (execution: Execution) => Promise<T>,
  ): Promise<T> {
    const { startupMs = 0 } = model.profile ?? {};
    const cost = startupMs > slowStartMs ? ` (each start takes ${formatDuration(startupMs)})` : '';
    this.#context.onProgress(`baseline: ${name}${cost}`);
    const execution = new Execution(this.#context, model, `baselines/${name}`);
    try {
      await execution.setUp();
      return await work(execution);
    } finally {
      await execution.close(model.scope);
    }
  }

  async #runAlone(
    execution: Execution,
    { profile }: Model,
    name: InstanceName,
    delayMs?: (exchange: Exchange) => number,
  ): Promise<Instance> {
    const instance = await startWatched(execution, name, this.#direct, delayMs);
    const { file, env, environment } = this.#context;
    // The warm-up may have missed a brief connection.
    const mayStray = outsideDatabases(file, env).length > 0;
    await execution
      .finish()
      .finally(mayStray ? watchDirectConnections(instance, this.#direct) : null);
    await requireNoBypass(this.#direct, environment);
    requireNoStrayDatabase(this.#direct, this.#context);
    await this.#recordAlone(execution, instance);
    if (execution.tracker.grantsOf(name).length > 0) return instance;
    if (hasCrashed(instance)) throw crashed(instance);
    if (!profileFor(profile, name).takesLock) return instance;
    throw new Inconclusive(
      'state-not-reset',
      `the program took the lock in its first run, but not in a later one (${instance.summary})`,
      'Make "setup" restore all the data that the program changes.',
    );
  }
}
