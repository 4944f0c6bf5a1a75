/** The audit checks of the built-in systems. */
import * as registry from '../../src/release-gate/audit/registry.ts';
import { auditSuites } from '../../src/systems/registry.ts';

export const suites = await auditSuites();
export const allChecks = registry.combineChecks(suites);
export const findCheck = registry.findCheck.bind(undefined, allChecks);
export const selectChecks = registry.selectChecks.bind(undefined, allChecks);

/** The checks that run by default on a topology. */
export function checksOf(kind: string): readonly registry.RegisteredCheck[] {
  return selectChecks(undefined, []).filter(({ kinds }) => kinds.includes(kind));
}
