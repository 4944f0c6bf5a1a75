/** What the engine of `test`, or the merge of its shards, reports for judging. */
import { testTraitsOf } from '../fault-table/table.ts';
import type { AppReport, TrialReport } from '../model/app-report.ts';
import { isFailure } from '../model/app-verdicts.ts';
import { pairName, type OperationPair } from '../model/operation-pairs.ts';
import type { PartProgress } from '../model/test-progress.ts';
import { isUntested, preventsPass } from './trial.ts';

export type TestFacts = Omit<AppReport, 'outcome' | 'exitCode'>;

/** A fault that applies to no combination of operations gets an empty part, so that the fault cannot pass. */
export function partsOf(test: TestFacts): readonly PartProgress[] {
  const { parts } = test.progress;
  const faults = test.faults.filter((fault) => !parts.some((part) => part.faults.includes(fault)));
  return faults.length === 0 ? parts : [...parts, { faults, unfinishedFaults: undefined }];
}

export function trialsOf(
  { combination, operations }: PartProgress,
  trials: readonly TrialReport[],
): readonly TrialReport[] {
  if (combination === undefined) return trials;
  const nameOf = (pair: OperationPair | undefined): string | undefined => pair && pairName(pair);
  return trials.filter((trial) => nameOf(trial.operations) === nameOf(operations));
}

/** Whether the report shows a reason for which trials can be missing. */
export function mayHaveEndedEarly({ problems, findings, trials }: TestFacts): boolean {
  return (
    problems.some(({ faults }) => faults === undefined) ||
    findings.some(isFailure) ||
    trials.some(preventsPass)
  );
}

/** Whether the fault had trials left when the test ended, or may have had. */
export function isUnfinished(test: TestFacts, fault: string, parts = partsOf(test)): boolean {
  return parts.some(
    ({ faults, unfinishedFaults }) =>
      unfinishedFaults?.includes(fault) ?? (faults.includes(fault) && mayHaveEndedEarly(test)),
  );
}

/**
 * Whether a pass needs a conclusive trial of this fault. One that fits only some programs is required if it fits this
 * one but could not run, unless the test has the fault of which it is a milder form.
 */
export function isRequired(fault: string, test: TestFacts): boolean {
  const { fitsOnlySome, formOf = '' } = testTraitsOf(fault);
  if (!fitsOnlySome || test.progress.namedFaults.includes(fault)) return true;
  const trials = test.trials.filter((trial) => trial.fault === fault);
  return (
    trials.every(isUntested) &&
    trials.some(({ dropped }) => dropped) &&
    !test.faults.includes(formOf)
  );
}
