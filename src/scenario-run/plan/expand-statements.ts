/** Replaces a scenario that has statements but no steps by one ordinary scenario for each situation. */
import {
  whyUnavailable,
  type FaultPlace,
  runsIfPermitted,
} from '../../chaos/server-faults/fault.ts';
import { UsageError } from '../../base/domain/errors.ts';
import type { NotApplicable } from '../../chaos/model/run-report.ts';
import type { Scenario } from '../../chaos/model/scenario.ts';
import type { ChaosCatalog } from '../faults/catalog.ts';
import { usesValue, type CompiledWork } from '../work/compile.ts';
import { onColumn, type CellRequest, noLockColumn } from './cells.ts';
import type { MatrixColumn } from './plan.ts';
import { scenariosOf } from './generated-scenarios.ts';
import { allPermissions } from '../../chaos/drivers/live-permissions.ts';
import { inTurnSituation, situationsOf } from './situation-steps.ts';
import { withLockInvariants } from './lock-invariants.ts';
import {
  coreSituationsOn,
  counterpartOf,
  isCoreFault,
  type ServerLayout,
} from '../../chaos/model/core.ts';
import { serverLayoutOf } from '../../chaos/protocol/system-traits.ts';
import {
  statementFaults,
  runsInLab,
  statementTraitsOf,
  traitsOf,
} from '../../chaos/fault-table/table.ts';

type Expanded = Required<Pick<CellRequest, 'scenarios' | 'leftOut'>>;

/** @param works by scenario name */
export async function expandStatements(
  request: CellRequest,
  works: ReadonlyMap<string, CompiledWork>,
): Promise<Expanded> {
  const parts: Expanded[] = [];
  for (const original of request.scenarios) {
    const work = works.get(original.name);
    const scenario =
      work === undefined ? original : { ...original, needsFence: usesValue(work, 'fence') };
    const columns = work === undefined ? request.columns : columnsFor(scenario, request.columns);
    const place = columns === request.columns ? {} : { onlyColumn: noLockColumn.name };
    if (work === undefined || scenario.steps.length > 0)
      parts.push({ scenarios: [{ ...scenario, ...place }], leftOut: [] });
    else
      for (const column of columns) parts.push(await situationsOn(column, scenario, work, request));
  }
  return {
    scenarios: summariesLast(parts.flatMap(({ scenarios }) => scenarios)),
    leftOut: parts.flatMap(({ leftOut }) => leftOut),
  };
}

/** Statements that take no lock need no lock service, whichever the run has. */
function columnsFor(
  { protocol }: Scenario,
  columns: readonly MatrixColumn[],
): readonly MatrixColumn[] {
  const takesNoLock =
    protocol === noLockColumn.protocol &&
    columns.every((one) => one.protocol === undefined && one.kind !== noLockColumn.kind);
  return takesNoLock ? [noLockColumn] : columns;
}

/** Summaries come last, because saved plans identify the other cells by their position. */
function summariesLast(scenarios: readonly Scenario[]): readonly Scenario[] {
  const rank = ({ generated }: Scenario): number => Number(generated?.isSummary === true);
  return scenarios.toSorted((a, b) => rank(a) - rank(b));
}

async function situationsOn(
  column: MatrixColumn,
  original: Scenario,
  work: CompiledWork,
  request: CellRequest,
): Promise<Expanded> {
  const { catalog, live, copy } = request;
  const scenario = { ...original, onlyColumn: column.name };
  const chosen = await onColumn(scenario, column, request);
  // `chooseCells` reports the reason.
  if (chosen instanceof UsageError) return { scenarios: [scenario], leftOut: [] };
  const { kind } = column;
  const place = { support: catalog.supportOf(kind), protocol: chosen.protocol, kind, live, copy };
  const situations = [inTurnSituation];
  const leftOut: NotApplicable[] = [];
  const faults = [...statementFaults, ...(catalog.customFaultNames ?? [])];
  const layout = serverLayoutOf(place.support, kind);
  const named = namedFaults(scenario, work, layout);
  const isDefault = (fault: string): boolean =>
    work.faults === undefined && statementTraitsOf(fault).isDefault;
  for (const fault of faults.filter((one) => named.includes(one) || isDefault(one))) {
    const reason = whyNot(fault, place, catalog);
    if (reason === undefined) situations.push(...situationsOf(fault, layout === 'leader'));
    // Unless the user asks for it, a fault that this kind of target never has is not worth a line.
    else if (
      (named.includes(fault) && !hasCounterpart(fault, named, layout)) ||
      couldApply(fault, place, catalog)
    )
      leftOut.push({
        scenario: `${scenario.name}.${fault}`,
        title: scenario.title,
        column: column.name,
        reason,
        ...permissionFacts(fault, place, catalog),
      });
  }
  if (situations.length === 1) {
    throw new UsageError(
      `scenario ${scenario.name} has no fault that can run on ${column.name}: ${leftOut.map(({ reason }) => reason).join('; ')}`,
      { code: 'fault-unavailable', hint: 'use another target, or change `faults`' },
    );
  }
  const fullest = situations.find(({ fault }) => fault === 'pause') ?? situations.at(-1);
  return {
    scenarios: situations.flatMap((situation) =>
      scenariosOf(
        withLockInvariants(scenario, situation.fault, chosen.protocol),
        work,
        { ...situation, exercisesAll: situation === fullest },
        catalog,
      ),
    ),
    leftOut,
  };
}

/** The faults that the file lists, and those of `core`. */
function namedFaults(
  { isCore }: Scenario,
  { faults = [] }: CompiledWork,
  layout: ServerLayout,
): readonly string[] {
  return [...faults, ...(isCore ? coreSituationsOn(layout).map(({ fault }) => fault) : [])];
}

/** A file for any system lists the losses of several systems, and those of its own system fit. */
function hasCounterpart(fault: string, named: readonly string[], layout: ServerLayout): boolean {
  return isCoreFault(fault) && named.includes(counterpartOf(fault, layout) ?? '');
}

/** If an opt-in or a command would let the fault run, the run cannot pass without it, also if it is only a default. */
function permissionFacts(
  fault: string,
  place: FaultPlace,
  catalog: ChaosCatalog,
): Pick<NotApplicable, 'requested' | 'lacksPermission'> {
  const found = catalog.findFault(fault);
  const lacksPermission = found !== undefined && runsIfPermitted(found, place);
  return { ...(lacksPermission && { requested: true }), lacksPermission };
}

/** Whether this topology has the fault. */
function couldApply(fault: string, place: FaultPlace, catalog: ChaosCatalog): boolean {
  const live = runsInLab(fault) ? undefined : allPermissions;
  return whyNot(fault, { ...place, live, copy: undefined }, catalog) === undefined;
}

function whyNot(name: string, place: FaultPlace, { findFault }: ChaosCatalog): string | undefined {
  const fault = findFault(name);
  if (fault !== undefined) return whyUnavailable(fault, place, {});
  return traitsOf(name).isStep ? 'no lock system has this fault' : undefined;
}
