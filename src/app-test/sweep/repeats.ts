/** Decides which results need a second run of their trial, alone, with new processes and the full wait. */
import type { AppProblem, TrialReport } from '../../chaos/model/app-report.ts';
import { preventsPass } from '../../chaos/result/trial.ts';
import { findingsOf } from '../explain/findings.ts';
import { showsSameCause } from './confirmations.ts';
import type { FinishedTrial } from '../strategies/strategy.ts';
import { judgeRepeat, withSerialVoid, withUnrepeated } from '../verdict/revisions.ts';

export function needsRepeat(
  { report, outcome, keptState, skippedWait, foundLateWork }: FinishedTrial,
  earlier: readonly TrialReport[],
): boolean {
  // A repetition would wait just as long for the same result.
  if (report.fault === 'waiter' && report.outcome === 'not-reached') return false;
  if (keptState === true) return true;
  // It has had its attempts.
  if (isUnplanned({ report, outcome })) return false;
  if (outcome.disturbed === true) return isWorthRepeating(report);
  // The schedule may have ended an instance's turn before its late work.
  if (report.outcome === 'passed') return foundLateWork === true;
  if (report.outcome === 'violated' && skippedWait === true && isBestEvidence(report, earlier))
    return true;
  return isDoubtful(report, earlier);
}

/**
 * Whether to repeat a trial in which a delay became a fault. Any damage stands, because a repetition
 * may not show it again. A long delay would only cause the same timeout again.
 */
function isWorthRepeating({ fault, variant, violations, problem }: TrialReport): boolean {
  const isLong = fault === 'slow-holder' || variant === 'gives-up';
  return (
    !isLong && problem === undefined && violations.every(({ tolerated }) => tolerated !== undefined)
  );
}

/** An undecided trial must not stand in for the schedules that are equivalent to it. */
export function afterRepeat(first: FinishedTrial, second: FinishedTrial): FinishedTrial {
  const report = judgeRepeat(first, second);
  return report === second.report ? second : { ...second, report, interleaving: undefined };
}

/** The result of a repetition, after a further serial run has shown that more values vary. */
export function afterMoreVariation(first: FinishedTrial, second: FinishedTrial): FinishedTrial {
  const voided = first.report.violations.find(({ kind }) => kind === 'serial');
  const result = afterRepeat({ ...first, report: withSerialVoid(first.report) }, second);
  const reason = 'a further serial run showed that more values vary';
  return voided ? { ...result, report: withUnrepeated(result.report, voided, reason) } : result;
}

/** Whether the report would show one of its violations, in place of those of the earlier trials. */
export function isBestEvidence(trial: TrialReport, earlier: readonly TrialReport[]): boolean {
  if (earlier.some((one) => one.shared !== true && showsSameCause(one, trial))) return false;
  // Whether a shortened lease can be confirmed is decided later.
  const all = [...earlier, trial].map((one) => ({ ...one, unrepeated: 'deadline' }) as const);
  return findingsOf(all, '').some((finding) => finding.trial === trial.id);
}

/** Whether a reused process, or a trial beside it, may be the only cause of its result. */
export function isDoubtful(trial: TrialReport, earlier: readonly TrialReport[]): boolean {
  if (trial.shared !== true || trial.outcome === 'passed') return false;
  if (trial.outcome === 'inconclusive' || trial.problem !== undefined)
    return !earlier.some((one) => one.shared !== true && hasSameProblem(one, trial));
  if (trial.outcome === 'violated') return isBestEvidence(trial, earlier);
  // B often takes another path than a follow-up expects, or never gives up.
  if (trial.variant === 'gives-up' || (trial.pair ?? trial.target) !== undefined) return false;
  return !earlier.some((one) => one.shared !== true && endsAlike(one, trial));
}

function hasSameProblem(a: TrialReport, b: TrialReport): boolean {
  return a.problem?.code === 'invariant-unchecked' && a.problem.message === b.problem?.message;
}

/** Whether two untested trials got equally far. */
function endsAlike(a: TrialReport, b: TrialReport): boolean {
  const facts = ['outcome', 'actualFault', 'dropped', 'expiry', 'takeover', 'delivered'] as const;
  return facts.every((fact) => a[fact] === b[fact]);
}

export const maxUnplannedAttempts = 3;

/** How often a trial may run in all, by the reason why it is no evidence. */
export interface AttemptLimits {
  readonly unproven: number;
  readonly unplanned: number;
}

/**
 * Repeats a trial whose fault did not take effect, or that did not go as planned.
 * @param repeat gets a sentence that says why
 */
export async function untilEvidence(
  first: FinishedTrial,
  repeat: (note: string) => Promise<FinishedTrial>,
  limits: () => AttemptLimits,
): Promise<FinishedTrial> {
  let trial = first;
  for (let done = 1; ; done += 1) {
    const { id, problem, note } = trial.report;
    const lack = isUnproven(trial.report) ? 'unproven' : isUnplanned(trial) && 'unplanned';
    const limit = lack === false ? 0 : limits()[lack];
    if (done >= limit) return trial;
    const reason = problem?.message ?? note ?? '';
    const next = await repeat(`repeating ${id} (attempt ${done + 1} of ${limit}): ${reason}`);
    trial =
      lack === 'unplanned'
        ? afterRepeat(trial, next)
        : { ...next, report: { ...next.report, unprovenAttempts: done } };
  }
}

function isUnproven({ problem, violations }: TrialReport): boolean {
  return (
    violations.length === 0 &&
    ['fault-not-proven', 'point-not-reached'].includes(problem?.code ?? '')
  );
}

/** Whether the trial is no evidence, and shows nothing else that prevents a pass. */
function isUnplanned({ report, outcome }: FinishedTrial): boolean {
  return outcome.unplanned === true && !preventsPass(report);
}

const usualHint =
  'Run the test again on a less busy machine. If this recurs, give the program a longer lease and longer timeouts for the test.';

/** Call it after the last attempt. */
export function requirePlanned(trial: FinishedTrial): FinishedTrial {
  if (!isUnplanned(trial)) return trial;
  const { report } = trial;
  const problem: AppProblem = {
    code: 'not-as-planned',
    message: `a trial of ${report.fault} did not go as planned: ${report.note ?? trial.outcome.note ?? ''}`,
    hint: trial.outcome.hint ?? usualHint,
  };
  const outcome = report.outcome === 'violated' ? report.outcome : 'inconclusive';
  return { ...trial, report: { ...report, outcome, problem }, interleaving: undefined };
}
