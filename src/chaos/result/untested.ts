/** Explains why the trials of a fault tested nothing. */
import type { AppProblem, AppReport, TrialReport } from '../model/app-report.ts';
import { isAcceptable } from './trial.ts';
import { testTraitsOf } from '../fault-table/table.ts';

/** A test passes only if each of its faults has an acceptable trial that exercised an invariant. */
export function untestedFaults(
  faults: readonly string[],
  trials: readonly TrialReport[],
): readonly AppProblem[] {
  return faults.flatMap((fault) => {
    const own = trials.filter((trial) => trial.fault === fault);
    if (own.some((trial) => isAcceptable(trial) && (trial.exercised ?? []).length > 0)) return [];
    return { ...whyUntested(fault, own), faults: [fault] };
  });
}

function whyUntested(fault: string, trials: readonly TrialReport[]): AppProblem {
  if (trials.some(isAcceptable)) return nothingChecked(trials);
  return testTraitsOf(fault).fitsOnlySome ? notApplicable(fault, trials) : nothingTested(trials);
}

/** The note of a `waiter` trial in which B gave up at once. */
export const didNotWait = 'the program does not wait for a busy lock';

/** Begins the note of a trial in which B ended with an error instead of taking over. */
export const exitedBeforeLock = 'the second instance, B, exited before it requested the lock';

/** Why a fault that applies only to some programs has no trial. */
export function whyNoTrial(fault: string, lock?: AppReport['lock']): string {
  const { need } = testTraitsOf(fault);
  if (need === 'wait') return 'the program was not seen to wait for its lock';
  if (need === 'failed-request')
    return 'it requires a job, or a request, that works under the lock (for other programs, use --fault error)';
  return lock?.leaseMs === undefined && lock?.ends === 'with-session'
    ? 'a session lock has no lease that slow work could outlast'
    : 'it requires a job, or a request, that works under a lease and then releases it';
}

function notApplicable(fault: string, [first]: readonly TrialReport[]): AppProblem {
  return {
    code: 'point-not-reached',
    message: `no ${fault} trial was conclusive: ${first?.note ?? whyNoTrial(fault)}`,
    hint: 'To leave this fault out, list the others under "faults".',
  };
}

function nothingChecked([first]: readonly TrialReport[]): AppProblem {
  const fault = first?.fault ?? '';
  return {
    code: 'invariant-unchecked',
    message: `no ${fault} trial exercised an invariant`,
    hint: `Add an invariant that must be satisfied after this fault, or add ${fault} to "under" of the serial invariant.`,
  };
}

function nothingTested(trials: readonly TrialReport[]): AppProblem {
  const [first] = trials;
  if (first === undefined)
    return {
      code: 'no-work',
      message: 'the program sent no request while it held the lock',
      hint: 'Give it work to do in "prepare" or "setup", and declare the servers that it writes to under "dependencies".',
    };
  const takesOver = first.point.anywhere !== true && first.outcome !== 'violated';
  if (takesOver && !trials.some(({ takeover }) => takeover))
    return {
      code: 'no-takeover',
      message: `no other instance took over the lock in any ${first.fault} trial: ${first.note ?? ''}`,
      hint: takeoverHint(first),
    };
  return {
    code: first.outcome === 'not-delivered' ? 'not-delivered' : 'point-not-reached',
    message: `no ${first.fault} trial was conclusive: ${first.note ?? ''}`,
    hint:
      first.outcome === 'not-delivered'
        ? 'Raise the idle timeouts of that server for the test.'
        : 'Make "setup" give the program the same work in every trial. To leave this fault out, list the others under "faults".',
  };
}

/** More time does not help an instance that has exited. */
function takeoverHint({ note, instances }: TrialReport): string {
  const log = instances.findLast(({ name }) => name === 'B')?.log;
  if (log === undefined || note?.startsWith(exitedBeforeLock) !== true)
    return 'If B recovers the work on a timer, add the time that it needs under "app", such as "takeover: 5m".';
  return `The output of B is in ${log} in the run folder. If B could not reach a server that was still recovering, run the test again, or make the program retry at its start.`;
}
