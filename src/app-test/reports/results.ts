/** The results of a test by invariant and fault. */
import type { AppReport } from '../../chaos/model/app-report.ts';
import {
  countedTest,
  invariantResults,
  leadingResults,
  type InvariantResult,
} from '../../chaos/result/invariant-results.ts';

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
  const skipped = report.skippedFaults
    .filter(({ isInapplicable }) => withInapplicable || isInapplicable !== true)
    .map(({ fault }) => fault);
  const all = report.outcome === 'listed' ? [] : invariantResults([countedTest(report)], skipped);
  const leading = leadingResults(all);
  return { leading, builtIn: all.filter((one) => !leading.includes(one)) };
}
