/** The parts of a trial's record and report that depend on the serial runs. */
import { testTraitsOf } from '../../chaos/fault-table/table.ts';
import type { TrialReport } from '../../chaos/model/app-report.ts';
import type { Violation } from '../../chaos/model/violation.ts';
import { withRows } from '../engine/recorder.ts';
import type { Basis } from '../engine/serial-runs.ts';
import type { TrialExecutor } from '../engine/trial-executor.ts';
import { wasAlreadySent } from '../explain/already-sent.ts';
import { explain } from '../explain/explain.ts';
import type { AppFile } from '../file/read.ts';
import type { TrialFacts, TrialRecord } from '../record/trial.ts';
import { judgeTrial, type TrialVerdict } from '../verdict/judge.ts';

type TrialResult = Pick<
  TrialReport,
  'outcome' | 'note' | 'problem' | 'violations' | 'need' | 'steps'
>;

export interface TrialJudgement {
  readonly record: TrialRecord;
  readonly result: TrialResult &
    Pick<TrialReport, 'actualFault' | 'breaches' | 'exercised' | 'warnings'>;
}

export function judgeAgainst(
  basis: Basis,
  facts: TrialFacts,
  trial: TrialExecutor,
): TrialJudgement {
  const verdict = judgeTrial(facts, basis.reference, (cell) => trial.reveal(cell));
  const { fault, violations, breaches, exercised, warnings } = verdict;
  const requests = violations.length > 0 ? withRows(trial, facts.requests) : facts.requests;
  const record = { ...facts, baseline: basis.file, requests, violations };
  return {
    record,
    result: {
      ...resultOf(record, verdict, basis, trial.testbed.file),
      actualFault: fault === facts.fault ? undefined : fault,
      breaches,
      exercised,
      warnings: warnings.length > 0 ? warnings : undefined,
    },
  };
}

function resultOf(
  record: TrialRecord,
  { outcome, note, problem, need, fault, accepted }: TrialVerdict,
  { reference }: Basis,
  file: AppFile,
): TrialResult {
  if (record.violations.length === 0) return { outcome, note, problem, violations: [] };
  const { violations, steps } = explain(record, reference);
  const reasonFor = ({ invariant }: Violation): string | undefined =>
    file.tolerate.find(
      (risk) =>
        risk.invariant === invariant &&
        accepted.some((one) => one.invariant === invariant && one.fault === risk.fault),
    )?.reason;
  const isAlreadySent = ({ invariant }: Violation): boolean =>
    record.violations.some((one) => one.invariant === invariant && wasAlreadySent(record, one));
  const reported = violations.map((one): Violation => ({
    ...one,
    ...(isAlreadySent(one) && { alreadySent: true }),
    tolerated: reasonFor(one),
  }));
  // A risk that is accepted must not hide that the trial was incomplete.
  const isAccepted = reported.every(({ tolerated }) => tolerated !== undefined);
  return {
    outcome,
    ...(isAccepted && { note: note ?? problem?.message, problem }),
    violations: reported,
    need: need ?? testTraitsOf(fault).need,
    steps,
  };
}
