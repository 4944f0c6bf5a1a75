/** Says where the time of a test went, from its run folder. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { groupBy } from '../../src/base/domain/group-by.ts';
import type { AppReport, TrialReport } from '../../src/chaos/model/app-report.ts';

const seconds = (ms: number): string => `${Math.round(ms / 1000)} s`;

function kindOf({ fault, variant, pair }: TrialReport): string {
  return [fault, pair && 'pairs', variant === 'real-pause' && 'in real time']
    .filter(Boolean)
    .join(', ');
}

function describe(kind: string, trials: readonly TrialReport[]): string {
  const sumOf = (valueOf: (trial: TrialReport) => number): number =>
    trials.reduce((sum, trial) => sum + valueOf(trial), 0);
  const starts = sumOf(({ instances }) => instances.filter(({ reused }) => !reused).length);
  const tookMs = sumOf((trial) => trial.tookMs);
  const pausedMs = sumOf((trial) => trial.pausedMs ?? 0);
  return `${kind}: ${trials.length} trials took ${seconds(tookMs)}, with ${seconds(pausedMs)} of pauses and ${starts} starts`;
}

/**
 * Trials overlap, so their times can add up to more than the test took.
 * @param out the folder of `--out`
 */
export function traceOf(out: string): readonly string[] {
  const { trials } = JSON.parse(readFileSync(join(out, 'latest', 'run.json'), 'utf8')) as AppReport;
  const kinds = [...groupBy(trials, kindOf), ['all', trials] as const];
  return kinds.map(([kind, some]) => describe(kind, some));
}
