/** Runs the program without a fault, to find its lock and its points. */
import { readChannelFacts } from './channel-facts.ts';
import type { ChannelFacts } from '../traffic/footprints.ts';
import type { KeptProcesses } from '../reuse/kept-processes.ts';
import type { ColdBehavior, ColdRun } from '../reuse/kept-state.ts';
import { findBackground, profileWith, triggeredRun, type Background } from './background.ts';
import { recordOperation } from '../engine/operations.ts';
import { workOf } from '../traffic/transactions.ts';
import type { UsualBehavior } from '../engine/scene.ts';
import { idempotencyKeyOf } from '../engine/data-state.ts';
import type { LockModel } from '../engine/lock-model.ts';
import { SerialRuns } from '../engine/serial-runs.ts';
import { serialRules } from '../file/schema.ts';
import { orderFrom, SequenceRecorder } from './serial-sequences.ts';
import { executeBaseline, FurtherRuns, serialSettings } from './further-runs.ts';
import { serialGaps, serialProblem } from '../verdict/serial-coverage.ts';
import type { AppProblem, InstanceName, Violation } from '../../domain/run/app-report.ts';
import type { Endpoint } from '../../domain/target.ts';
import { requireDetectable, type UsualRequests } from '../engine/at-most-once.ts';
import {
  crashed,
  failsAlone,
  hasCrashed,
  missingWork,
  requireDependenciesUsed,
  requireNone,
  requireRepeatable,
} from './checks.ts';
import { limitsOf } from './limits.ts';
import {
  idleSignatures,
  pointsOf,
  replyPoints,
  startupSignatures,
  warmPoints,
  type Points,
} from './points.ts';
import type { TestContext } from '../environment/context.ts';
import type { Execution, ProgramModel } from '../engine/execution.ts';
import type { FaultSelection } from './fault-selection.ts';
import { Inconclusive } from '../servers/inconclusive.ts';
import {
  requireNoBypass,
  requireNoStrayDatabase,
  unproxiedDatabase,
  watchDirectConnections,
} from '../instance/bypass.ts';
import type { Instance } from '../instance/instance.ts';
import { profileFor } from '../instance/profile.ts';
import type { Exchange } from '../traffic/trace.ts';
import { checkFinalState, checkInvariants } from '../engine/invariants.ts';
import { joinScopes } from '../lock/grant.ts';
import { missingLock } from './missing-lock.ts';
import { outsideDatabases } from '../environment/outside-databases.ts';
import { requireEffectivePause } from './pause-check.ts';
import { wantsReuse } from '../instance/sharing.ts';
import { strategies } from '../strategies/registry.ts';
import { startWatched, untilSettled, warmUp, type WarmUp } from './warm-up.ts';
import { maxSlowdownMs } from '../environment/timing.ts';

export interface Baseline
  extends UsualBehavior, ColdBehavior, Points, Pick<FaultSelection, 'faults' | 'skippedFaults'> {
  /** The requests of A's work, before B started. */
  readonly work: readonly Exchange[];
  readonly furtherRuns: FurtherRuns;
  /** Set if equivalent `overlap` schedules can be recognized. */
  readonly channels: ChannelFacts | undefined;
  /** It is a service with a trigger, whose process cannot do the work of A twice. */
  readonly restartsService: boolean;
  /** It connected to a server without a proxy. */
  readonly hasDirectConnections: boolean;
  readonly notCovered: readonly string[];
  /** They prevent a pass, but trials can still find a violation. */
  readonly problems: readonly AppProblem[];
}

type Model = LockModel & { readonly serialRuns: SerialRuns };

interface FirstRuns {
  readonly model: Model;
  readonly sequence: Sequence;
  readonly slow: readonly Exchange[];
  readonly usual: Usual;
  readonly settings: ReturnType<typeof serialSettings>;
}

type Usual = Pick<Baseline, 'idle' | 'periodic'> & {
  readonly recurring: readonly string[] | undefined;
};

interface Sequence {
  /** The requests of the first instance, before the second started. */
  readonly first: readonly Exchange[];
  readonly second: readonly Exchange[];
  readonly instance: Instance;
  readonly faultFree: readonly Exchange[];
  readonly violations: readonly Violation[];
}

/**
 * @param pool keeps the processes of a service for the later runs, and for the trials
 * @throws {Inconclusive}
 */
export function findBaseline(
  context: TestContext,
  selection: FaultSelection,
  pool?: KeptProcesses,
): Promise<Baseline> {
  return new BaselineRuns(context, pool).run(selection);
}

class BaselineRuns {
  readonly #context: TestContext;
  readonly #pool: KeptProcesses | undefined;
  readonly #direct: Endpoint[] = [];
  readonly #coldRuns: Record<InstanceName, ColdRun[]> = { A: [], B: [] };
  readonly #further: FurtherRuns;
  #failure: AppProblem | undefined;

  constructor(context: TestContext, pool: KeptProcesses | undefined) {
    this.#context = context;
    this.#pool = pool;
    this.#further = new FurtherRuns(context);
  }

  async run(selection: FaultSelection): Promise<Baseline> {
    const { file } = this.#context;
    const a = await warmUp(this.#context, 'A', this.#direct);
    const b = file.app.b && (await warmUp(this.#context, 'B', this.#direct));
    const both = b === undefined ? [a] : [a, b];
    const { faults, skippedFaults, problem } = missingLock(this.#context, selection, a, b ?? a);
    requireDependenciesUsed(file, a.instance, b?.instance);
    const { model, sequence, slow, usual, settings } = await this.#withNewProcesses(a, b);
    const { first, instance, faultFree } = sequence;
    const { idle, recurring, periodic } = usual;
    const { scope, lockNames } = model;
    const cold = pointsOf([first, slow], idle, recurring);
    this.#shareEvidence({ ...model, idle, background: cold.background });
    await this.#inOtherOrders(model, faults, { faultFree, periodic }, settings.symmetric);
    await this.#pool?.prepare();
    const { notCovered, ...points } = warmPoints(
      cold,
      this.#pool?.evidence.warmRuns.get('A'),
      idle,
    );

    const { reference } = model.serialRuns.basis;
    if (faults.includes('pause')) await this.#checkPause(model, points);
    const needsLock = faults.some((fault) => strategies[fault].needsLock);
    return {
      ...{ faults, skippedFaults, faultFree, periodic, idle },
      ...model,
      ...points,
      ...replyPoints(first, instance),
      ...this.#facts(),
      leaderWork: settings.leaderWork,
      recoveryMs: file.app.takeover ?? file.app.timeout,
      work: workOf(first),
      furtherRuns: this.#further,
      coldRuns: this.#coldRuns,
      channels: await readChannelFacts(this.#context, model.profile, this.#direct.length > 0),
      restartsService:
        file.app.trigger !== undefined && this.#pool?.evidence.warmRuns.has('A') !== true,
      hasDirectConnections: this.#direct.length > 0,
      notCovered: [
        ...limitsOf(file, a, both, { direct: this.#direct, periodic }),
        ...notCovered,
        ...serialGaps(reference, faults, this.#hasKeys(faultFree)).map(this.#context.redact),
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
          serialProblem(reference, faults),
      ].filter((one) => one !== undefined),
    };
  }

  /** The runs with which those of a reused process are compared. @throws {Inconclusive} */
  async #withNewProcesses(a: WarmUp, b: WarmUp | undefined): Promise<FirstRuns> {
    const both = b === undefined ? [a] : [a, b];
    const scope = joinScopes(both.map((one) => one.scope));
    const background = await findBackground(this.#context, a, scope);
    const lock = {
      scope,
      lockNames: [...new Set(both.flatMap((one) => one.lockNames))],
      profile: { ...profileWith(background, a), ...(b && { b: profileWith(background, b, []) }) },
    };
    const settings = serialSettings(this.#context.file, lock, both);
    const early = { ...lock, serialRuns: new SerialRuns(this.#context, settings) };
    this.#shareEvidence({ ...early, idle: new Set(), background: new Map() });
    const sequence = await this.#inSequence(early, 'A');
    const profile = profileWith(background, a, [triggeredRun(sequence.instance)]);
    const model = { ...early, profile: { ...lock.profile, ...profile } };
    const slow = await this.#slowRun(model, a.section);
    if (b?.result !== undefined) {
      const operation = recordOperation('B', b.instance, model, model.serialRuns.encoder);
      const result = { ...b.result, order: 'B', operations: { B: operation } } as const;
      this.#coldRuns.B.push({ exchanges: b.instance.gate.trace.exchanges, result });
    }
    const usual = this.#compareRuns({ ...a, profile }, sequence, slow, background);
    return { model, sequence, slow, usual, settings };
  }

  #shareEvidence(cold: Omit<ColdBehavior, 'coldRuns'>): void {
    if (this.#pool !== undefined) this.#pool.evidence.cold = { ...cold, coldRuns: this.#coldRuns };
  }

  /** Separates the work from what a service sends on its own. @throws {Inconclusive} */
  #compareRuns(
    { profile, section, scope }: WarmUp,
    { first, second, faultFree, violations }: Sequence,
    slow: readonly Exchange[],
    { untriggered }: Background,
  ): Usual {
    const loops = this.#facts().kind === 'looping';
    const foundNoWork = loops && profile.takesLock && !second.some((one) => one.lockEffect);
    const workless = foundNoWork ? second : profile.consumesQueue === true ? untriggered : [];
    const idle = new Set([
      ...idleSignatures(workless, [...first, ...slow]),
      ...startupSignatures(loops ? [] : workless, [...first, ...slow]),
      ...(profile.housekeeping?.keys() ?? []),
    ]);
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

  #hasKeys(exchanges: readonly Exchange[]): boolean {
    return exchanges.some(
      ({ request }) => idempotencyKeyOf(this.#context, request.http) !== undefined,
    );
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
    symmetric: boolean,
  ): Promise<void> {
    const { file } = this.#context;
    const overlaps = faults.includes('overlap');
    const compares = serialRules(file).some(({ under }) =>
      under.some((one) => faults.includes(one)),
    );
    if (!symmetric && (compares || (file.app.b !== undefined && (overlaps || wantsReuse(file))))) {
      await this.#pool?.prepare();
      const { violations } = await this.#inSequence(model, 'B', usual);
      // Otherwise an invariant that depends on the order would look like a race.
      if (overlaps) requireNone(violations, 'after B ran before A');
    }
    if (compares)
      await this.#further.run(model, overlaps && this.#facts().canShareProcess, this.#pool);
  }

  #recordAlone(instance: Instance, result: ColdRun['result']): void {
    const { file } = this.#context;
    const failure = (this.#failure ??= failsAlone(file, instance));
    // Trials can still violate another invariant, but `serial` would compare two failures.
    if (failure !== undefined && serialRules(file).length > 0)
      throw new Inconclusive(failure.code, failure.message, failure.hint);
    if (instance.isReused) return;
    for (const name of file.app.b === undefined ? (['A', 'B'] as const) : [instance.name])
      this.#coldRuns[name].push({ exchanges: [...instance.gate.trace.exchanges], result });
  }

  /** A trial runs two instances, so the invariants must hold when two run without a fault. */
  #inSequence(model: Model, name: InstanceName, usual?: UsualRequests): Promise<Sequence> {
    const work = async (execution: Execution): Promise<Sequence> => {
      const recorder = new SequenceRecorder(
        this.#context,
        execution,
        model,
        model.serialRuns.encoder,
      );
      const noteRun = await this.#further.watch();
      if (this.#pool?.hasStarted !== true) await recorder.record('');
      const instance = await this.#runAlone(execution, model, name, recorder);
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
      const violations: Violation[] = [];
      await recorder.record(orderFrom(name), async () => {
        violations.push(
          ...(await checkFinalState(
            this.#context,
            execution,
            usual ?? { faultFree, periodic: [] },
          )),
        );
        violations.push(...(await checkInvariants(this.#context, 'during')));
      });
      model.serialRuns.add(...recorder.runs);
      await noteRun(recorder.runs);
      const second = faultFree.filter((one) => one.instance === other);
      return { first, second, instance, faultFree, violations };
    };
    const label = name === 'A' ? 'sequence' : 'sequence-b';
    return executeBaseline(this.#context, model, label, work, this.#pool);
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
    return this.#execute(model, 'slow', async (execution) => {
      const { encoder } = model.serialRuns;
      const recorder = new SequenceRecorder(this.#context, execution, model, encoder);
      const { gate } = await this.#runAlone(execution, model, name, recorder, delayOf);
      model.serialRuns.add(...recorder.runs);
      return gate.trace.exchanges;
    });
  }

  #execute<T>(
    model: ProgramModel,
    name: string,
    work: (execution: Execution) => Promise<T>,
  ): Promise<T> {
    return executeBaseline(this.#context, model, name, work);
  }

  async #runAlone(
    execution: Execution,
    { profile }: Model,
    name: InstanceName,
    recorder: SequenceRecorder,
    delayMs?: (exchange: Exchange) => number,
  ): Promise<Instance> {
    const instance = await startWatched(execution, name, this.#direct, {
      delayMs,
      untriggered: true,
    });
    const { housekeeping, triggerWaits } = profileFor(profile, name);
    if (housekeeping?.size && triggerWaits && !instance.isReused)
      await untilSettled(execution, instance, [...housekeeping.keys()]);
    instance.allowTrigger();
    const { file, env, environment } = this.#context;
    // The warm-up may have missed a brief connection.
    const mayStray = outsideDatabases(file, env).length > 0;
    await execution
      .finish()
      .finally(mayStray ? watchDirectConnections(instance, this.#direct) : null);
    await requireNoBypass(this.#direct, environment);
    requireNoStrayDatabase(this.#direct, this.#context);
    await recorder.record(name);
    this.#recordAlone(instance, recorder.runs.at(-1));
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
