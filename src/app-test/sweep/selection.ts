/** How many trials of a fault run, and which of them first. */
import { defaultTrialLimits, type AppFaultName } from '../../domain/run/app-faults.ts';
import type { Baseline } from '../baseline/baseline.ts';
import { priority } from '../strategies/points.ts';
import type { TrialPlan } from '../strategies/strategy.ts';
import { anyPointOf } from '../traffic/trace.ts';

/** Undefined: the user has set none. */
export type TrialLimits = Readonly<Record<keyof typeof defaultTrialLimits, number | undefined>>;

/** `overlap` needs no limit where equivalent schedules are skipped. */
export function limitsFor(
  fault: AppFaultName,
  { maxPoints, maxPairs }: TrialLimits,
  { channels }: Pick<Baseline, 'channels'>,
): Readonly<Record<keyof TrialLimits, number>> {
  const isComplete = fault === 'overlap' && channels !== undefined;
  return {
    maxPoints: maxPoints ?? (isComplete ? Infinity : defaultTrialLimits.maxPoints),
    maxPairs: maxPairs ?? (isComplete ? Infinity : defaultTrialLimits.maxPairs),
  };
}

/** Lower runs first. The classic race has two instances before one write to what they have read. */
export function ranking({ work }: Pick<Baseline, 'work'>): (plan: TrialPlan) => number {
  const read = new Set<string>();
  const rewrites = new Set<string>();
  for (const exchange of work) {
    const { reads = [], writes = [] } = exchange.request.access ?? {};
    if (writes.some(({ name }) => read.has(name))) rewrites.add(anyPointOf(exchange).id);
    if (writes.length === 0) for (const name of reads) read.add(name);
  }
  return ({ point, pair = point, variant }) => {
    const doubts = [pair.id !== point.id, !rewrites.has(point.id), variant === 'same-process'];
    // A trial at BEGIN has no pairs, so it cannot stand for the one at the next request.
    const isLast = point.begins === true ? priority({ ...point, writes: false }) * 4 : 0;
    return priority(point) + priority(pair) + isLast + doubts.filter(Boolean).length / 2;
  };
}
