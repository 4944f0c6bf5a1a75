/** The cells of each situation, which share one injection of its fault, and what they will cost. Pure. */
import { groupBy } from '../../base/domain/group-by.ts';
import type { ChaosCatalog } from '../faults/catalog.ts';
import { endToEndInvariants, isDataCheck } from '../work/checks.ts';
import { usesValue } from '../work/compile.ts';
import type { Works } from '../work/databases.ts';
import { growingTokens, isExhaustive, holderPairs, timeless } from '../work/orders.ts';
import { defaultMaxPauseMs } from '../work/takeover-time.ts';
import { allLineups, unsortedOrdersOf } from '../work/third-holder.ts';
import type { Cell } from './cells.ts';
import { executionsAtOnce } from './parallelism.ts';
import { situationsOf, type Situation } from './situation-steps.ts';
import { faultsOf, serversNeeded } from './require-faults.ts';

export interface SituationGroup {
  readonly name: string;
  readonly situation: Situation;
  readonly cells: readonly Cell[];
  /** The cell for all orders. In a shard that lacks it, any other. */
  readonly lead: Cell;
}

/** `estimate` in the JSON of a dry run. */
export interface RunEstimate {
  readonly durationMs: number;
  /** Of lock servers, if nothing is violated. */
  readonly kills: number;
  /** If a violation is confirmed for each fault. */
  readonly mostKills: number;
  readonly faults: readonly {
    readonly scenario: string;
    readonly column: string;
    readonly orders: number;
    readonly isExhaustive: boolean;
  }[];
  /** The invariants for which each named order gets its own injection. */
  readonly endToEnd: readonly string[];
}

/** Typical times on two cores, with a local database. Each order resets that database. */
const costsMs = {
  start: 3000,
  execution: 700,
  serverFault: 5000,
  postgres: 4,
  mysql: 20,
  step: 0.3,
} as const;

export function situationGroups(
  cells: readonly Cell[],
  catalog: ChaosCatalog,
): readonly SituationGroup[] {
  const groups = groupBy(
    cells,
    ({ scenario: { generated }, column, round }) =>
      generated?.group && `${generated.group.name} ${column.name} ${round}`,
  );
  return [...groups.values()].flatMap((members) => {
    const lead = members.at(-1);
    if (lead?.scenario.generated?.group === undefined) return [];
    const { fault, scenario } = lead.scenario.generated.situation;
    const { name } = lead.scenario.generated.group;
    const needsQuorum = catalog.supportOf(lead.column.kind).members !== undefined;
    return situationsOf(fault, needsQuorum)
      .filter(({ id }) => name === `${scenario}.${id}`)
      .map((situation) => ({ name, situation, cells: members, lead }));
  });
}

/** Without a lock service, a fault is only what it does to the statements, so its orders inject it. */
export function needsNoWorkers({ scenario, protocol }: Cell): boolean {
  const { generated, worker, invariants, reportOnly } = scenario;
  return (
    protocol.excludes === false &&
    generated?.group !== undefined &&
    worker === undefined &&
    [...invariants, ...reportOnly].every(isDataCheck)
  );
}

/** Undefined without generated scenarios. Scenarios with their own steps are not included. */
export function estimateRun(
  cells: readonly Cell[],
  works: Works,
  catalog: ChaosCatalog,
): RunEstimate | undefined {
  const groups = situationGroups(cells, catalog);
  if (groups.length === 0) return undefined;
  const leads = groups.map(({ lead }) => lead).filter((lead) => !needsNoWorkers(lead));
  const single = cells.filter(({ scenario: { generated } }) => generated && !generated.group);
  const killsOf = ({ scenario, column }: Cell): number =>
    faultsOf(scenario, catalog)
      .flatMap((fault) => fault.actions?.(column.kind, {}) ?? [])
      .filter(([action]) => action === 'kill').length;
  const executionMs = ({ scenario }: Cell): number =>
    serversNeeded(scenario, catalog) > 0 ? costsMs.serverFault : costsMs.execution;
  const waitMs = ({ scenario: { steps, lock } }: Cell): number =>
    steps.some(({ kind }) => kind === 'wait') ? lock.leaseMs : 0;
  const replays = groups.flatMap((group) => replayOf(group, works) ?? []);
  const kills = sum([...leads, ...single].map(killsOf));
  const leasesAtOnce = executionsAtOnce(cells.map(({ scenario }) => scenario));
  const durationMs = sum([
    costsMs.start,
    Math.max(sum(leads.map(waitMs)) / leasesAtOnce, ...leads.map(waitMs)),
    ...single.map(waitMs),
    ...[...leads, ...single].map(executionMs),
    ...new Map(replays.map(({ sharedAs, tookMs }) => [sharedAs, tookMs])).values(),
  ]);
  return {
    durationMs: Math.round(durationMs),
    kills,
    mostKills: kills + sum(leads.map(killsOf)),
    faults: replays.flatMap(({ fault, round }) => (round === 1 ? fault : [])),
    endToEnd: [...new Set(leads.flatMap(({ scenario }) => endToEndInvariants(scenario)))],
  };
}

interface PlannedReplay {
  readonly fault: RunEstimate['faults'][number];
  readonly round: number;
  readonly tookMs: number;
  /** Equal for the faults that are expected to share their orders. */
  readonly sharedAs: string;
}

function replayOf(
  { lead: { scenario, column, round }, situation }: SituationGroup,
  works: Works,
): PlannedReplay | undefined {
  const work = works.get(scenario.resource.work?.scenario ?? '');
  if (work === undefined) return undefined;
  const pairs = holderPairs(work, growingTokens);
  const time = { ...timeless, pausesMs: [defaultMaxPauseMs] };
  const orders = unsortedOrdersOf(
    { work, time, lineups: allLineups(work) },
    growingTokens,
    situation.relation,
  );
  const tokens = usesValue(work, 'fence') ? [column.name, situation.awaitsExpiry] : [];
  return {
    fault: {
      scenario: scenario.name,
      column: column.name,
      orders: orders.length,
      isExhaustive: isExhaustive(pairs, situation.relation),
    },
    round,
    tookMs: sum(orders.map(({ turns }) => costsMs[work.database] + costsMs.step * turns.length)),
    sharedAs: [work.scenario, situation.relation, round, ...tokens].join(),
  };
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
