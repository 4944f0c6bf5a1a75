/** Runs the trials of one part of a test: the batches of all faults in their order, and the confirmations. */
import { DistinctTrials } from './distinct-trials.ts';
import { FaultSweep, type SweepOptions, type Trials } from './fault-sweep.ts';
import { ranking, selectTrials, type TrialSelections } from './selection.ts';
import pLimit, { type LimitFunction } from 'p-limit';
import { isOverloaded } from '../../base/platform/processes/load.ts';
import { getOrInsert } from '../../base/domain/get-or-insert.ts';
import { amount } from '../../base/domain/amount.ts';
import type { AppFaultName } from '../../chaos/model/app-faults.ts';
import type { TrialReport, TrialSpec } from '../../chaos/model/app-report.ts';
import { trialId } from '../../chaos/model/trial-names.ts';
import type { Baseline } from '../baseline/baseline.ts';
import { isExplainedFailure } from './confirmations.ts';
import { Confirmer } from './confirmer.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { isCoreFault } from '../../chaos/model/core.ts';
import type { FinishedTrial } from '../strategies/strategy.ts';
import { TrialProgress, LiveNotes } from './progress.ts';
import { TrialForecast, type BatchNoun } from './trial-forecast.ts';
import { kindOf, TrialQueue, type QueueLimits, type Ticket } from './trial-queue.ts';
import { Concurrency, type ConcurrencyPlan } from './concurrency.ts';
import { timeLeftMs } from './time-left.ts';
import { TrialTimes } from './trial-times.ts';
import type { ServerSets } from './server-sets.ts';
import { KnownCauses } from './known-causes.ts';
import {
  announceServerTrials,
  expectedCosts,
  movesToLab,
  type ServerTrialOptions,
} from './server-trials.ts';
import type { KeptProcesses } from '../reuse/kept-processes.ts';
import { mayWait } from './implied-waiter.ts';
import { findPlan } from './find-plan.ts';
import { failsOnBreach, failures } from '../../chaos/result/trial.ts';
import { isServerFault, testTraitsOf } from '../../chaos/fault-table/table.ts';
import { SweepGaps } from './sweep-gaps.ts';
import type { RewrittenFiles } from '../../chaos/store/rewritten-files.ts';
import type { SavedTrials } from './saved-trials.ts';
import { PartTrials } from './part-trials.ts';
import { TrialOrder } from './trial-order.ts';
import { TrialRunner, type TrialRunnerOptions, type SharedState } from './trial-runner.ts';

export interface SchedulerOptions extends SweepOptions, ServerTrialOptions, TrialRunnerOptions {
  /** See `TrialOrder`. */
  readonly likeliestFirst?: boolean | undefined;
  readonly savedTrials?: SavedTrials | undefined;
  readonly rewrittenFiles?: RewrittenFiles | undefined;
}

export interface TrialServers extends Pick<ConcurrencyPlan, 'active' | 'waitsAside'> {
  readonly sets: ServerSets<KeptProcesses>;
}

/** The same problem is likely to recur, and each timeout is expensive. */
const maxTimeouts = 3;
const progressEveryMs = 500;
const noTrials = { singles: [], realPauses: [] };

/** Its results stay available if `run` is interrupted. */
export class Scheduler {
  readonly gaps = new SweepGaps();
  readonly equivalent = { count: 0, points: [] as string[] };
  /** The faults whose selected trials and confirmations have all run. */
  readonly finishedFaults = new Set<AppFaultName>();
  readonly #selections: TrialSelections;
  readonly #stoppedFaults = new Set<AppFaultName>();
  readonly #testbed: Testbed;
  readonly #baseline: Baseline;
  readonly #options: SchedulerOptions & SharedState;
  readonly #runner: TrialRunner;
  readonly #queue: TrialQueue<KeptProcesses>;
  readonly #concurrency: Concurrency<KeptProcesses>;
  readonly #times: TrialTimes;
  readonly #forecast: TrialForecast;
  readonly #progress: TrialProgress;
  /** By fault, in the order of their plans. */
  readonly #reports: ReadonlyMap<AppFaultName, TrialReport[]>;
  readonly #confirmer: Confirmer;
  readonly #confirming = pLimit(1);
  readonly #causes = new KnownCauses();
  readonly #notes: LiveNotes;
  readonly #order: TrialOrder;
  readonly #saved: PartTrials;
  readonly #sweeps = new Map<AppFaultName, FaultSweep>();
  /** The results of the scripts by ID, so that those trials do not run twice. */
  readonly #scripted = new Map<string, FinishedTrial>();

  constructor(
    testbed: Testbed,
    baseline: Baseline,
    options: SchedulerOptions & SharedState,
    servers: TrialServers,
  ) {
    this.#testbed = testbed;
    this.#baseline = baseline;
    this.#options = options;
    this.#selections = selectTrials(baseline, options);
    this.#notes = new LiveNotes(testbed);
    const costs = expectedCosts(testbed, baseline, options);
    const times = (this.#times = new TrialTimes(costs));
    // The trials of a worker or a leader are slow, and its bugs usually need a lost lease.
    const takesTurns = options.failFast && baseline.unit.isUnprompted;
    this.#queue = new TrialQueue({ ...servers, times, faults: baseline.faults, takesTurns });
    const warmUpMs = baseline.keepsProcesses ? 2 * baseline.profile.startupMs : 0;
    this.#concurrency = new Concurrency(this.#queue, times, { ...servers, warmUpMs });
    this.#forecast = new TrialForecast(options.maxPairs ?? Infinity);
    this.#progress = new TrialProgress(this.#forecast, (left) => {
      const work = times.workLeft(left, this.#concurrency.limits.pause > 0);
      return timeLeftMs(work, this.#concurrency.capacityFor(work)) + costs.laterMs;
    });
    const overlapsShortWaits = servers.waitsAside.pause;
    this.#order = new TrialOrder(baseline, ranking(baseline), { ...options, overlapsShortWaits });
    options.rewrittenFiles?.afterBaselines();
    this.#saved = new PartTrials(options.savedTrials, testbed, baseline);
    this.#reports = new Map(baseline.faults.map((fault) => [fault, []]));
    this.#runner = new TrialRunner({
      baseline,
      options,
      queue: this.#queue,
      notes: this.#notes,
      finished: () => this.trials,
      hasStopped: (fault) => this.#reasonToStop(fault) !== undefined,
      runsInLab: (plan) =>
        movesToLab(testbed, plan.fault, options) && !this.#sweepOf(plan.fault).isScripted(plan),
      show: (activity) => {
        this.#show(activity);
      },
    });
    this.#confirmer = new Confirmer({
      reports: this.#reports,
      leaseMs: baseline.profile.leaseMs,
      endsAtMs: options.endsAtMs,
      failFast: options.failFast,
      notes: this.#notes,
      saved: this.#saved,
      runWithNaturalExpiry: (trial) => this.#runner.runWithNaturalExpiry(trial),
    });
  }

  /** IDs of the selected trials, of any shard, whose points do not depend on timing. */
  get expected(): readonly string[] {
    return [...this.#sweeps.values()].flatMap(({ expected }) => expected);
  }

  get confirmations(): readonly TrialReport[] {
    return this.#confirmer.confirmations;
  }

  get trials(): readonly TrialReport[] {
    return [...this.#reports.values()].flat();
  }

  /** Including the confirmations. */
  get results(): readonly TrialReport[] {
    return [...this.trials, ...this.confirmations];
  }

  async run(): Promise<void> {
    const { faults } = this.#baseline;
    for (const fault of faults) {
      const isNamed = this.#options.only !== undefined;
      this.#forecast.plan(fault, isNamed ? noTrials : this.#sweepOf(fault).planned);
    }
    this.#notes.add('no work', this.#baseline.lacksWork);
    this.#concurrency.adjust(this.#forecast.left);
    const ticker = setInterval(() => {
      this.#concurrency.adjust(this.#forecast.left);
      this.#show();
    }, progressEveryMs);
    try {
      // With one set of servers, the situations run in turn, so that a replica stays down for all its trials.
      const situations = ({ active }: QueueLimits): number => (active > 1 ? Infinity : 1);
      await this.#settle([this.#concurrency.withLimit(situations, (one) => this.#runFaults(one))]);
      for (const fault of faults) await this.#repeatBreach(fault);
    } finally {
      clearInterval(ticker);
      await this.#queue.sets.untilOpened();
      if (performance.now() >= this.#options.endsAtMs)
        for (const fault of faults) this.#confirmer.acceptUnrepeated(fault, () => 'deadline');
    }
  }

  /** After a failure, it starts no further trial, and waits for those that are running. */
  async #settle<T>(promises: readonly Promise<T>[]): Promise<T[]> {
    try {
      return await Promise.all(promises);
    } catch (error) {
      this.#queue.fail(error);
      await Promise.allSettled(promises);
      throw error;
    }
  }

  #show(activity = this.#progress.activity): void {
    this.#progress.activity = activity;
    this.#testbed.onProgress(this.#progress.text());
  }

  async #runFaults(inTurn: LimitFunction): Promise<void> {
    const { faults } = this.#baseline;
    const { only, failFast } = this.#options;
    await announceServerTrials(this.#testbed, this.#baseline, this.#selections, this.#options);
    this.#noteBaselineGaps();
    const situations: readonly AppFaultName[] =
      only === undefined ? faults.filter(isCoreFault) : [];
    const waitsAside = this.#concurrency.limits.pause > 0;
    // With `--fail-fast`, a violation that needs no fault is reported first.
    const isScriptFirst = !failFast || faults.every(isCoreFault);
    if (isScriptFirst)
      await this.#settle(situations.map((fault) => inTurn(() => this.#sweepOf(fault).runScript())));
    const runQuickTrials = async (fault: AppFaultName): Promise<void> => {
      if (!situations.includes(fault)) await this.#complete(fault);
      else if (!isServerFault(fault)) await this.#sweepOf(fault).runOrderings();
      else if (!isScriptFirst) await this.#sweepOf(fault).runScript();
    };
    const runRest = async (): Promise<void> => {
      await this.#settle(faults.map(runQuickTrials));
      const limit = waitsAside ? pLimit(Infinity) : inTurn;
      await this.#settle(situations.map((fault) => limit(() => this.#complete(fault))));
    };
    // The waits overlap the other trials. But a violation could only be confirmed after them.
    const early = waitsAside && !failFast ? situations : [];
    await this.#settle<unknown>([
      ...early.map((fault) => this.#sweepOf(fault).runRealPauses()),
      runRest(),
    ]);
  }

  #noteBaselineGaps(): void {
    const { faults, longLoop, profile } = this.#baseline;
    const { only, maxPoints } = this.#options;
    if (longLoop !== undefined && only === undefined)
      this.gaps.noteLongLoop(longLoop, faults, maxPoints);
    const testsClient = faults.some((fault) => testTraitsOf(fault).testsClient);
    if (testsClient && profile.outlivesLease && isOverloaded()) this.gaps.noteSlowBaseline();
  }

  /** Runs every trial of the fault that has not run yet, and confirms its violations. */
  async #complete(fault: AppFaultName): Promise<void> {
    const { only } = this.#options;
    if (fault !== 'waiter' || (await this.#mayWait())) {
      await (only === undefined ? this.#sweepOf(fault).runAll() : this.#runNamed(fault, only));
      await this.#confirming(() => this.#confirmer.confirm(fault));
    }
    this.#forecast.end(fault);
    const hasEndedEarly = this.#stoppedFaults.has(fault) || this.#testbed.signal.aborted;
    if (!hasEndedEarly) this.finishedFaults.add(fault);
  }

  #sweepOf(fault: AppFaultName): FaultSweep {
    const context = {
      baseline: this.#baseline,
      options: this.#options,
      gaps: this.gaps,
      run: this.#runEach.bind(this, fault),
      hasStopped: () => this.#stoppedFaults.has(fault),
    };
    const selection = this.#selections.get(fault) ?? { selected: [], script: [], plannedCount: 0 };
    return getOrInsert(this.#sweeps, fault, () => new FaultSweep(fault, selection, context));
  }

  /** The single trials of `overlap` show whether the program waits for its lock. */
  async #mayWait(): Promise<boolean> {
    const hasOverlaps = this.#options.only === undefined && this.#reports.has('overlap');
    return mayWait(this.#baseline, hasOverlaps ? await this.#sweepOf('overlap').runSingles() : []);
  }

  async #runNamed(fault: AppFaultName, only: string): Promise<void> {
    const plans: TrialSpec[] = [];
    const runSingle = (plan: TrialSpec): Promise<FinishedTrial> => this.#runner.runNext(plan);
    for (const id of new Set(only.split(','))) {
      if (id.startsWith(`${fault}:`))
        plans.push(await findPlan(this.#baseline, fault, id, runSingle));
    }
    await this.#runEach(fault, 'trial', new DistinctTrials(plans, [], false));
  }

  /** A breach was only a warning, but a later trial has shown that the data depends on the lock. */
  async #repeatBreach(fault: AppFaultName): Promise<void> {
    const reports = this.#reports.get(fault) ?? [];
    const trial = reports.find(({ breaches }) => breaches !== undefined);
    if (!trial || !failsOnBreach(fault, this.#baseline.namedFaults, this.trials)) return;
    if (failures(reports).length > 0) return;
    const again = await this.#runAndSave(trial, this.#order.ticketFor(trial));
    if (again?.report.outcome !== 'violated') return;
    reports[reports.indexOf(trial)] = again.report;
    await this.#confirmer.confirm(fault);
  }

  /** @returns those that ran, in the order in which they were planned */
  async #runEach(
    fault: AppFaultName,
    noun: BatchNoun,
    batch: DistinctTrials,
    isScript = false,
  ): Trials {
    const reports = this.#reports.get(fault) ?? [];
    const waits = batch.pending[0] && this.#order.waitOf(batch.pending[0]);
    if (!isScript) this.#forecast.begin(fault, noun, batch);
    const isKnown = (plan: TrialSpec): boolean =>
      this.#scripted.has(trialId(plan)) || this.#saved.has(plan);
    const next = (): TrialSpec | undefined => batch.next(this.#order.rankOf, isKnown);
    const work = async (): Promise<void> => {
      for (let plan = next(); plan; plan = next()) {
        const ticket = this.#order.ticketFor(plan, isScript);
        const scripted = this.#scripted.get(trialId(plan));
        const result = scripted ?? (await this.#resultOf(plan, ticket));
        if (result === undefined) return;
        batch.finish(plan, result);
        moveToEnd(reports, batch.finished);
        if (scripted !== undefined) continue;
        if (isScript) this.#scripted.set(trialId(plan), result);
        this.#causes.note(result.report, !isScript);
        this.#notes.addFindings(result.report);
        this.#progress.finish(result);
        if (this.#options.failFast) await this.#confirming(() => this.#confirmer.confirm(fault));
      }
    };
    // A trial is chosen only when it can start, because a result may show that it need not run.
    const workersFor = (limits: QueueLimits): number =>
      Math.max(limits.active, waits === undefined ? 0 : limits[waits]);
    try {
      await this.#concurrency.withLimit(workersFor, (limit) =>
        this.#settle(Array.from({ length: this.#concurrency.maxTrials }, () => limit(work))),
      );
      return batch.finished;
    } finally {
      const { pending, skipped } = batch;
      this.equivalent.count += skipped.length;
      this.equivalent.points.push(...skipped.filter(({ pair }) => !pair).map(trialId));
      const reason = this.#reasonToStop(fault) ?? 'the test ended early';
      if (pending.length > 0 && !isScript) {
        this.#stoppedFaults.add(fault);
        this.#forecast.end(fault);
        this.gaps.notCovered.push(
          `${amount(pending.length, `${fault} ${noun}`)} not run (${reason}).`,
        );
      }
    }
  }

  async #resultOf(plan: TrialSpec, ticket: Ticket): Promise<FinishedTrial | undefined> {
    const saved = this.#saved.find(plan);
    if (saved === undefined) return this.#runAndSave(plan, ticket);
    return { ...saved, report: this.#options.timelines.limit(saved.report) };
  }

  async #runAndSave(plan: TrialSpec, ticket: Ticket): Promise<FinishedTrial | undefined> {
    const result = await this.#runner.run(plan, ticket);
    if (result === undefined) return undefined;
    this.#times.finish(kindOf(ticket));
    this.#saved.add(result);
    this.#options.rewrittenFiles?.afterTrial();
    return result;
  }

  #reasonToStop(fault: AppFaultName): string | undefined {
    if (this.trials.filter(({ problem }) => problem?.code === 'timeout').length >= maxTimeouts)
      return `${maxTimeouts} trials timed out`;

    const { failFast, maxPairs, only } = this.#options;
    if (failFast && this.results.some(isExplainedFailure)) return '--fail-fast';
    // Operations have many combinations, and each trial of a worker or a leader waits for its timers.
    const isOneOfMany = this.#testbed.file.pair !== undefined && fault === 'overlap';
    const isSlow = isOneOfMany || this.#baseline.unit.isUnprompted;
    const mayEnd = isSlow && (maxPairs ?? only) === undefined;
    return mayEnd ? this.#causes.reasonToStop : undefined;
  }
}

/** Gives the reports the order of their plans. One that is listed already keeps what a confirmation has added. */
function moveToEnd(reports: TrialReport[], finished: readonly FinishedTrial[]): void {
  const byId = new Map(reports.map((report) => [report.id, report]));
  const own = finished.map(({ report }) => byId.get(report.id) ?? report);
  for (const { id } of own) byId.delete(id);
  reports.splice(0, Infinity, ...byId.values(), ...own);
}
