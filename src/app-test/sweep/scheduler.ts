/** Plans the trials of one part of a test: for each fault, its points, follow-ups and confirmations. */
import { DistinctTrials } from './distinct-trials.ts';
import {
  limitsFor,
  mostPairs,
  ranking,
  selectTrials,
  type Depth,
  type TrialLimits,
} from './selection.ts';
import pLimit from 'p-limit';
import { isInShard } from '../../chaos/shards/share.ts';
import { amount } from '../../base/domain/amount.ts';
import type { AppFaultName } from '../../chaos/model/app-faults.ts';
import type { TrialReport, TrialSpec } from '../../chaos/model/app-report.ts';
import { trialId } from '../../chaos/model/trial-names.ts';
import type { Shard } from '../../chaos/model/shard.ts';
import type { Baseline } from '../baseline/baseline.ts';
import { isExplainedFailure } from './confirmations.ts';
import { Confirmer } from './confirmer.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { isSamePoint } from '../strategies/points.ts';
import { strategyOf } from '../strategies/registry.ts';
import { isScriptedPair } from '../strategies/script.ts';
import { isCoreFault } from '../../chaos/model/core.ts';
import type { FinishedTrial } from '../strategies/strategy.ts';
import { TrialProgress, LiveNotes } from './progress.ts';
import { TrialQueue, type Ticket } from './trial-queue.ts';
import { KnownCauses } from './known-causes.ts';
import { announceServerTrials, expectedCosts } from './server-trials.ts';
import type { KeptProcesses } from '../reuse/kept-processes.ts';
import { mayWait } from './implied-waiter.ts';
import { findPlan } from './find-plan.ts';
import { failsOnBreach, failures } from '../../chaos/result/trial.ts';
import { testTraitsOf } from '../../chaos/fault-table/table.ts';
import { SweepGaps } from './sweep-gaps.ts';
import type { SavedTrials } from './saved-trials.ts';
import { PartTrials } from './part-trials.ts';
import { TrialOrder } from './trial-order.ts';
import { TrialRunner, type TrialRunnerOptions, type SharedState } from './trial-runner.ts';

export interface SchedulerOptions extends TrialLimits, TrialRunnerOptions {
  readonly shard: Shard | undefined;
  /** For the estimate: how many trials on the team's servers follow this test. */
  readonly laterTrials?: number | undefined;
  /** See `TrialOrder`. */
  readonly likeliestFirst?: boolean | undefined;
  readonly savedTrials?: SavedTrials | undefined;
  /** Is called when the situations have run their script, if further trials follow. */
  readonly onScriptEnd?: (() => void) | undefined;
}

/** The same problem is likely to recur, and each timeout is expensive. */
const maxTimeouts = 3;
const progressEveryMs = 500;

type Trials = Promise<readonly FinishedTrial[]>;

/** Its results stay available if `run` is interrupted. */
export class Scheduler {
  readonly gaps = new SweepGaps();
  /** IDs of the selected trials, of any shard, whose points do not depend on timing. */
  readonly expected: string[] = [];
  readonly equivalent = { count: 0, points: [] as string[] };
  /** The faults whose selected trials and confirmations have all run. */
  readonly finishedFaults = new Set<AppFaultName>();
  readonly #stoppedFaults = new Set<AppFaultName>();
  readonly #testbed: Testbed;
  readonly #baseline: Baseline;
  readonly #options: SchedulerOptions & SharedState;
  readonly #runner: TrialRunner;
  readonly #queue: TrialQueue<KeptProcesses>;
  readonly #progress: TrialProgress;
  /** By fault, in the order of their plans. */
  readonly #reports: ReadonlyMap<AppFaultName, TrialReport[]>;
  readonly #confirmer: Confirmer;
  readonly #confirming = pLimit(1);
  readonly #causes = new KnownCauses();
  readonly #notes: LiveNotes;
  readonly #order: TrialOrder;
  readonly #saved: PartTrials;
  /** The single trials of `overlap`. They show whether the program waits for its lock. */
  #overlaps: Trials = Promise.resolve([]);
  /** The results of the script by ID, so that the deeper search does not repeat them. */
  readonly #scripted = new Map<string, FinishedTrial>();
  #parallelism = 1;

  constructor(testbed: Testbed, baseline: Baseline, options: SchedulerOptions & SharedState) {
    this.#testbed = testbed;
    this.#baseline = baseline;
    this.#options = options;
    this.#notes = new LiveNotes(testbed);
    // The trials of a worker or a leader are slow, and its bugs usually need a lost lease.
    this.#queue = new TrialQueue(baseline.faults, options.failFast && baseline.unit.isUnprompted);
    this.#progress = new TrialProgress(
      (fault) => mostPairs(fault, baseline, options),
      performance.now(),
      expectedCosts(testbed, options.scriptOnly, options.laterTrials),
    );
    this.#order = new TrialOrder(baseline, ranking(baseline), options);
    this.#saved = new PartTrials(options.savedTrials, testbed, baseline);
    this.#reports = new Map(baseline.faults.map((fault) => [fault, []]));
    this.#runner = new TrialRunner({
      baseline,
      options,
      queue: this.#queue,
      notes: this.#notes,
      finished: () => this.trials,
      hasStopped: (fault) => this.#reasonToStop(fault) !== undefined,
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

  /**
   * @param pools each runs trials as soon as it is ready
   * @param openSpare opens one more, for a trial that mostly waits
   */
  async run(
    pools: readonly Promise<KeptProcesses>[],
    openSpare: (() => Promise<KeptProcesses>) | undefined,
  ): Promise<void> {
    const { faults } = this.#baseline;
    this.#queue.openSpare = openSpare;
    this.#parallelism = pools.length;
    this.#notes.add('no work', this.#baseline.lacksWork);
    const ticker = setInterval(() => {
      this.#show();
    }, progressEveryMs);
    const opened = pools.map(async (pool) => {
      this.#queue.add(await pool);
    });
    try {
      await this.#settle([...opened, this.#runFaults()]);
      for (const fault of faults) await this.#repeatBreach(fault);
    } finally {
      clearInterval(ticker);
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

  async #runFaults(): Promise<void> {
    const { faults } = this.#baseline;
    const { scriptOnly, only, failFast, onScriptEnd } = this.#options;
    await announceServerTrials(this.#testbed, this.#baseline, this.#options);
    // With `--fail-fast`, a violation that needs no fault is reported first.
    const isPlain = only === undefined && (!failFast || faults.every(isCoreFault));
    const situations: readonly AppFaultName[] = isPlain ? faults.filter(isCoreFault) : [];
    // With one set of servers, the situations run in turn, so that a replica is killed only once.
    const inTurn = pLimit(this.#parallelism > 1 ? Infinity : 1);
    await this.#settle(situations.map((fault) => inTurn(() => this.#runFault(fault, 'script'))));
    const rest = faults.filter((one) => !(situations.includes(one) && scriptOnly.includes(one)));
    if (situations.length > 0 && rest.length > 0) onScriptEnd?.();
    await this.#settle(
      rest.map((fault) => this.#runFault(fault, scriptOnly.includes(fault) ? 'script' : 'all')),
    );
  }

  async #runFault(fault: AppFaultName, depth: Depth): Promise<void> {
    const { only } = this.#options;
    if (fault !== 'waiter' || mayWait(this.#baseline, await this.#overlaps)) {
      await (only === undefined ? this.#runSelected(fault, depth) : this.#runNamed(fault, only));
      this.#progress.plan(fault, 0, false);
      await this.#confirming(() => this.#confirmer.confirm(fault));
    }
    const hasEndedEarly = this.#stoppedFaults.has(fault) || this.#testbed.signal.aborted;
    if (this.#isLastPass(fault, depth) && !hasEndedEarly) this.finishedFaults.add(fault);
  }

  #isLastPass(fault: AppFaultName, depth: Depth): boolean {
    return depth === 'all' || this.#options.scriptOnly.includes(fault);
  }

  async #runSelected(fault: AppFaultName, depth: Depth): Promise<void> {
    const singles = this.#runPlanned(fault, depth);
    if (fault === 'overlap') this.#overlaps = singles;
    await this.#followUp(fault, depth, await singles);
  }

  async #runNamed(fault: AppFaultName, only: string): Promise<void> {
    const plans: TrialSpec[] = [];
    const runSingle = (plan: TrialSpec): Promise<FinishedTrial> => this.#runner.runNext(plan);
    for (const id of new Set(only.split(','))) {
      if (id.startsWith(`${fault}:`))
        plans.push(await findPlan(this.#baseline, fault, id, runSingle));
    }
    await this.#runEach(fault, 'trial', new DistinctTrials(plans, [], false), 'all');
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

  #runPlanned(fault: AppFaultName, depth: Depth): Trials {
    const { stable, namedFaults } = this.#baseline;
    const { selected, script, plannedCount } = selectTrials(fault, this.#baseline, this.#options);
    if (this.#isLastPass(fault, depth)) {
      const leftOut = plannedCount - selected.length;
      this.gaps.noteLimit(leftOut, plannedCount, `${fault} point`, '--max-points');
      const isStable = ({ point }: TrialSpec): boolean =>
        stable.some((one) => isSamePoint(one, point));
      if (!testTraitsOf(fault).fitsOnlySome || namedFaults.includes(fault))
        this.expected.push(...selected.filter(isStable).map(trialId));
    }
    const specs = depth === 'script' ? script : selected;
    const own = specs.filter((spec) => isInShard(spec, this.#options.shard));
    return this.#runEach(fault, 'point', new DistinctTrials(own, []), depth);
  }

  async #followUp(
    fault: AppFaultName,
    depth: Depth,
    singles: readonly FinishedTrial[],
  ): Promise<void> {
    const finished = [...singles];
    const seen = new Set<string>();
    const { maxPairs } = limitsFor(fault, this.#options, this.#baseline);
    const gaps = this.#isLastPass(fault, depth) ? this.gaps : undefined;
    if (strategyOf(fault).pairsAtEveryPoint && depth === 'all')
      this.gaps.noteUnreached(fault, singles, this.#baseline.points);
    const duePlans = (): readonly TrialSpec[] =>
      (strategyOf(fault).followUps?.(finished) ?? [])
        .filter((plan) => !seen.has(trialId(plan)))
        .filter((plan) => depth === 'all' || isScriptedPair(plan, singles, this.#baseline));
    for (let plans = duePlans(); plans.length > 0; plans = duePlans()) {
      for (const plan of plans) seen.add(trialId(plan));
      const arePairs = plans.some(({ pair }) => pair !== undefined);
      const noun = arePairs ? 'pair' : 'follow-up';
      const batch = new DistinctTrials(plans, finished);
      batch.defer((plan) => strategyOf(fault).standInFor?.(plan, this.#baseline));
      if (arePairs) batch.limit(maxPairs, (plan) => this.#scripted.has(trialId(plan)));
      finished.push(...(await this.#runEach(fault, noun, batch, depth)));
      if (arePairs) gaps?.noteUntestedPairs(fault, batch.untested);
      if (batch.pending.length > 0) return;
      gaps?.noteLimit(batch.excluded, plans.length, `${fault} ${noun}`, '--max-pairs');
    }
  }

  /** @returns those that ran, in the order in which they were planned */
  async #runEach(fault: AppFaultName, noun: string, batch: DistinctTrials, depth: Depth): Trials {
    const reports = this.#reports.get(fault) ?? [];
    const earlier = [...reports];
    const expectsPairs =
      strategyOf(fault).followUps !== undefined && ['point', 'follow-up'].includes(noun);
    this.#progress.plan(fault, batch.estimate, expectsPairs);
    const isKnown = (plan: TrialSpec): boolean =>
      this.#scripted.has(trialId(plan)) || this.#saved.has(plan);
    const next = (): TrialSpec | undefined => batch.next(this.#order.rankOf, isKnown);
    const work = async (): Promise<void> => {
      for (let plan = next(); plan; plan = next()) {
        const ticket = this.#order.ticketFor(plan, depth);
        const scripted = this.#scripted.get(trialId(plan));
        const result = scripted ?? (await this.#resultOf(plan, ticket));
        if (result === undefined) return;
        batch.finish(plan, result);
        const own = new Map(batch.finished.map(({ report }) => [report.id, report]));
        reports.splice(0, Infinity, ...earlier.filter(({ id }) => !own.has(id)), ...own.values());
        if (scripted !== undefined) continue;
        if (depth === 'script') this.#scripted.set(trialId(plan), result);
        this.#causes.note(result.report);
        this.#notes.addFindings(result.report);
        this.#progress.finish(result, performance.now(), batch.estimate);
        if (this.#options.failFast) await this.#confirming(() => this.#confirmer.confirm(fault));
      }
    };
    try {
      await this.#settle(Array.from({ length: this.#parallelism }, work));
      return batch.finished;
    } finally {
      const { pending, skipped } = batch;
      this.equivalent.count += skipped.length;
      this.equivalent.points.push(...skipped.filter(({ pair }) => !pair).map(trialId));
      const reason = this.#reasonToStop(fault) ?? 'the test ended early';
      if (pending.length > 0 && this.#isLastPass(fault, depth)) {
        this.#stoppedFaults.add(fault);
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
    if (result !== undefined) this.#saved.add(result);
    return result;
  }

  #reasonToStop(fault: AppFaultName): string | undefined {
    if (this.trials.filter(({ problem }) => problem?.code === 'timeout').length >= maxTimeouts)
      return `${maxTimeouts} trials timed out`;

    const { failFast, maxPairs, only, scriptOnly } = this.#options;
    if (failFast && this.results.some(isExplainedFailure)) return '--fail-fast';
    // Operations have many combinations, and each trial of a worker or a leader waits for its timers.
    const isOneOfMany = this.#testbed.file.pair !== undefined && fault === 'overlap';
    const isSlow = isOneOfMany || this.#baseline.unit.isUnprompted;
    const mayEnd = isSlow && (maxPairs ?? only) === undefined && !scriptOnly.includes(fault);
    return mayEnd ? this.#causes.reasonToStop : undefined;
  }
}
