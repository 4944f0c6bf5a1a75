/** Which trials of a fault a limit of the user's leaves in, and which of them run first. */
import type { AppFaultName } from '../../chaos/model/app-faults.ts';
import type { Baseline } from '../baseline/baseline.ts';
import { isCoreFault } from '../../chaos/model/core.ts';
import { limitByRank, priority } from '../strategies/points.ts';
import { planTrials } from '../strategies/registry.ts';
import { scriptedTrials } from '../strategies/script.ts';
import { anyPointOf } from '../traffic/trace.ts';
import type { TrialSpec } from '../../chaos/model/app-report.ts';

/** Undefined: the user has set none, so every trial runs. */
export interface TrialLimits {
  readonly maxPoints: number | undefined;
  readonly maxPairs: number | undefined;
  /** Trial IDs, separated by commas. */
  readonly only: string | undefined;
}

/** The single trials of a fault. */
export interface TrialSelection {
  readonly selected: readonly TrialSpec[];
  /** Those of them that run first. */
  readonly script: readonly TrialSpec[];
  /** Before the limit. */
  readonly plannedCount: number;
}

const lastRank = 100;

export type TrialSelections = ReadonlyMap<AppFaultName, TrialSelection>;

/** Applies the limit on points, which leaves out those of the script last. */
export function selectTrials(baseline: Baseline, limits: TrialLimits): TrialSelections {
  return new Map(baseline.faults.map((fault) => [fault, selectionOf(fault, baseline, limits)]));
}

function selectionOf(
  fault: AppFaultName,
  baseline: Baseline,
  { maxPoints = Infinity }: TrialLimits,
): TrialSelection {
  const planned = planTrials([fault], baseline);
  const script = isCoreFault(fault) ? scriptedTrials(planned, baseline) : [];
  const rankOf = (plan: TrialSpec): number =>
    priority(plan.point) + (script.includes(plan) ? 0 : lastRank);
  const selected = limitByRank(planned, maxPoints, rankOf);
  const kept = script.filter((plan) => selected.includes(plan));
  return { selected, script: kept, plannedCount: planned.length };
}

/** Lower runs first. The classic race has two instances before one write to what they have read. */
export function ranking({ work }: Pick<Baseline, 'work'>): (plan: TrialSpec) => number {
  const read = new Set<string>();
  const rewrites = new Set<string>();
  for (const exchange of work) {
    const { reads = [], writes = [] } = exchange.request.access ?? {};
    if (writes.some(({ name }) => read.has(name))) rewrites.add(anyPointOf(exchange).id);
    if (writes.length === 0) for (const name of reads) read.add(name);
  }
  return ({ fault, point, pair = point, variant }) => {
    const rank = priority(point) + priority(pair) + Number(pair.id !== point.id);
    if (fault !== 'overlap') return rank;
    // A trial at BEGIN has no pairs, so it cannot stand for the one at the next request.
    if (point.begins === true) return rank + lastRank;
    return rank + (rewrites.has(point.id) ? 0 : 0.5) + (variant === 'same-process' ? 0.25 : 0);
  };
}
