/** Test helper for checking a single invariant. */
import { judge } from '../../../../src/scenario-run/invariants/judge.ts';
import { parseInvariant } from '../../../../src/scenario-run/invariants/registry.ts';
import type { History } from '../../../../src/locks/model/history-event.ts';
import type { InvariantSpec } from '../../../../src/locks/model/invariant-spec.ts';
import type { CheckResult } from '../../../../src/chaos/model/verdict.ts';
import type { HistoryBuilder } from '../../../helpers/history-builder.ts';

/** The result of `invariant` on the history's only lock. */
export function resultOf(
  built: HistoryBuilder | History,
  invariant: string,
  more: Partial<InvariantSpec> = {},
): CheckResult {
  const history = 'build' in built ? built.build() : built;
  const results = judge(history, [{ ...parseInvariant(invariant), ...more }]);
  const result = results[1];
  if (result === undefined || results.length !== 2) throw new Error('expected one result');
  return result;
}
