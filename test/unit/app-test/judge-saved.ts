import { explain } from '../../../src/app-test/explain/explain.ts';
import { judgeTrial } from '../../../src/app-test/verdict/judge.ts';
import { Reference } from '../../../src/app-test/verdict/reference.ts';
import type { TrialReport } from '../../../src/domain/run/app-report.ts';
import type { SavedTest } from '../../helpers/known-verdicts.ts';

/** Judges and explains each saved trial. @param change replaces keys of every `serial` invariant */
export function judgeSaved({ trials, baselines }: SavedTest, change: object = {}) {
  const references = new Map(
    Object.entries(baselines).map(([path, baseline]) => {
      const serial = baseline.serial.map((rule) => ({ ...rule, ...change }));
      return [path, new Reference({ ...baseline, serial })];
    }),
  );
  return trials.map((trial) => {
    const reference = references.get(trial.baseline);
    if (reference === undefined) throw new Error(`${trial.baseline} was not saved`);
    const verdict = judgeTrial(trial, reference);
    const explanation = explain({ ...trial, violations: verdict.violations }, reference);
    return {
      ...verdict,
      ...explanation,
      id: trial.id,
      fault: trial.fault,
      point: {},
    } as unknown as TrialReport;
  });
}
