/** The results of a test by invariant and fault. */
import type { AppReport } from '../../chaos/model/app-report.ts';
import { isServerFault } from '../../chaos/fault-table/table.ts';
import { isCoreFault } from '../../chaos/model/core.ts';
import {
  countedTest,
  invariantResults,
  leadingResults,
  type InvariantResult,
} from '../../chaos/result/invariant-results.ts';
import { inapplicable, notPermitted } from '../../chaos/reports/invariant-table.ts';

interface TestInvariants {
  /** The report begins with these. */
  readonly leading: readonly InvariantResult[];
  /** The other built-in checks of the lock. */
  readonly builtIn: readonly InvariantResult[];
}

export function testInvariants(
  report: AppReport,
  { withInapplicable = false } = {},
): TestInvariants {
  const skipped = report.skippedFaults.filter(
    ({ isInapplicable }) => withInapplicable || isInapplicable !== true,
  );
  const faults = skipped.map(({ fault }) => fault);
  const results =
    report.outcome === 'listed' ? [] : invariantResults([countedTest(report)], faults);
  const all = results.map((one) => {
    const omission = skipped.find(({ fault }) => fault === one.fault);
    if (omission === undefined || one.result !== 'not-tested') return one;
    if (omission.lacksPermission === true) return { ...one, obstacle: notPermitted };
    const isSituation = isCoreFault(one.fault) && isServerFault(one.fault);
    return omission.isInapplicable === true || isSituation
      ? { ...one, obstacle: inapplicable }
      : one;
  });
  const leading = leadingResults(all);
  return { leading, builtIn: all.filter((one) => !leading.includes(one)) };
}
