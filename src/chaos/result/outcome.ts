/** The one definition of "passed". */
import { exitCodes, type ExitCode } from '../../base/domain/errors.ts';
import type { RunOutcome } from '../model/run-report.ts';
import type { Case, CaseVerdict, ChaosResult } from './result.ts';

const severity: readonly RunOutcome[] = [
  'interrupted',
  'failed',
  'unreachable',
  'inconclusive',
  'passed',
];

const codes: Readonly<Record<RunOutcome, ExitCode>> = {
  interrupted: exitCodes.interrupted,
  failed: exitCodes.violated,
  unreachable: exitCodes.target,
  inconclusive: exitCodes.inconclusive,
  passed: exitCodes.ok,
};

/** Whether an invariant was violated although it should hold, or held although a violation is expected. */
export function isContrary({
  verdict,
  expected,
}: Pick<CaseVerdict, 'verdict' | 'expected'>): boolean {
  return expected === 'violated' ? verdict === 'held' : verdict === 'violated';
}

export function isAcceptedViolation({ verdict, expected }: CaseVerdict): boolean {
  return verdict === 'violated' && expected === 'violated';
}

type Judged = Pick<Case, 'verdicts' | 'problems' | 'endedAs'>;

/** A proven violation takes precedence over missing evidence. */
export function caseOutcome({ verdicts, problems, endedAs }: Judged): RunOutcome {
  if (endedAs !== undefined) return endedAs;
  if (verdicts.some(isContrary)) return 'failed';
  const isOpen = problems.length > 0 || verdicts.some((one) => one.verdict !== one.expected);
  return isOpen ? 'inconclusive' : 'passed';
}

export function judgeResult({
  cases,
  problems,
  omissions,
  cleanup,
}: Pick<ChaosResult, 'problems' | 'omissions' | 'cleanup'> & {
  readonly cases: readonly Judged[];
}): {
  readonly outcome: RunOutcome;
  readonly exitCode: ExitCode;
} {
  const outcomes = cases.map(caseOutcome);
  if (problems.length > 0 || omissions.some(({ isRequested }) => isRequested))
    outcomes.push('inconclusive');
  const outcome = severity.find((one) => outcomes.includes(one)) ?? 'inconclusive';
  const needsHealing = cleanup === 'urgent' || (cleanup === 'failed' && outcome !== 'failed');
  return { outcome, exitCode: needsHealing ? exitCodes.undo : codes[outcome] };
}
