/** What one trial of `test` counts for. */
import { testTraitsOf } from '../fault-table/table.ts';
import type { AppProblem, TrialReport, Unrepeated } from '../model/app-report.ts';
import type { Violation } from '../model/violation.ts';
import { isProven, proofProblem } from './proof.ts';

/** Why the trial cannot count towards a pass. Its stored outcome is not trusted without its proof. */
export function trialProblem(trial: TrialReport): AppProblem | undefined {
  const { fault, outcome, evidence, problem } = trial;
  if (problem !== undefined || !isAcceptable(trial)) return problem;
  // A deadlock ends a trial before it has evidence, and the file may tolerate that.
  if (outcome === 'violated' && evidence.length === 0) return undefined;
  return proofProblem(fault, evidence);
}

export function preventsPass(trial: TrialReport): boolean {
  return (
    trialProblem(trial) !== undefined ||
    trial.violations.some(({ tolerated }) => tolerated === undefined)
  );
}

/** Whether the program did not behave as the trial requires, so that the trial tested nothing. */
export function isUntested({ outcome }: TrialReport): boolean {
  return outcome === 'not-reached' || outcome === 'not-delivered';
}

/** Whether a problem only shows that the fault does not apply. The trial is then `not-reached`. */
export function showsNotApplicable(
  { code }: AppProblem,
  fault: string,
  { isNamed, hasLockService }: Readonly<Record<'isNamed' | 'hasLockService', boolean>>,
): boolean {
  // A worker without a declared lock promises no takeover, because another program may recover its jobs.
  if (code === 'no-takeover' && !hasLockService) return true;
  return testTraitsOf(fault).fitsOnlySome && !isNamed;
}

/** Whether a trial ran to its end and violated nothing but accepted risks. */
export function isAcceptable({ outcome, violations, note }: TrialReport): boolean {
  if (outcome !== 'violated') return outcome === 'passed';
  return note === undefined && violations.every(({ tolerated }) => tolerated !== undefined);
}

export function violates({ violations }: TrialReport, invariant: string): boolean {
  return violations.some((one) => one.invariant === invariant);
}

/** Whether the trial found the invariant true under its fault, even if it violated another one. */
export function upholds(trial: TrialReport, invariant: string): boolean {
  const { outcome, actualFault, exercised, note, problem, evidence } = trial;
  const injectedNothing = actualFault === 'overlap';
  if (injectedNothing || violates(trial, invariant)) return false;
  const ranToEnd = outcome === 'violated' && (note ?? problem) === undefined && isProven(evidence);
  return (isAcceptable(trial) || ranToEnd) && exercised?.includes(invariant) === true;
}

/**
 * Whether a violation counts. A shortened lease does not advance A's clock, so it can defeat a correct deadline
 * check.
 */
export function isConfirmed(trial: TrialReport, { cause, alreadySent }: Violation): boolean {
  if (trial.expiry !== 'shortened' || cause?.code === 'lease-too-long') return true;
  if (trial.confirmedBy !== undefined) return true;
  return trial.unrepeated !== undefined && alreadySent === true;
}

/** Why a violation was not confirmed. */
export const unrepeatedTexts: Readonly<Record<Unrepeated, string>> = {
  'long-lease': 'the lease is too long to wait for',
  'unknown-lease': 'the length of the lease is unknown',
  deadline: 'there was no time to wait for the lease before --deadline',
};

/** The violations that fail the test. */
export function failures(trials: readonly TrialReport[]): readonly Violation[] {
  return trials.flatMap((trial) =>
    trial.violations.filter((one) => one.tolerated === undefined && isConfirmed(trial, one)),
  );
}

/** Whether the loss of the lock damaged the data. */
export function showsNeedForLock({ need, violations }: TrialReport): boolean {
  return need === 'lost-lease' && violations.some(({ kind }) => kind !== 'lock');
}

/**
 * Whether a breach of the lock client fails the test without damage in its own trial. It does if the user named
 * the fault, or another trial showed that the data depends on the lock.
 */
export function failsOnBreach(
  fault: string,
  namedFaults: readonly string[],
  trials: readonly TrialReport[],
): boolean {
  return (
    testTraitsOf(fault).testsClient &&
    (namedFaults.includes(fault) || trials.some(showsNeedForLock))
  );
}
