/** Decides which executions may overlap, and which are retried. Pure. */
import type { ExecutionReport, ReasonCode } from '../../domain/run/run-report.ts';
import type { ControlSpec, Scenario } from '../../domain/run/scenario.ts';
import { judgeControl } from './verdicts.ts';
import { isBareInjection } from '../plan/generated-scenarios.ts';

/** Whether an invariant can read state that fencepost does not reset between executions. */
export function checksUserState(
  { invariants, reportOnly, resource }: Scenario,
  resourceUrl: string | undefined,
): boolean {
  // `setup` resets the user's database.
  if (resource.work !== undefined) return false;
  return [...invariants, ...reportOnly].some(
    ({ probe }) => probe !== undefined && (probe.kind !== 'sql' || resourceUrl !== undefined),
  );
}

/** Whether executions can affect each other. A custom worker may write anywhere. */
export function sharesUserState(scenario: Scenario, resourceUrl: string | undefined): boolean {
  return (
    (resourceUrl !== undefined && !isBareInjection(scenario)) ||
    scenario.worker !== undefined ||
    checksUserState(scenario, resourceUrl)
  );
}

/**
 * Why the execution should be retried; empty if it should not.
 * @param control undefined for the main execution
 */
export function retryReasons(
  execution: ExecutionReport,
  control: ControlSpec | undefined,
): readonly ReasonCode[] {
  const { reasons = [] } = execution;
  const final =
    control === undefined
      ? hasUnexpectedViolation(execution)
      : judgeControl(control, execution).result === 'went-red';
  if (final || reasons.includes('undo-failed') || reasons.includes('proxy-bypassed')) return [];
  return reasons.filter((reason) => reason === 'scheduler-lag' || reason === 'clock-step');
}

export function hasUnexpectedViolation({ invariants }: ExecutionReport): boolean {
  return invariants.some(
    ({ verdict, expected, reportOnly }) =>
      !reportOnly && verdict === 'violated' && expected !== 'violated',
  );
}
