/** How later runs change the verdict of a trial: its repetition, and further serial runs. */
import type { AppProblem, TrialReport } from '../../chaos/model/app-report.ts';

type Judged = Pick<TrialReport, 'outcome' | 'problem' | 'violations' | 'exercised'>;

interface JudgedRun {
  readonly report: TrialReport;
  readonly keptState?: boolean;
  readonly skippedWait?: boolean;
  readonly foundLateWork?: boolean;
}

/** A violation that does not repeat prevents a pass, unless the first run is shown to be invalid. */
export function judgeRepeat(first: JudgedRun, second: JudgedRun): TrialReport {
  const [lost, kept] = [first, second].map(({ report }) =>
    report.violations.find(({ tolerated }) => tolerated === undefined),
  );
  const wasCutShort = first.skippedWait === true && second.foundLateWork === true;
  if (lost === undefined || kept !== undefined) return second.report;
  if (first.keptState === true)
    return withUnrepeated(second.report, lost, 'a process had kept state from an earlier trial');
  if (wasCutShort) return withUnrepeated(second.report, lost, 'it had ended before some late work');
  const problem = {
    code: 'not-repeated',
    message: `${first.report.id} violated ${lost.invariant}, but not when it was repeated: ${lost.detail}`,
    hint: 'A timer may race with the work. If the service keeps state in memory, set "reuse: false" under "app".',
  } as const;
  return { ...second.report, outcome: 'inconclusive', problem };
}

/** @param reason why the first run of the trial is invalid */
export function withUnrepeated(
  report: TrialReport,
  { invariant, detail }: TrialReport['violations'][number],
  reason: string,
): TrialReport {
  if (report.violations.some((one) => one.invariant === invariant)) return report;
  const warning = `${invariant} was violated once, and not when the trial was repeated. That run does not count, because ${reason}: ${detail}`;
  return { ...report, warnings: [...(report.warnings ?? []), warning] };
}

/** Drops the violations of `serial` after more values have turned out to vary. The other violations remain. */
export function withSerialVoid(report: TrialReport): TrialReport {
  return { ...report, violations: report.violations.filter(({ kind }) => kind !== 'serial') };
}

/** Replaces the violations of `serial` by the reason to doubt them. A tolerated violation needs no decision. */
export function withSerialInDoubt<T extends Judged>(result: T, problem: AppProblem | undefined): T {
  const violations = result.violations.filter(
    ({ kind, tolerated }) => kind !== 'serial' || tolerated !== undefined,
  );
  if (problem === undefined || violations.length === result.violations.length) return result;
  const outcome = violations.length > 0 ? 'violated' : 'inconclusive';
  const exercised = violations.map(({ invariant }) => invariant);
  return { ...result, outcome, violations, exercised, problem };
}
