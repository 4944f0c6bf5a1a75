/** How many trials of a fault run, and which of them first. */
import { defaultTrialLimits, type AppFaultName } from '../../chaos/model/app-faults.ts';
import type { Baseline } from '../baseline/baseline.ts';
import { priority } from '../strategies/points.ts';
import { anyPointOf } from '../traffic/trace.ts';
import type { TrialSpec } from '../../chaos/model/app-report.ts';

/** Undefined: the user has set none. */
export interface TrialLimits extends Limits<number | undefined> {
  /** Trial IDs, separated by commas. */
  readonly only: string | undefined;
}

type Limits<Value> = Readonly<Record<keyof typeof defaultTrialLimits, Value>>;

const lastRank = 100;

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
