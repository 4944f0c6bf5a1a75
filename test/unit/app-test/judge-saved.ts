import {
  migrateTestReport,
  type StoredTestReport,
} from '../../../src/chaos/store/migrate-test-report.ts';
import { explain } from '../../../src/app-test/explain/explain.ts';
import { findingsOf } from '../../../src/app-test/explain/findings.ts';
import { maskedWorkProblem } from '../../../src/app-test/verdict/masked-work.ts';
import { withTestOutcome } from '../../../src/chaos/result/of-test.ts';
import type { BaselineRecord } from '../../../src/app-test/record/result.ts';
import { getOrInsert } from '../../../src/base/domain/get-or-insert.ts';
import { judgeTrial } from '../../../src/app-test/verdict/judge.ts';
import { Reference } from '../../../src/app-test/verdict/reference.ts';
import type { TrialReport } from '../../../src/chaos/model/app-report.ts';
import type { SavedTest } from '../../helpers/known-verdicts.ts';
import { partial } from '../../helpers/partial.ts';

/** A reference takes long to build. */
const references = new WeakMap<BaselineRecord, Reference>();

function referenceOf(baseline: BaselineRecord, change: object) {
  if (Object.keys(change).length === 0)
    return getOrInsert(references, baseline, () => new Reference(baseline));
  const serial = baseline.serial.map((rule) => ({ ...rule, ...change }));
  return new Reference({ ...baseline, serial });
}

/** Judges and explains each saved trial. @param change replaces keys of every `serial` invariant */
export function judgeSaved({ trials, baselines }: SavedTest, change: object = {}) {
  const byPath = new Map(
    Object.entries(baselines).map(([path, baseline]) => [path, referenceOf(baseline, change)]),
  );
  return trials.map((trial) => {
    const reference = byPath.get(trial.baseline);
    if (reference === undefined) throw new Error(`${trial.baseline} was not saved`);
    const verdict = judgeTrial(trial, reference);
    const explanation = explain({ ...trial, violations: verdict.violations }, reference);
    const violations = explanation.violations.map((one) => ({
      ...one,
      tolerated: verdict.accepted.includes(one.invariant) ? '' : undefined,
    }));
    const { id, fault, evidence } = trial;
    return partial<TrialReport>({
      ...{ ...verdict, ...explanation, violations },
      ...{ id, fault, evidence, point: {} },
      actualFault: verdict.fault === fault ? undefined : verdict.fault,
    });
  });
}

/** The report of a test with these trials. Its exit code comes from the same code as a real one. */
export function reportOfSaved(saved: SavedTest, change: object = {}) {
  const { faults, baselines } = saved;
  const trials = judgeSaved(saved, change);
  const problems = Object.values(baselines).flatMap(
    (one) => maskedWorkProblem(referenceOf(one, {}), faults) ?? [],
  );
  const facts = partial<StoredTestReport>({
    ...{ name: 'saved', runId: 'saved', tool: 'saved', lock: { system: 'none', names: [] } },
    ...{ faults, skippedFaults: [], invariants: [], points: [], planned: [], confirmations: [] },
    ...{ trials, findings: findingsOf(trials, ''), problems },
  });
  return withTestOutcome(migrateTestReport(facts), { isInterrupted: false, undoFailed: false });
}
