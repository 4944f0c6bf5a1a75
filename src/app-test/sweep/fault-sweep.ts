/** The batches of trials of one fault. Each step runs once, however often it is asked for. */
import type { AppFaultName } from '../../chaos/model/app-faults.ts';
import type { TrialSpec } from '../../chaos/model/app-report.ts';
import { isCoreFault } from '../../chaos/model/core.ts';
import type { Shard } from '../../chaos/model/shard.ts';
import { trialId } from '../../chaos/model/trial-names.ts';
import { testTraitsOf } from '../../chaos/fault-table/table.ts';
import { isInShard } from '../../chaos/shards/share.ts';
import type { Baseline } from '../baseline/baseline.ts';
import { isSamePoint } from '../strategies/points.ts';
import { needsMaxPause, realPausePairs, withRealPauses } from '../strategies/real-pause.ts';
import { strategyOf } from '../strategies/registry.ts';
import { isScriptedPair } from '../strategies/script.ts';
import type { FinishedTrial } from '../strategies/strategy.ts';
import { commitsLast } from './commit-order.ts';
import { DistinctTrials } from './distinct-trials.ts';
import type { TrialLimits, TrialSelection } from './selection.ts';
import type { SweepGaps } from './sweep-gaps.ts';
import type { BatchNoun, PlannedTrials } from './trial-forecast.ts';

export type Trials = Promise<readonly FinishedTrial[]>;

export interface SweepOptions extends TrialLimits {
  readonly shard: Shard | undefined;
  readonly failFast: boolean;
}

interface SweepContext {
  readonly baseline: Baseline;
  readonly options: SweepOptions;
  readonly gaps: SweepGaps;
  /** @returns those that ran, in the order of their plans */
  readonly run: (noun: BatchNoun, batch: DistinctTrials, isScript?: boolean) => Trials;
  /** Whether a batch of this fault has ended with trials left. */
  readonly hasStopped: () => boolean;
}

export class FaultSweep {
  readonly #fault: AppFaultName;
  readonly #context: SweepContext;
  readonly #selection: TrialSelection;
  /** The IDs of the trials of the script. */
  readonly #scripted = new Set<string>();
  #singles: Trials | undefined;
  #orderings: Trials | undefined;
  #realPauses: Trials | undefined;

  constructor(fault: AppFaultName, selection: TrialSelection, context: SweepContext) {
    this.#fault = fault;
    this.#context = context;
    this.#selection = selection;
  }

  /** IDs of the selected trials, of any shard, whose points do not depend on timing. */
  get expected(): readonly string[] {
    const { stable, namedFaults } = this.#context.baseline;
    const isOptional = testTraitsOf(this.#fault).fitsOnlySome && !namedFaults.includes(this.#fault);
    if (isOptional || this.#singles === undefined) return [];
    return this.#selection.selected
      .filter(({ point }) => stable.some((one) => isSamePoint(one, point)))
      .map(trialId);
  }

  get planned(): PlannedTrials {
    const singles = this.#ownOf(this.#selection.selected);
    const hasPauses = isCoreFault(this.#fault) && !needsMaxPause(this.#context.baseline);
    return { singles, realPauses: hasPauses ? withRealPauses(singles) : [] };
  }

  isScripted(plan: TrialSpec): boolean {
    return this.#scripted.has(trialId(plan));
  }

  async runScript(): Promise<void> {
    const { baseline, options, run } = this.#context;
    const runBatch = (plans: readonly TrialSpec[], noun: BatchNoun, limit = Infinity): Trials => {
      const batch = new DistinctTrials(plans, []);
      batch.limit(limit);
      for (const plan of batch.pending) this.#scripted.add(trialId(plan));
      return run(noun, batch, true);
    };
    const singles = await runBatch(this.#ownOf(this.#selection.script), 'point');
    const pairs = this.#followUpsOf(singles).filter((plan) =>
      isScriptedPair(plan, singles, baseline),
    );
    await runBatch(pairs, 'pair', options.maxPairs);
  }

  /** The first batch of single trials. */
  runSingles(): Trials {
    if (this.#singles !== undefined) return this.#singles;
    const { gaps, run } = this.#context;
    const { selected, plannedCount } = this.#selection;
    gaps.noteLimit(this.#fault, plannedCount - selected.length, plannedCount, 'point');
    this.#singles = run('point', new DistinctTrials(this.#batchOf(this.#ownOf(selected)), []));
    return this.#singles;
  }

  /** All trials without a real pause. */
  runOrderings(): Trials {
    this.#orderings ??= this.#followSingles();
    return this.#orderings;
  }

  /** The single trials with a real pause. */
  runRealPauses(): Trials {
    if (this.#realPauses !== undefined) return this.#realPauses;
    const { baseline, gaps, run } = this.#context;
    if (this.#selection.selected.length > 0 && needsMaxPause(baseline))
      gaps.untimed.add(this.#fault);
    const plans = this.planned.realPauses;
    this.#realPauses =
      plans.length > 0 ? run('real pause', new DistinctTrials(plans, [])) : Promise.resolve([]);
    return this.#realPauses;
  }

  async runAll(): Promise<void> {
    const shortened = await this.runOrderings();
    if (!isCoreFault(this.#fault)) return;
    const pairs = realPausePairs(await this.runRealPauses(), shortened);
    if (pairs.length > 0) await this.#runFollowUps(pairs, []);
  }

  async #followSingles(): Trials {
    const planned = this.#ownOf(this.#selection.selected);
    const finished = [...(await this.runSingles())];
    const seen = new Set(this.#batchOf(planned).map(trialId));
    const duePlans = (): readonly TrialSpec[] =>
      this.#batchOf(
        [...planned, ...this.#followUpsOf(finished)].filter((plan) => !seen.has(trialId(plan))),
      );
    for (let plans = duePlans(); plans.length > 0; plans = duePlans()) {
      for (const plan of plans) seen.add(trialId(plan));
      finished.push(...(await this.#runFollowUps(plans, finished)));
      if (this.#context.hasStopped()) break;
    }
    return finished;
  }

  /** @param earlier the finished trials, which may be equivalent to some of these */
  async #runFollowUps(plans: readonly TrialSpec[], earlier: readonly FinishedTrial[]): Trials {
    const { baseline, options, gaps, run } = this.#context;
    const batch = new DistinctTrials(plans, earlier);
    batch.defer((plan) => strategyOf(this.#fault).standInFor?.(plan, baseline));
    if (plans.every(({ pair }) => pair === undefined)) return run('follow-up', batch);
    const { length: earlierPairs } = earlier.filter(({ report }) => report.pair);
    batch.limit((options.maxPairs ?? Infinity) - earlierPairs, (plan) => this.isScripted(plan));
    const finished = await run('pair', batch);
    gaps.noteUntestedPairs(this.#fault, batch.untested);
    if (batch.pending.length === 0)
      gaps.noteLimit(this.#fault, batch.excluded, plans.length, 'pair');
    return finished;
  }

  #followUpsOf(finished: readonly FinishedTrial[]): readonly TrialSpec[] {
    return strategyOf(this.#fault).followUps?.(finished) ?? [];
  }

  #batchOf(due: readonly TrialSpec[]): readonly TrialSpec[] {
    return this.#context.options.failFast ? commitsLast(due) : due;
  }

  #ownOf(plans: readonly TrialSpec[]): readonly TrialSpec[] {
    return plans.filter((plan) => isInShard(plan, this.#context.options.shard));
  }
}
