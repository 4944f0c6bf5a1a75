/** What each of the three steps in run-cells.ts runs for a fault. Pure. */
import type { ExecutionReport } from '../../chaos/model/run-report.ts';
import { type HolderRelation, noLockControl } from '../../chaos/model/sql-work.ts';
import type { ChaosCatalog } from '../faults/catalog.ts';
import type { Cell } from '../plan/cells.ts';
import { needsNoWorkers, type SituationGroup } from '../plan/situation-groups.ts';
import { handOver, type WrittenSteps } from '../plan/situation-steps.ts';
import { workStep } from '../plan/named-orders.ts';
import { generateScenario } from '../plan/generated-scenarios.ts';
import { checkedDuring, endToEndInvariants, isDataCheck, withInvariants } from '../work/checks.ts';
import {
  isExhaustive,
  holderPairs,
  lostSessionOrders,
  stretchesOf,
  timeless,
  type StatementOrder,
  type TurnStretch,
  type Tokens,
} from '../work/orders.ts';
import type { PreparedWork } from '../work/prepare.ts';
import { ordersOf } from '../work/third-holder.ts';
import type { OrderResult } from '../work/replayer.ts';

export interface GroupOrders {
  readonly relation: HolderRelation;
  readonly isExhaustive: boolean;
  readonly byCell: ReadonlyMap<Cell, readonly StatementOrder[]>;
}

export interface PlayedOrder {
  readonly order: StatementOrder;
  readonly result: OrderResult;
}

/** Without statements it needs no database, so several can wait for their leases at once. */
export function injectionCell({ lead }: SituationGroup): Cell {
  const scenario = {
    ...withInvariants(lead.scenario, (spec) => !isDataCheck(spec)),
    controls: lead.scenario.controls.filter(({ mutate }) => mutate !== noLockControl),
  };
  if (endToEndInvariants(scenario).length > 0) return { ...lead, scenario };
  return {
    ...lead,
    scenario: { ...scenario, steps: scenario.steps.filter(({ kind }) => kind !== 'business') },
  };
}

export function tokenPattern({
  grants = [],
}: ExecutionReport): 'one' | 'equal' | 'growing' | 'falling' {
  const [first, second] = grants.map(({ fence }) => BigInt(fence ?? 0));
  if (first === undefined || second === undefined) return 'one';
  if (first === second) return 'equal';
  return first < second ? 'growing' : 'falling';
}

export function plannedOrders(
  { situation, cells, lead }: SituationGroup,
  prepared: PreparedWork,
  tokens: Tokens,
): GroupOrders {
  const relation = tokens.length < 2 ? 'alone' : situation.relation;
  const pairs = holderPairs(prepared.work, tokens);
  const awaitsExpiry = situation.awaitsExpiry === true;
  // Only a scenario that waits could confirm an order that has to wait.
  const time = prepared.time.isReal && !awaitsExpiry ? timeless : prepared.time;
  // Without a lock service, the only hold that a fault can end is an advisory lock.
  const endsSession = lead.protocol.excludes === false && situation.endsSession === true;
  const all = [
    ...ordersOf({ ...prepared, time }, tokens, relation),
    ...(endsSession ? pairs.flatMap(lostSessionOrders) : []),
  ];
  const ordersFor = ({ scenario }: Cell): readonly StatementOrder[] => {
    const turns = scenario.generated?.group?.turns;
    if (turns === undefined) return all;
    if (relation === 'alone') return all.slice(0, 1);
    const pausesMs = awaitsExpiry && turns.startsWith('A') ? time.pausesMs : [];
    const timesMs = time.isDecisive && pausesMs.length > 0 ? pausesMs : [0, ...pausesMs];
    return pairs
      .slice(0, 1)
      .flatMap((holders) => timesMs.map((elapsedMs) => ({ holders, turns, elapsedMs })));
  };
  return {
    relation,
    isExhaustive: isExhaustive(pairs, relation),
    byCell: new Map(cells.map((cell) => [cell, ordersFor(cell)])),
  };
}

/** Splits the turns into those before the fault, those of the new holder after it, and the rest. */
export function aroundFault(
  { situation, lead }: SituationGroup,
  { order: { holders, elapsedMs }, result }: PlayedOrder,
  { time }: PreparedWork,
): Readonly<Record<'first' | 'second' | 'rest', readonly TurnStretch[]>> {
  const rest = [...stretchesOf(holders, result.taken)];
  // The wait for the lease would change this order, so it comes before the first statement.
  const waits = situation.awaitsExpiry && situation.relation !== 'crash' && !needsNoWorkers(lead);
  if (waits && elapsedMs === 0 && time.isDecisive) return { first: [], second: [], rest };
  const first = rest.splice(0, rest[0]?.worker === holders[0].worker ? 1 : 0);
  const resumption = rest.findIndex(({ worker }) => worker === holders[0].worker);
  return { first, second: rest.splice(0, resumption === -1 ? rest.length : resumption), rest };
}

export function confirmationCell(
  group: SituationGroup,
  played: PlayedOrder,
  prepared: PreparedWork,
  catalog: ChaosCatalog,
): Cell {
  const { lead, situation } = group;
  const scenario = checkedDuring(lead.scenario, played.result.transient);
  const { holders, elapsedMs, earlyShare, endsSession } = played.order;
  const [{ worker: A, prelude }, { worker: B }, third] = holders;
  // A scenario checks its invariants after each of its own steps.
  const checksDuring = scenario.invariants.some(({ probe }) => probe?.when.includes('during'));
  const { first, second, rest } = aroundFault(group, played, prepared);
  const relay = [...second, ...rest].find(({ worker }) => worker === third?.worker);
  const written = (stretches: readonly TurnStretch[]): WrittenSteps =>
    stretches.flatMap((stretch) => [
      ...(stretch === relay ? handOver(B, stretch.worker) : []),
      ...stretch.stops
        .slice(checksDuring ? 0 : -1)
        .map(({ name }) => workStep(stretch.worker, name)),
    ]);
  const parts = {
    A,
    B,
    C: relay?.worker,
    first: written(first),
    second: written(second),
    rest: written(rest),
  };
  const takeover = {
    elapsedMs: prepared.time.isReal ? 0 : elapsedMs,
    earlyShare,
    endsSession,
    prelude,
  };
  const workers = scenario.workers.concat(relay?.worker ?? []);
  return {
    ...lead,
    scenario: generateScenario({ ...scenario, workers }, situation, parts, { takeover }, catalog),
    folderName: `${lead.folderName}/confirmation`,
  };
}
