/** Decides which executions may overlap, and which are retried. Pure. */
import type { ExecutionReport, ReasonCode } from '../../chaos/model/run-report.ts';
import type { ControlSpec, Scenario } from '../../chaos/model/scenario.ts';
import { judgeControl } from './verdicts.ts';
import { isBareInjection } from '../plan/generated-scenarios.ts';
import type { Cell, CellRequest } from '../plan/cells.ts';
import { serverFaultsOf } from '../plan/require-faults.ts';

/** Whether executions run one at a time, because faults act on the servers that they all use. */
export function takesTurns({ scenarios, catalog, live, copy }: CellRequest): boolean {
  const sharesServers = (live ?? copy) !== undefined;
  return sharesServers && scenarios.some((one) => serverFaultsOf(one, catalog).length > 0);
}

/** In such a run, written scenarios without a server fault run together, while no server fault does. */
export function runsInBatch(scenario: Scenario, request: CellRequest): boolean {
  const isWritten = scenario.generated === undefined;
  return isWritten && takesTurns(request) && serverFaultsOf(scenario, request.catalog).length === 0;
}

/**
 * The cells that run before all others, one stage after another. If the batch can fill the rest between
 * two scenarios with server faults, it follows the first of them.
 */
export function openingStages(
  cells: readonly Cell[],
  request: CellRequest,
): readonly (readonly Cell[])[] {
  const batch = cells.filter(({ scenario }) => runsInBatch(scenario, request));
  if (batch.length === 0) return [];
  const others = cells.filter((cell) => !batch.includes(cell));
  return request.live !== undefined && others.length > 1 ? [others.slice(0, 1), batch] : [batch];
}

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
