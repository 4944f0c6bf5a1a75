/** How many trials of each fault are still to run, including those that later results will call for. */
import type { AppFaultName } from '../../chaos/model/app-faults.ts';
import type { TrialSpec } from '../../chaos/model/app-report.ts';
import { trialId } from '../../chaos/model/trial-names.ts';
import { realPausePairs } from '../strategies/real-pause.ts';
import { strategyOf } from '../strategies/registry.ts';
import type { FinishedTrial } from '../strategies/strategy.ts';
import { distinctPairs, type DistinctTrials } from './distinct-trials.ts';

export interface TrialsLeft {
  readonly fault: AppFaultName;
  /** Without the real pauses. */
  readonly trials: number;
  readonly realPauses: number;
}

/** The trials of a fault that depend on no result. */
export interface PlannedTrials {
  readonly singles: readonly TrialSpec[];
  readonly realPauses: readonly TrialSpec[];
}

/** Names a trial of a batch. `trial` is one that the user has named. */
export type BatchNoun = 'point' | 'follow-up' | 'pair' | 'real pause' | 'trial';

type BatchKind = 'singles' | 'pairs' | 'real-pauses' | 'paused-pairs';

const batchKinds: Partial<Record<BatchNoun, BatchKind>> = {
  point: 'singles',
  trial: 'pairs',
  pair: 'pairs',
  'real pause': 'real-pauses',
};

type Batch = Pick<DistinctTrials, 'estimate' | 'pending'>;

interface FaultCounts {
  readonly planned: PlannedTrials;
  readonly batches: Map<BatchKind, Batch>;
  readonly done: Record<Exclude<BatchKind, 'paused-pairs'> | 'targets', number>;
  /** The follow-ups that the finished single trials call for. */
  readonly due: Record<'pairs' | 'targets', number>;
  /** By stop: the single trial that has run first, with or without a real pause. */
  readonly uncompared: Map<string, FinishedTrial>;
  /** The stops that have run both ways, and the pairs in real time that they call for. */
  readonly compared: Record<'stops' | 'pairs', number>;
}

export class TrialForecast {
  /** A fault is removed when it ends. */
  readonly #open = new Map<AppFaultName, FaultCounts>();
  readonly #maxPairs: number;
  /** Of the faults that can have a pair at every point. One that has not begun is taken to have the same share. */
  readonly #usual = { singles: 0, pairs: 0 };

  constructor(maxPairs: number) {
    this.#maxPairs = maxPairs;
  }

  /** Whether no further pair can be added. */
  get isExact(): boolean {
    const hasAllPairs = ([fault, { batches }]: readonly [AppFaultName, FaultCounts]): boolean =>
      this.#maxPairs === 0 || batches.has('pairs') || strategyOf(fault).followUps === undefined;
    return this.#maxPairs < Infinity && [...this.#open].every(hasAllPairs);
  }

  get left(): readonly TrialsLeft[] {
    return [...this.#open].map(([fault, counts]) => {
      const { planned, batches, done } = counts;
      const singles = batches.get('singles')?.estimate ?? planned.singles.length - done.singles;
      const followUps = batches.get('pairs')?.estimate ?? this.#followUps(fault, counts, singles);
      const realPauses =
        batches.get('real-pauses')?.estimate ?? planned.realPauses.length - done['real-pauses'];
      const pausedPairs = batches.get('paused-pairs')?.estimate ?? this.#pausedPairs(counts);
      return {
        fault,
        trials: Math.max(0, singles) + followUps,
        realPauses: Math.max(0, realPauses) + pausedPairs,
      };
    });
  }

  plan(fault: AppFaultName, planned: PlannedTrials): void {
    this.#open.set(fault, {
      planned,
      batches: new Map(),
      done: { singles: 0, pairs: 0, targets: 0, 'real-pauses': 0 },
      due: { pairs: 0, targets: 0 },
      uncompared: new Map(),
      compared: { stops: 0, pairs: 0 },
    });
  }

  /** The count of the batch replaces the forecast for its kind. Pairs may still follow a `follow-up`. */
  begin(fault: AppFaultName, noun: BatchNoun, batch: Batch): void {
    const isPausedPair = noun === 'pair' && batch.pending[0]?.variant === 'real-pause';
    const kind = isPausedPair ? 'paused-pairs' : batchKinds[noun];
    if (kind !== undefined) this.#open.get(fault)?.batches.set(kind, batch);
  }

  /** Call it once for each trial. */
  finish(trial: FinishedTrial): void {
    const { report, outcome } = trial;
    const counts = this.#open.get(report.fault);
    if (counts === undefined) return;
    // Their batch has begun, and counts them itself.
    if (report.variant === 'real-pause' && report.pair !== undefined) return;
    const kind = kindOf(report);
    counts.done[kind] += 1;
    compare(trial, counts);
    if (kind !== 'singles') return;
    const pairs = report.variant === undefined ? (outcome.pairs?.length ?? 0) : 0;
    counts.due.pairs += pairs;
    counts.due.targets += outcome.targets?.length ?? 0;
    if (strategyOf(report.fault).pairsAtEveryPoint !== true) return;
    this.#usual.singles += 1;
    this.#usual.pairs += pairs;
  }

  /** No further trial of the fault will run. */
  end(fault: AppFaultName): void {
    this.#open.delete(fault);
  }

  /** The single trials that are left are taken to call for as many as those that have run. */
  #followUps(fault: AppFaultName, counts: FaultCounts, singlesLeft: number): number {
    if (strategyOf(fault).followUps === undefined) return 0;
    const { planned, done, due } = counts;
    const singles = done.singles + singlesLeft;
    const pairsEach =
      done.singles > 0 ? due.pairs / done.singles : this.#usualPairsEach(fault, singles);
    const points = planned.singles.filter(({ variant }) => variant === undefined).length;
    const distinct = fault === 'overlap' ? distinctPairs(points) : Infinity;
    const pairs = Math.min(this.#maxPairs, distinct, Math.round(singles * pairsEach));
    const targets = Math.round((singles * due.targets) / Math.max(1, done.singles));
    return Math.max(0, pairs - done.pairs) + Math.max(0, targets - done.targets);
  }

  /**
   * The pairs of the stops at which a real pause changes what happens. The likeliest stops run first, so each of the
   * rest is taken to call for half as many.
   */
  #pausedPairs({ planned, compared: { stops, pairs } }: FaultCounts): number {
    const rest = ((planned.realPauses.length - stops) * pairs) / (2 * stops || 1);
    return Math.min(this.#maxPairs, pairs + Math.round(rest));
  }

  #usualPairsEach(fault: AppFaultName, points: number): number {
    if (strategyOf(fault).pairsAtEveryPoint !== true) return 0;
    const { singles, pairs } = this.#usual;
    return singles === 0 ? points : pairs / singles;
  }
}

function compare(trial: FinishedTrial, { planned, uncompared, compared }: FaultCounts): void {
  if (trial.report.pair !== undefined || planned.realPauses.length === 0) return;
  const stop = trialId({ ...trial.report, variant: undefined });
  const twin = uncompared.get(stop);
  if (twin === undefined) {
    uncompared.set(stop, trial);
    return;
  }
  const [paused, shortened] = trial.report.variant === 'real-pause' ? [trial, twin] : [twin, trial];
  compared.stops += 1;
  compared.pairs += realPausePairs([paused], [shortened]).length;
}

function kindOf({ variant, pair, target }: TrialSpec): keyof FaultCounts['done'] {
  if (variant === 'real-pause') return 'real-pauses';
  if (target !== undefined) return 'targets';
  return pair === undefined ? 'singles' : 'pairs';
}
