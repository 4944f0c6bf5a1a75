/** Selects the scenario and column combinations before the run changes anything. */
import { UsageError } from '../../base/domain/errors.ts';
import type { NotApplicable } from '../../chaos/model/run-report.ts';
import type { Scenario } from '../../chaos/model/scenario.ts';
import type { TargetKind } from '../../base/domain/target.ts';
import type { LockProtocol } from '../../chaos/protocol/protocol.ts';
import type { LivePermissions } from '../../chaos/drivers/live-permissions.ts';
import { FaultUnavailable, requireFaults } from './require-faults.ts';
import type { MatrixColumn } from './plan.ts';
import { withoutExclusion } from '../file/without-exclusion.ts';
import type { ChaosCatalog } from '../faults/catalog.ts';
import { isRunDatabase, runDatabaseScheme } from '../../chaos/services/resource/run-database.ts';
import type { Shard } from '../../chaos/model/shard.ts';
import type { FaultPlace } from '../../chaos/server-faults/fault.ts';

/** One scenario on one column, once. */
export interface Cell {
  readonly scenario: Scenario;
  readonly column: MatrixColumn;
  readonly protocol: LockProtocol;
  readonly round: number;
  readonly folderName: string;
}

export interface CellRequest {
  readonly catalog: ChaosCatalog;
  readonly scenarios: readonly Scenario[];
  readonly columns: readonly MatrixColumn[];
  readonly repeat: number;
  /** The faults for which no scenario was generated. */
  readonly leftOut?: readonly NotApplicable[];
  /** The scenarios that the user named, and that did not come from a folder. */
  readonly named?: readonly string[];
  readonly shard?: Shard | undefined;
  /** The faults allowed on live servers. Undefined in the lab. */
  readonly live?: LivePermissions | undefined;
  readonly copy?: FaultPlace['copy'];
}

export interface ChosenCells {
  readonly cells: readonly Cell[];
  /** Columns on which a scenario cannot run, with the reason; they prove nothing. */
  readonly notApplicable: readonly NotApplicable[];
}

export const noLockColumn: MatrixColumn = {
  name: 'none',
  kind: runDatabaseScheme.kind,
  protocol: 'none',
};

/** Error codes that mean a valid scenario does not apply to a column. */
const notThere: readonly string[] = ['protocol-target', 'fault-unavailable'];

/**
 * Skips the combinations of scenario and column that cannot run.
 * @throws {UsageError} if a protocol is unknown, or with the first reason if no cell can run
 */
export async function chooseCells(request: CellRequest): Promise<ChosenCells> {
  const { scenarios, columns, repeat } = request;
  const single = scenarios.length * columns.length * repeat === 1;
  const cells: Cell[] = [];
  const refused: { readonly left: NotApplicable; readonly error: UsageError }[] = [];
  for (const scenario of scenarios) {
    for (const column of columnsOf(scenario, columns)) {
      const chosen = await onColumn(scenario, column, request);
      if (chosen instanceof UsageError) {
        refused.push({ left: omissionOf(scenario, column, chosen, request), error: chosen });
        continue;
      }
      for (let round = 1; round <= repeat; round += 1) {
        const inFolder = column.name.replaceAll('/', '-');
        const name = `${scenario.name}-${inFolder}${repeat > 1 ? `-${round}` : ''}`;
        cells.push({ ...chosen, column, round, folderName: single ? '.' : name });
      }
    }
  }
  const [first] = refused;
  if (first !== undefined && cells.length === 0) throw first.error;
  return {
    cells: cellsOfShard(cells, request.shard),
    notApplicable: [...refused.map(({ left }) => left), ...(request.leftOut ?? [])],
  };
}

function columnsOf(
  { onlyColumn }: Scenario,
  columns: readonly MatrixColumn[],
): readonly MatrixColumn[] {
  if (onlyColumn === undefined) return columns;
  return [columns.find(({ name }) => name === onlyColumn) ?? noLockColumn];
}

/** A scenario is `requested` if the user named it, and it would run with every opt-in and command. */
function omissionOf(
  { name, title }: Scenario,
  column: MatrixColumn,
  error: UsageError,
  { named = [] }: CellRequest,
): NotApplicable {
  const omission: NotApplicable = {
    scenario: name,
    title,
    column: column.name,
    ...(error instanceof FaultUnavailable ? error.omission : { reason: error.message }),
  };
  const isRequested = omission.lacksPermission === true && named.includes(name);
  return isRequested ? { ...omission, requested: true } : omission;
}

/** Round-robin by name, so the order of the arguments does not matter. Repetitions stay together. */
function cellsOfShard(cells: readonly Cell[], shard: Shard | undefined): readonly Cell[] {
  if (shard === undefined) return cells;
  const keyOf = ({ scenario, column }: Cell): string =>
    `${scenario.generated?.isSummary === true} ${column.name} ${scenario.name}`;
  const keys = [...new Set(cells.map(keyOf))].sort();
  return cells.filter((cell) => keys.indexOf(keyOf(cell)) % shard.count === shard.index - 1);
}

/**
 * Returns the scenario and protocol for a column, or the reason why it does not apply.
 * @throws {UsageError} for any other invalid input
 */
export async function onColumn(
  scenario: Scenario,
  column: MatrixColumn,
  { catalog, live, copy }: Pick<CellRequest, 'catalog' | 'live' | 'copy'>,
): Promise<Pick<Cell, 'scenario' | 'protocol'> | UsageError> {
  const { kind } = column;
  try {
    const protocol = await catalog.openProtocol(column.protocol ?? scenario.protocol, kind);
    requireSpoken(scenario, kind);
    requireFence(scenario, protocol);
    requireOneToken(scenario, protocol);
    if (isRunDatabase(kind))
      requireRunDatabase(scenario, live !== undefined && column !== noLockColumn);
    const support = catalog.supportOf(kind);
    requireFaults(scenario, { support, protocol, kind, live, copy }, catalog.findFault);
    const here = withExpectationsOn(kind, scenario);
    return {
      scenario: protocol.excludes === false ? withoutExclusion(here) : here,
      protocol,
    };
  } catch (error) {
    if (error instanceof UsageError && notThere.includes(error.code)) return error;
    throw error;
  }
}

function withExpectationsOn(kind: TargetKind, scenario: Scenario): Scenario {
  const applying = <T>(byInvariant: Readonly<Record<string, T>>): Record<string, T> =>
    Object.fromEntries(
      Object.entries(byInvariant).filter(
        ([name]) => scenario.expectOn?.[name]?.includes(kind) ?? true,
      ),
    );
  // A control adds nothing on a target that shows the same violation without it.
  const isKnown = (name: string): boolean =>
    scenario.expect[name] === 'violated' && scenario.expectOn?.[name]?.includes(kind) === true;
  const controls = scenario.controls.filter(({ expect }) => {
    const names = Object.keys(expect);
    return names.length === 0 || !names.every(isKnown);
  });
  return {
    ...scenario,
    expect: applying(scenario.expect),
    reasons: applying(scenario.reasons),
    controls,
  };
}

function requireFence({ name, needsFence, lock }: Scenario, { id, fenced }: LockProtocol): void {
  if (needsFence !== true || fenced || lock.fence !== undefined) return;
  throw new UsageError(`the statements of ${name} use \${fence}, but protocol ${id} has no token`, {
    code: 'protocol-target',
    hint: 'use `protocol: fenced`, or add `fence: resource` to `lock`',
  });
}

/** `--matrix` can give `core` a protocol with a token. Its scenario for the other token then does not apply. */
function requireOneToken({ name, isCore, resource, lock }: Scenario, protocol: LockProtocol): void {
  const isDefaultWork = isCore === true && resource.work === undefined;
  if (!isDefaultWork || lock.fence === undefined || !protocol.fenced) return;
  throw new UsageError(`${name} needs a protocol without a token, but ${protocol.id} has one`, {
    code: 'protocol-target',
  });
}

function requireSpoken({ name, worker }: Scenario, kind: TargetKind): void {
  if (worker?.targets?.includes(kind) !== false) return;
  throw new UsageError(`the custom worker of scenario ${name} does not support ${kind}`, {
    code: 'protocol-target',
    hint: `use a target from worker.targets in the scenario: ${worker.targets.join(', ')}`,
  });
}

function requireRunDatabase({ name, worker }: Scenario, live: boolean): void {
  if (worker === undefined && !live) return;
  const why = live
    ? 'that database requires --lab'
    : 'a custom worker cannot connect to that database';
  throw new UsageError(
    `scenario ${name} cannot keep its locks in the run's temporary database: ${why}`,
    {
      code: 'protocol-target',
      hint: 'select a lock server instead, such as with --matrix redis',
    },
  );
}
