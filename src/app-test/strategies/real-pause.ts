/**
 * A shortened lease ages nothing else, so a claim that lapses with the lease would never lapse. Each stop of A therefore
 * also runs with a pause in real time. Its pairs do so too if that time has changed what the instances did.
 */
import type { TrialSpec } from '../../chaos/model/app-report.ts';
import { trialId } from '../../chaos/model/trial-names.ts';
import { sha256 } from '../../chaos/store/run-seal.ts';
import type { RecordedRequest } from '../record/trial.ts';
import { unawaitedLeaseMs } from '../testbed/timing.ts';
import type { FinishedTrial, ProgramFacts } from './strategy.ts';

export function withRealPauses(plans: readonly TrialSpec[]): readonly TrialSpec[] {
  return plans
    .filter(({ variant }) => variant === undefined)
    .map((plan) => ({ ...plan, variant: 'real-pause' }));
}

/** The length of a real pause, unless A writes something that outlasts its lease. */
export function usualPauseMs({ maxPauseMs, profile }: ProgramFacts): number {
  return maxPauseMs ?? profile.leaseMs ?? 0;
}

/** Whether the file must say how long a pause lasts. */
export function needsMaxPause({ maxPauseMs, profile }: ProgramFacts): boolean {
  const { leaseMs = 0, ends } = profile;
  return maxPauseMs === undefined && (ends === 'unknown-lease' || leaseMs >= unawaitedLeaseMs);
}

/**
 * Equal for two trials in which each instance sent the same data requests, with the same effects.
 * How often a loop without an end has run makes no difference.
 */
export function courseOf(requests: readonly RecordedRequest[], { unit }: ProgramFacts): string {
  const steps = requests
    .filter(({ role, idle, rerun }) => role === 'data' && idle !== true && rerun !== true)
    .map(({ instance, signature, effect, reply }) =>
      JSON.stringify([instance, signature, effect, reply?.status, reply?.text]),
    );
  return sha256([...(unit.isBounded ? steps : new Set(steps))].sort().join('\n'));
}

/** @param shortened the trials of the same fault without a real pause */
export function realPausePairs(
  paused: readonly FinishedTrial[],
  shortened: readonly FinishedTrial[],
): readonly TrialSpec[] {
  const courses = new Map(shortened.map(({ report, course }) => [report.id, course]));
  return paused.flatMap(({ report, course, outcome: { pairs = [] } }) => {
    const { fault, point, timing, variant } = report;
    if (course === courses.get(trialId({ ...report, variant: undefined }))) return [];
    return pairs.map((pair) => ({ fault, point, timing, variant, pair }));
  });
}
