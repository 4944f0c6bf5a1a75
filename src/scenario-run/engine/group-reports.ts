/** Builds the cells of a fault from its injection, its orders and the confirmation. Pure. */
import { groupBy } from '../../base/domain/group-by.ts';
import type { ReportedEnd } from '../../chaos/early-end.ts';
import type { CellReport, ExecutionReport, InvariantReport } from '../../chaos/model/run-report.ts';
import { falseResult, noRow, sessionEnded, type OrdersReport } from '../../chaos/model/sql-work.ts';
import type { Cell } from '../plan/cells.ts';
import type { SituationGroup } from '../plan/situation-groups.ts';
import { adviceFor, transientAdvice } from '../work/advice.ts';
import { isTakeover, stretchesOf, type StatementOrder } from '../work/orders.ts';
import type { PreparedWork } from '../work/prepare.ts';
import type { OrderResult } from '../work/replayer.ts';
import { stopText } from '../work/turns.ts';
import { aroundFault, type GroupOrders, type PlayedOrder } from './group-plan.ts';
import { orderEvents } from './order-events.ts';
import { coded, withProblems } from './problems.ts';
import { cellReasons, invariantReports, judgeCell } from './verdicts.ts';
import { invariantId } from '../../chaos/model/scenario.ts';
import { usesValue } from '../work/compile.ts';

export interface GroupReplay {
  readonly played: ReadonlyMap<StatementOrder, PlayedOrder>;
  /** The shortest pause that the first violation needs. */
  readonly pauseMs?: number | undefined;
  /** The second result of the first violation, if no workers confirm it. */
  readonly replayed?: OrderResult | undefined;
  /** Why the other orders did not run. */
  readonly failure: string | undefined;
}

interface GroupFacts extends GroupReplay {
  readonly injected: CellReport & { readonly main: ExecutionReport };
  readonly prepared: PreparedWork;
  readonly planned: GroupOrders;
  /** The first violation, and its execution if the fault had the same outcome again. */
  readonly first: PlayedOrder | undefined;
  readonly repeated: ExecutionReport | undefined;
  readonly ended: ReportedEnd | undefined;
}

type FirstViolation = NonNullable<OrdersReport['firstViolation']>;

const maxDoubts = 3;

/** For an injection that allows no orders: it failed, or the servers refused the lock. */
export function sharedReports(
  group: SituationGroup,
  injected: CellReport,
): ReadonlyMap<Cell, CellReport> {
  return new Map(group.cells.map((cell) => [cell, { ...injected, ...headOf(cell, group) }]));
}

export function groupReports(
  group: SituationGroup,
  facts: GroupFacts,
): ReadonlyMap<Cell, CellReport> {
  return new Map(group.cells.map((cell) => [cell, cellReport(cell, group, facts)]));
}

function headOf(
  { scenario: { name, title } }: Cell,
  group: SituationGroup,
): Pick<CellReport, 'scenario' | 'title' | 'replayOf'> {
  return { scenario: name, title, replayOf: name === group.name ? undefined : group.name };
}

function cellReport(cell: Cell, group: SituationGroup, facts: GroupFacts): CellReport {
  const { injected, planned, prepared, ended, failure } = facts;
  const head = headOf(cell, group);
  const isLead = head.replayOf === undefined;
  const played = (planned.byCell.get(cell) ?? []).flatMap((order) => facts.played.get(order) ?? []);
  const doubts = [...new Set(played.flatMap(({ result }) => result.doubt ?? []))].slice(
    0,
    maxDoubts,
  );
  const confirmed = isLead && confirmationOf(facts) === 'confirmed' ? facts.repeated : undefined;
  const shown = statementsOf(played, group, facts);
  const execution = {
    ...injected.main,
    ...shown,
    ...confirmed,
    advice: shown.advice,
    // The rows of a violation must be those of the statements that are shown.
    invariants: invariantsOf(cell, played, facts, doubts[0] ?? failure).map(
      (one) =>
        confirmed?.invariants.find(
          ({ invariant, verdict }) => invariant === one.invariant && verdict === 'violated',
        ) ?? one,
    ),
  };
  const main = withProblems(execution, [
    ...coded('step-failed', doubts),
    ...coded(
      'evidence-missing',
      [failure].filter((one) => one !== undefined),
    ),
    ...coded(
      'not-exercised',
      isTakeover(planned.relation)
        ? [prepared.time.problem].filter((one) => one !== undefined)
        : [],
    ),
  ]);
  const judged = judgeCell(main, injected.controls, ended);
  return {
    ...injected,
    ...head,
    ...judged,
    reasons: judged.outcome === 'inconclusive' ? cellReasons(main, injected.controls, ended) : [],
    main,
    orders: isLead ? ordersReport(group, played, facts) : undefined,
  };
}

function confirmationOf({ first, repeated, replayed }: GroupFacts): FirstViolation['confirmation'] {
  const verdicts = (repeated?.invariants ?? replayed?.checks ?? [])
    .filter(({ invariant }) => first?.result.violated.includes(invariant))
    .map(({ verdict }) => verdict);
  if (verdicts.includes('violated')) return 'confirmed';
  return verdicts.includes('held') && (repeated?.problems ?? []).length === 0
    ? 'contradicted'
    : 'unfinished';
}

/** The injection decides those about the lock, and the orders those about the data. */
function invariantsOf(
  { scenario }: Cell,
  played: readonly PlayedOrder[],
  facts: GroupFacts,
  doubt: string | undefined,
): readonly InvariantReport[] {
  const checks = played.flatMap(({ result }) => result.checks);
  const ofData = invariantReports(facts.prepared.replayer.scenario, checks, String).map(
    (one): InvariantReport => {
      if (one.verdict !== 'violated')
        return doubt === undefined
          ? one
          : { ...one, verdict: 'inconclusive', note: 'not every ordering was decided' };
      if (confirmationOf(facts) !== 'contradicted') return one;
      const note = `an ordering violated it once, but not when it was repeated; remove what is random from the statements: ${one.note}`;
      return { ...one, verdict: 'inconclusive', note };
    },
  );
  const all = [...facts.injected.main.invariants, ...ofData];
  return [...scenario.invariants, ...scenario.reportOnly].flatMap(
    (spec) => all.find(({ invariant }) => invariant === invariantId(spec)) ?? [],
  );
}

/** Those of the first order that did not pass, or else of the first. */
function statementsOf(
  played: readonly PlayedOrder[],
  group: SituationGroup,
  { injected, prepared, planned }: GroupFacts,
): Pick<ExecutionReport, 'statements' | 'events' | 'advice'> {
  const violation = played.find(({ result }) => result.violated.length > 0);
  const shown = violation ?? played.find(({ result }) => result.doubt !== undefined) ?? played[0];
  if (shown === undefined) return { statements: [] };
  const { holders, elapsedMs } = shown.order;
  const statements = usesValue(prepared.work, 'fence')
    ? shown.result.statements
    : shown.result.statements.map((one) => prepared.replayer.withToken(one, holders));
  const events = orderEvents(injected.main.events ?? [], group, shown, prepared);
  const [transient] = violation?.result.transient ?? [];
  if (transient !== undefined) return { statements, events, advice: transientAdvice(transient) };
  const advice =
    violation &&
    adviceFor(prepared.work, statements, {
      crashed: planned.relation === 'crash' ? holders[0].worker : undefined,
      overlapped: stretchesOf(holders, shown.result.taken).length > 2,
      isTimed: elapsedMs > 0,
    });
  return { statements, events, advice };
}

function ordersReport(
  group: SituationGroup,
  played: readonly PlayedOrder[],
  facts: GroupFacts,
): OrdersReport {
  const { planned, injected, first, prepared } = facts;
  const ran = [...new Set(played.map(({ result }) => result))].filter(({ taken }) => taken !== '');
  const statements = ran.flatMap((result) => result.statements);
  const errors = [...groupBy(statements, ({ error }) => error)].map(
    ([kind, all]) => [kind, all.length] as const,
  );
  const maxPauseMs =
    played.reduce((most, { order }) => Math.max(most, order.elapsedMs), 0) || undefined;
  const guards = statements
    .filter(({ outcome }) => outcome === 'rejected')
    .filter(({ result }) => result === noRow || result === falseResult)
    .map(({ statement }) => statement);
  return {
    relation: planned.relation,
    tokens: (injected.main.grants ?? []).flatMap(({ fence }) => fence ?? []),
    count: played.filter(({ result }) => result.taken !== '').length,
    violated: played.filter(({ result }) => result.violated.length > 0).length,
    isExhaustive: planned.isExhaustive,
    guards: [...new Set(guards)].sort(),
    dependent: prepared.dependent,
    ran: ran.length,
    skipped: (planned.byCell.get(group.lead) ?? played).length - played.length,
    errors: Object.fromEntries(errors),
    retries: prepared.work.retries,
    sessionsEnded: statements.filter(({ result }) => result === sessionEnded).length,
    maxPauseMs,
    elapsedMs: prepared.time.isDecisive ? maxPauseMs : undefined,
    leftOut: isTakeover(planned.relation) ? prepared.leftOut : [],
    firstViolation: first && describeViolation(group, first, facts),
  };
}

function describeViolation(
  group: SituationGroup,
  played: PlayedOrder,
  facts: GroupFacts,
): FirstViolation {
  const { relation } = group.situation;
  const event =
    played.order.endsSession === true ? "A's database session ends" : group.situation.event;
  const [{ worker: victim, operation, prelude }] = played.order.holders;
  const { first, second, rest } = aroundFault(group, played, facts.prepared);
  const next = stopText(operation.stops[first[0]?.stops.length ?? 0]);
  const stretches = [...first, ...second, ...rest].map(
    ({ worker, stops }) =>
      `${worker} ${stops.map(({ statement }) => statement?.label ?? 'commit').join(', ')}`,
  );
  const sequel =
    first.length + second.length === 0 ? `; ${victim} then works beside the new holder` : '';
  const title =
    relation === 'turns' ? event : `${event.replace(/^A\b/, victim)} before ${next}${sequel}`;
  return {
    title: prelude === undefined ? title : `${title}, after an earlier worker has run "${prelude}"`,
    order: stretches.join('; '),
    pauseMs: facts.pauseMs,
    confirmation: confirmationOf(facts),
  };
}
