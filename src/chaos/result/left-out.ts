/** A fault that may be left out, and that turned out not to apply, is reported as skipped. */
import { testTraitsOf } from '../fault-table/table.ts';
import { isFailure } from '../model/app-verdicts.ts';
import { isRequired, isUnfinished, type TestFacts } from './test-facts.ts';
import { isUntested } from './trial.ts';
import { didNotWait, whyNoTrial } from './untested.ts';

export function withoutUnusedFaults(test: TestFacts): TestFacts {
  const { isDefault } = test.progress;
  const unused = test.faults.filter((fault) => isUnused(test, fault));
  const skipped = unused.map((fault) => {
    const first = test.trials.find((trial) => trial.fault === fault);
    const reason = first?.note ?? whyNoTrial(fault, test.lock);
    const isInapplicable = reason === didNotWait || undefined;
    return { fault, reason, lacksPermission: false, ...(isInapplicable && { isInapplicable }) };
  });
  // A program that never waits has no gap in `waiter`. A program without a lock has no gap in the faults of the lock
  // client.
  const isWorthNaming = (fault: string): boolean =>
    !isDefault ||
    !testTraitsOf(fault).fitsOnlySome ||
    (test.lock.names.length > 0 && testTraitsOf(fault).need !== 'wait') ||
    test.trials.some((trial) => trial.fault === fault);
  return {
    ...test,
    faults: test.faults.filter((fault) => !unused.includes(fault)),
    skippedFaults: [...test.skippedFaults, ...skipped].filter(({ fault }) => isWorthNaming(fault)),
    planned: test.planned.filter(({ fault }) => !unused.includes(fault)),
  };
}

function isUnused(test: TestFacts, fault: string): boolean {
  if (isRequired(fault, test)) return false;
  const trials = test.trials.filter((trial) => trial.fault === fault);
  // The remaining trials of the fault might apply. After a violation they never run, so the first trial decides.
  const isPending = isUnfinished(test, fault) && test.planned.some((spec) => spec.fault === fault);
  if (isPending && (trials.length === 0 || !test.findings.some(isFailure))) return false;
  return trials.every(isUntested);
}
