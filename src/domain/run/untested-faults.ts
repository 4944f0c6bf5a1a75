/** A test passes only if each of its faults has a trial that passed. */
import type { AppProblem, TrialReport } from './app-report.ts';

export function untestedFaults(
  faults: readonly string[],
  trials: readonly TrialReport[],
): readonly AppProblem[] {
  return faults
    .map((fault) => trials.filter((trial) => trial.fault === fault))
    .filter((own) => !own.some(({ outcome }) => outcome === 'passed'))
    .map(nothingTested);
}

function nothingTested(trials: readonly TrialReport[]): AppProblem {
  const [first] = trials;
  if (first === undefined)
    return { code: 'no-work', message: 'the program sent no request while it held the lock' };
  if (!trials.some(({ takeover }) => takeover))
    return {
      code: 'no-takeover',
      message: `no other instance took over the lock in any ${first.fault} trial: ${first.note ?? ''}`,
    };
  return {
    code: first.outcome === 'not-delivered' ? 'not-delivered' : 'point-not-reached',
    message: `no ${first.fault} trial was conclusive: ${first.note ?? ''}`,
  };
}
