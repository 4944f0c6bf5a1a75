/** Runs the program without a fault, to find its lock and its points. */
import { needsSlowRun, PlainRuns, type Sequence } from './plain-runs.ts';
import { readChannelFacts } from './channel-facts.ts';
import type { ChannelFacts } from '../traffic/footprints.ts';
import type { KeptProcesses } from '../reuse/kept-processes.ts';
import { type ColdBehavior, ignoredWriteMatcher } from '../reuse/kept-state.ts';
import type { TimingProfile } from '../instance/profile.ts';
import type { TriggeredRun } from '../traffic/background.ts';
import {
  doubtfulTimers,
  findIdleRun,
  profileWith,
  triggeredRun,
  type IdleRun,
  type SurveyRun,
  confirmTimers,
} from './idle-run.ts';
import { recordOperation } from '../engine/operations.ts';
import type { UsualBehavior } from '../engine/trial-executor.ts';
import { idempotencyKeyOf } from '../engine/data-state.ts';
import { SerialRuns } from '../engine/serial-runs.ts';
import { isOtherProgram, serialRules } from '../file/schema.ts';
import { renamedNames, serialGaps, serialProblem } from '../verdict/serial-coverage.ts';
import type { AppProblem, InstanceName } from '../../chaos/model/app-report.ts';
import { requireDetectable, type UsualRequests } from '../engine/at-most-once.ts';
import { missingWork, requireNone, requireRepeatable } from './checks.ts';
import { sequenceProblem } from './serial-violation.ts';
import { limitsOf, missingTask } from './limits.ts';
import {
  backgroundSignatures,
  pointsOf,
  startupSignatures,
  warmPoints,
  type Points,
} from './points.ts';
import type { Testbed } from '../testbed/testbed.ts';
import type { FaultSelection } from './fault-selection.ts';
import type { Exchange } from '../traffic/trace.ts';
import { joinScopes } from '../lock/grant.ts';
import { requireEffectivePause } from './pause-check.ts';
import { wantsReuse } from '../instance/sharing.ts';
import { serialSettings, type FurtherRuns, chooseSecondStart } from './further-runs.ts';
import { comparesData } from '../record/result.ts';
import { type SerialModel, baselineRun } from './serial-sequences.ts';
import {
  requireDependenciesUsed,
  requireBothCallers,
  missingLock,
  type RunnableFaults,
} from './survey-checks.ts';
import { testTraitsOf } from '../../chaos/fault-table/table.ts';
import { withLeftLock } from './left-lock.ts';
import { CycleRefuted, requireCycle, sameCycles, type TermReason } from './cycle-check.ts';
import { requireNamedLocks, requireUnit, unitRefuted } from './declared-keys.ts';
import { firstRunOf, withoutCycle } from './find-cycle.ts';
import { withoutRepeats } from './find-rounds.ts';
import { unitTraitsOf } from '../unit/kinds.ts';
import { factsOfRun } from './run-facts.ts';
import type { WarmUp } from './warm-up.ts';

export interface Baseline
  extends UsualBehavior, ColdBehavior, Points, Pick<FaultSelection, 'faults' | 'skippedFaults'> {
  readonly namedFaults: FaultSelection['namedFaults'];
  /** The requests of A's work, before B started. */
  readonly work: readonly Exchange[];
  readonly furtherRuns: FurtherRuns;
  /** Set if equivalent `overlap` schedules can be recognized. */
  readonly channels: ChannelFacts | undefined;
  /** A process has been shown to do the work of A twice. */
  readonly keepsProcesses: boolean;
  /** The columns and fields in which `serial` accepts other generated values. */
  readonly renamed: readonly string[];
  readonly notCovered: readonly string[];
  /** Set if B has no work of its own. It says what the trials then wait for. */
  readonly lacksWork: string | undefined;
  /** They prevent a pass, but trials can still find a violation. */
  readonly problems: readonly AppProblem[];
}

interface FirstRuns {
  readonly model: SerialModel;
  readonly sequence: Sequence;
  readonly slow: readonly Exchange[];
  readonly usual: Usual;
  readonly settings: ReturnType<typeof serialSettings>;
}

type Usual = Pick<Baseline, 'background' | 'timers' | 'periodic'> & {
  readonly recurring: readonly string[] | undefined;
  /** The signatures that the handler sends as well as a timer. */
  readonly shared: readonly string[];
};

/** Two of several operations. What concerns the application as a whole has been checked. */
export interface SurveyedPair {
  readonly a: SurveyRun;
  readonly b: SurveyRun | undefined;
}

export class BaselineRuns {
  readonly #testbed: Testbed;
  readonly #pool: KeptProcesses;
  readonly #firstRun: WarmUp | undefined;
  #runs: PlainRuns;

  /**
   * @param pool keeps the processes of a service for the later runs, and for the trials
   * @param firstRun that of A, if it has taken place
   */
  constructor(pool: KeptProcesses, firstRun?: WarmUp) {
    this.#firstRun = firstRun;
    this.#testbed = pool.testbed;
    this.#pool = pool;
    this.#runs = new PlainRuns(pool);
  }

  /** @throws {Inconclusive} */
  async run(selection: FaultSelection, surveyed?: SurveyedPair): Promise<Baseline> {
    if (surveyed) return this.#study(selection, { ...surveyed, ...selection }, true);
    const baseline = await this.#findAndStudy(selection);
    if (baseline.problems.length === 0) requireUnit(this.#testbed.file, baseline.profile);
    return baseline;
  }

  /** @throws {Inconclusive} */
  async #findAndStudy(selection: FaultSelection): Promise<Baseline> {
    const first = await this.#firstRuns(selection);
    const asTerms = async (): Promise<typeof first> => ({
      ...first,
      a: await withoutCycle(this.#testbed, first.a),
      b: first.b && (await withoutCycle(this.#testbed, first.b)),
    });
    if (!sameCycles(first.a, first.b)) return this.#study(selection, await asTerms(), false);
    const { unit } = this.#testbed.file.app;
    const { cycle } = first.a.profile;
    if (unit === 'term' && cycle?.kind === 'task') {
      const declared = { note: 'the file has "unit: term"', needsTask: !cycle.isClaimed };
      return this.#study(selection, await asTerms(), false, declared);
    }
    return this.#study(selection, first, false).catch(async (error: unknown) => {
      if (!(error instanceof CycleRefuted)) throw error;
      if (unit !== undefined && unit !== 'term') throw unitRefuted(unit, error);
      await this.#pool.clear();
      this.#runs = new PlainRuns(this.#pool);
      return this.#study(selection, await asTerms(), false, error);
    });
  }

  /** @throws {Inconclusive} */
  async #study(
    selection: FaultSelection,
    { a, b, faults: runnable, skippedFaults, problem }: SurveyedPair & RunnableFaults,
    surveyed: boolean,
    termReason?: TermReason,
  ): Promise<Baseline> {
    const { file, redact } = this.#testbed;
    const { model, sequence, slow, usual, settings } = await this.#withNewProcesses(a, b, runnable);
    const { first, instance, faultFree } = sequence;
    const inSequence = await sequenceProblem(this.#pool, model, sequence.violations);
    const faults = inSequence === undefined ? runnable : ['overlap'];
    const { background, timers, recurring, periodic } = usual;
    const coldRuns = withoutRepeats([first, slow], model.profile);
    const cold = pointsOf(coldRuns, background, recurring, usual.shared);
    this.#shareEvidence({ ...model, background, backgroundReads: cold.backgroundReads });
    const requests = { faultFree, periodic };
    const reversed = await this.#inOtherOrders(model, faults, requests, settings.symmetric);
    // Otherwise an invariant that depends on the order would look like a race.
    if (inSequence === undefined) requireNone(reversed, 'after B and then A ran, without a fault');
    const warm = await this.#warmRun();
    const optionalWrites = first.filter(ignoredWriteMatcher(model));
    const { notCovered, ...points } = warmPoints(cold, warm, background, optionalWrites);

    const { reference } = model.serialRuns.basis;
    if (faults.includes('pause')) await this.#checkPause(model, points);
    const hasKeys = faultFree.some(({ request }) => idempotencyKeyOf(this.#testbed, request.http));
    const needsLock = faults.some((fault) => testTraitsOf(fault).needsLock);
    const noWork = missingWork(file, faultFree, instance, model, needsLock);
    return {
      faults,
      skippedFaults,
      ...requests,
      background,
      timers,
      ...model,
      ...points,
      ...this.#facts(),
      ...factsOfRun(this.#testbed, model, sequence),
      lacksWork: missingTask(this.#testbed, model, sequence, termReason),
      namedFaults: selection.namedFaults,
      failsInSequence: inSequence !== undefined,
      leaderWork: settings.leaderWork,
      furtherRuns: this.#runs.further,
      lastingCauses: new Set(),
      ...this.#runs.cold,
      channels: await readChannelFacts(this.#testbed, model.profile),
      keepsProcesses: warm !== undefined,
      renamed: renamedNames(reference).map(redact),
      notCovered: [
        ...[...limitsOf(this.#testbed, a, b ? [a, b] : [a], periodic)].map(redact),
        ...notCovered,
        ...serialGaps(reference, faults, hasKeys).map(redact),
      ],
      problems: [
        this.#runs.failure,
        inSequence,
        surveyed ? undefined : (problem ?? noWork ?? serialProblem(reference, faults)),
      ].filter((one) => one !== undefined),
    };
  }

  /** @throws {Inconclusive} */
  async #firstRuns(selection: FaultSelection): Promise<SurveyedPair & RunnableFaults> {
    const { file } = this.#testbed;
    const a = await withLeftLock(
      this.#testbed,
      await firstRunOf(this.#testbed, 'A', this.#firstRun),
    );
    const b = file.app.b && (await firstRunOf(this.#testbed, 'B'));
    if (b !== undefined && file.pair !== undefined)
      requireBothCallers([[a.instance, b.instance]], this.#testbed);
    requireNamedLocks(this.#testbed, b ? [a, b] : [a]);
    const runnable = missingLock(this.#testbed, selection, a, b ?? a);
    requireDependenciesUsed(file, b ? [a, b] : [a]);
    return { a, b, ...runnable };
  }

  /** Unless the pool has adopted processes, these are the runs with which a reused one is compared. @throws {Inconclusive} */
  async #withNewProcesses(
    a: SurveyRun,
    b: SurveyRun | undefined,
    faults: Baseline['faults'],
  ): Promise<FirstRuns> {
    const both = b === undefined ? [a] : [a, b];
    const scope = joinScopes(both.map((one) => one.scope));
    const idleRun = (a.idleRun ??= await findIdleRun(this.#testbed, a, scope));
    const lock = {
      scope,
      lockNames: [...new Set(both.flatMap((one) => one.lockNames))],
      profile: {
        ...profileWith(idleRun, a),
        ...(b && { b: await this.#profileOf('B', b, idleRun, []) }),
      },
    };
    const settings = serialSettings(this.#testbed.file, lock, both);
    this.#runs.firstStates = { A: a.result?.state, B: b?.result?.state };
    const early = { ...lock, serialRuns: new SerialRuns(this.#testbed, settings) };
    this.#shareEvidence({ ...early, background: new Set(), backgroundReads: new Map() });
    if (!this.#pool.isOnProbation)
      this.#runs.further.secondStart = await chooseSecondStart(
        this.#testbed,
        lock.profile,
        both,
        idleRun.recurring,
      );
    const sequence = await requireCycle(this.#testbed, a, () => this.#runs.inSequence(early, 'A'));
    const profile = await this.#profileOf('A', a, idleRun, [triggeredRun(sequence.instance)]);
    const model = { ...early, profile: { ...lock.profile, ...profile } };
    // Only the first pair of an operation needs the slow run.
    if (a.studied !== undefined) this.#addColdRun('A', a, model);
    const isRepeated = settings.symmetric && comparesData(settings.serial, faults);
    const slowRun = async (): Promise<readonly Exchange[]> =>
      needsSlowRun(profile, isRepeated) ? this.#runs.slowRun(model, a.section) : sequence.first;
    const { slow } = (a.studied ??= { profile, slow: await slowRun() });
    if (b !== undefined) this.#addColdRun('B', b, model);
    const usual = this.#compareRuns({ ...a, profile }, sequence, slow, idleRun);
    return { model, sequence, slow, usual, settings };
  }

  /** @param runs those after the warm-up @throws {Inconclusive} */
  async #profileOf(
    name: InstanceName,
    first: SurveyRun,
    idleRun: IdleRun,
    runs: readonly TriggeredRun[],
  ): Promise<TimingProfile> {
    if (first.studied !== undefined) return first.studied.profile;
    const doubtful = doubtfulTimers(idleRun, first, runs);
    if (doubtful.length > 0 && this.#testbed.file.app.replicas === 1) await this.#pool.clear();
    const timers = await confirmTimers(this.#testbed, name, first, doubtful);
    return profileWith(idleRun, first, runs, timers);
  }

  #addColdRun(name: InstanceName, { instance, result }: SurveyRun, model: SerialModel): void {
    if (result === undefined) return;
    const operation = recordOperation(instance.name, instance, model, model.serialRuns.encoder);
    this.#runs.cold.coldRuns[name].push({
      exchanges: instance.valve.trace.exchanges,
      result: { ...result, order: name, operations: { [name]: operation } },
    });
  }

  /** The requests of A in a process that has run before, if it can be reused. */
  async #warmRun(): Promise<readonly Exchange[] | undefined> {
    this.#pool.evidence.forgetDifferencesOfB();
    await this.#pool.prepare();
    return this.#pool.evidence.warmRuns.get('A');
  }

  #shareEvidence(cold: Omit<ColdBehavior, keyof PlainRuns['cold']>): void {
    this.#pool.evidence.cold = { ...cold, ...this.#runs.cold };
  }

  /** Separates the work from what a service sends on its own. @throws {Inconclusive} */
  #compareRuns(
    { profile, section, scope }: SurveyRun,
    { first, second, faultFree }: Sequence,
    slow: readonly Exchange[],
    { untriggered, background: possible, recurring: timers }: IdleRun,
  ): Usual {
    const loops = unitTraitsOf(this.#testbed.file).isUnprompted;
    const foundNoWork = loops && profile.takesLock && !second.some((one) => one.lockEffect);
    const workless = foundNoWork ? second : profile.consumesQueue === true ? untriggered : [];
    const background = new Set([
      ...backgroundSignatures(workless, [...first, ...slow]),
      ...startupSignatures(loops ? [] : workless, [...first, ...slow]),
      ...(profile.background?.keys() ?? []),
    ]);
    // A timer may fire in the first run only, which is the slowest.
    const work = section.filter(
      ({ signature, renewing }) =>
        !renewing && !background.has(signature) && !profile.renewals.includes(signature),
    );
    requireRepeatable(work, [...first, ...slow], scope);
    const { recurring: writes = [], polls = [] } = profile.routine ?? {};
    const recurring = loops ? [...writes, ...polls] : undefined;
    const periodic = this.#testbed.file.invariants.flatMap(({ 'at-most-once': spec }) =>
      spec !== undefined && requireDetectable(spec, faultFree, slow, recurring) ? spec.name : [],
    );
    const shared = [...timers].filter((one) => possible?.has(one) && !background.has(one));
    return { background, timers, recurring, periodic, shared };
  }

  #facts(): Pick<
    Baseline,
    | 'canShareProcess'
    | 'mustShareProcess'
    | 'checksMemory'
    | 'operations'
    | 'timeoutMs'
    | 'waitTimeoutMs'
    | 'maxLeftBehindMs'
    | 'needsQuorum'
  > {
    const { trigger, after, replicas, timeout } = this.#testbed.file.app;
    const { chaos, lock } = this.#testbed;
    return {
      needsQuorum: chaos.supportOf(lock?.target.kind ?? '').members !== undefined,
      canShareProcess: trigger !== undefined && !isOtherProgram(this.#testbed.file.app),
      mustShareProcess: replicas === 1,
      checksMemory: replicas === 1 || after !== undefined,
      operations: this.#testbed.file.pair,
      timeoutMs: timeout,
      waitTimeoutMs: this.#testbed.file.lock.waitTimeout,
      maxLeftBehindMs: this.#testbed.file.lock.releaseWithin ?? this.#testbed.file.lock.maxLease,
    };
  }

  async #checkPause(model: SerialModel, { points, stable }: Points): Promise<void> {
    const point = points.find((one) => stable.includes(one)) ?? points[0];
    if (this.#testbed.file.app.container === undefined || point === undefined) return;
    const executor = baselineRun(this.#testbed, model, 'pause-check');
    await executor.run(['A'], () => requireEffectivePause(executor, point, model.profile));
  }

  /** @returns the violations after B and then A, if `overlap` is tested */
  async #inOtherOrders(
    model: SerialModel,
    faults: Baseline['faults'],
    usual: UsualRequests,
    symmetric: boolean,
  ): Promise<Sequence['violations']> {
    let reversed: Sequence['violations'] = [];
    const { file } = this.#testbed;
    const overlaps = faults.includes('overlap');
    const compares = comparesData(serialRules(file), faults);
    if (!symmetric && (compares || (file.app.b !== undefined && (overlaps || wantsReuse(file))))) {
      await this.#runs.further.prepareBoth(this.#pool);
      const { violations } = await this.#runs.inSequence(model, 'B', usual);
      if (overlaps) reversed = violations;
    }
    const sharesProcess = overlaps && this.#facts().canShareProcess && file.app.replicas > 1;
    if (compares) await this.#runs.further.run(this.#pool, model, sharesProcess);
    return reversed;
  }
}
