/** How many trials of a fault run, and which of them first. */
import { defaultTrialLimits, type AppFaultName } from '../../chaos/model/app-faults.ts';
import type { Baseline } from '../baseline/baseline.ts';
import { isCoreFault } from '../../chaos/model/core.ts';
import { limitByRank, priority } from '../strategies/points.ts';
import { planTrials } from '../strategies/registry.ts';
import { scriptedTrials } from '../strategies/script.ts';
import { anyPointOf } from '../traffic/trace.ts';
import type { TrialSpec } from '../../chaos/model/app-report.ts';

/** Undefined: the user has set none. */
export interface TrialLimits extends Limits<number | undefined> {
  /** Trial IDs, separated by commas. */
  readonly only: string | undefined;
  /** The faults that run only their script. */
  readonly scriptOnly: readonly AppFaultName[];
}

type Limits<Value> = Readonly<Record<keyof typeof defaultTrialLimits, Value>>;

const lastRank = 100;

/** The trials of these faults, without pairs and before any limit. */
export function plannedTrials(
  faults: readonly AppFaultName[],
  baseline: Baseline,
  { scriptOnly }: Pick<TrialLimits, 'scriptOnly'>,
): readonly TrialSpec[] {
  return faults.flatMap((fault) => {
    const all = planTrials([fault], baseline);
    return scriptOnly.includes(fault) ? scriptedTrials(all, baseline) : all;
  });
}

/** How much of a fault runs. */
export type Depth = 'script' | 'all';

/** Applies the limit on points, which leaves out those of the script last. */
export function selectTrials(
  fault: AppFaultName,
  baseline: Baseline,
  limits: TrialLimits,
): Readonly<Record<'selected' | 'script', readonly TrialSpec[]>> & {
  readonly plannedCount: number;
} {
  const planned = plannedTrials([fault], baseline, limits);
  const isScripted = isCoreFault(fault) || limits.scriptOnly.includes(fault);
  const script = isScripted ? scriptedTrials(planned, baseline) : [];
  const { maxPoints } = limitsFor(fault, limits, baseline);
  const rankOf = (plan: TrialSpec): number =>
    priority(plan.point) + (script.includes(plan) ? 0 : lastRank);
  const selected = limitByRank(planned, maxPoints, rankOf);
  const kept = script.filter((plan) => selected.includes(plan));
  return { selected, script: kept, plannedCount: planned.length };
}

/** By default, `overlap` runs every distinct schedule, unless each needs new processes of a service. */
export function limitsFor(
  fault: AppFaultName,
  { maxPoints, maxPairs }: TrialLimits,
  { channels, restartsService }: Pick<Baseline, 'channels' | 'restartsService'>,
): Limits<number> {
  const isComplete = fault === 'overlap' && channels !== undefined && !restartsService;
  const defaults = isComplete ? { maxPoints: Infinity, maxPairs: Infinity } : defaultTrialLimits;
  return {
    maxPoints: maxPoints ?? defaults.maxPoints,
    maxPairs: maxPairs ?? defaults.maxPairs,
  };
}

/** The script has at most one pair for each of its trials. */
export function mostPairs(fault: AppFaultName, baseline: Baseline, limits: TrialLimits): number {
  const { maxPairs } = limitsFor(fault, limits, baseline);
  if (!limits.scriptOnly.includes(fault)) return maxPairs;
  return Math.min(maxPairs, plannedTrials([fault], baseline, limits).length);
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
