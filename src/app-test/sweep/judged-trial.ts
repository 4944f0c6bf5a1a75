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
import { applyTolerate, type Tolerance } from '../verdict/tolerance.ts';

type TrialResult = Pick<
  TrialReport,
  'outcome' | 'note' | 'problem' | 'violations' | 'need' | 'steps'
>;

export interface TrialJudgement {
  readonly record: TrialRecord;
  readonly tolerance: Tolerance;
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
    tolerance: toleranceOf(verdict),
    result: {
      ...resultOf(record, verdict, basis, trial.testbed.file),
      actualFault: fault === facts.fault ? undefined : fault,
      breaches,
      exercised,
      warnings: warnings.length > 0 ? warnings : undefined,
    },
  };
}

function toleranceOf({ faults, note, problem }: TrialVerdict): Tolerance {
  return { ...faults, note, problem };
}

function resultOf(
  record: TrialRecord,
  verdict: TrialVerdict,
  { reference }: Basis,
  file: AppFile,
): TrialResult {
  const { outcome, note, problem, need, fault } = verdict;
  if (record.violations.length === 0) return { outcome, note, problem, violations: [] };
  const { violations, steps } = explain(record, reference);
  const isAlreadySent = ({ invariant }: Violation): boolean =>
    record.violations.some((one) => one.invariant === invariant && wasAlreadySent(record, one));
  const reported = violations.map((one): Violation => ({
    ...one,
    ...(isAlreadySent(one) && { alreadySent: true }),
  }));
  return {
    outcome,
    ...applyTolerate(reported, file.tolerate, toleranceOf(verdict)),
    need: need ?? testTraitsOf(fault).need,
    steps,
  };
}
