/** While A is paused or after it has crashed, two operations run, such as a reaper and the next worker. */
import type { HolderRelation, Takeover } from '../../chaos/model/sql-work.ts';
import type { CompiledOperation, CompiledWork } from './compile.ts';
import {
  commitSteps,
  growingTokens,
  holderPairs,
  interruptedTurns,
  isTakeover,
  pairOrders,
  simplestFirst,
  visibleSteps,
  type OrderHolder,
  type StatementOrder,
  type TakeoverTime,
  type Tokens,
  withPrelude,
} from './orders.ts';
import type { PlayOrder } from './replayer.ts';

/** With more, the third holder only repeats the operation of the first. */
const maxOperations = 5;

/** The operations of A, B and C. */
type Lineup = readonly [CompiledOperation, CompiledOperation, CompiledOperation];
type Trio = readonly [OrderHolder, OrderHolder, OrderHolder];

/** What determines the orders of a file, besides the outcome of a fault. */
export interface OrderSpace {
  readonly work: CompiledWork;
  readonly time: TakeoverTime;
  readonly lineups: readonly Lineup[];
}

export function allLineups({ operations }: CompiledWork): readonly Lineup[] {
  return operations.flatMap((a) =>
    operations.flatMap((b) =>
      (operations.length > maxOperations ? [a] : operations).map((c) => [a, b, c] as const),
    ),
  );
}

/** A file may be written for two workers, with rows for only A and B, or an invariant such as `count(*) <= 2`. */
export async function findLineups(
  work: CompiledWork,
  dependent: readonly string[],
  play: PlayOrder,
): Promise<Pick<OrderSpace, 'lineups'> & { readonly leftOut: readonly string[] }> {
  const lineups: Lineup[] = [];
  const leftOut = new Set<string>();
  if (work.operations.length > maxOperations)
    leftOut.add(
      `a third worker with another operation than the first, because there are more than ${maxOperations} operations`,
    );
  for (const lineup of allLineups(work)) {
    if (dependent.includes(lineup[0].name ?? '')) continue;
    const holders = trioOf(lineup, growingTokens);
    const inTurn = (some: readonly OrderHolder[]): ReturnType<PlayOrder> =>
      play({ holders: some, turns: some.map(allTurns).join(''), elapsedMs: 0 });
    const [two, three] = [await inTurn(holders.slice(0, 2)), await inTurn(holders)];
    const mayCountWorkers = new Set(lineup).size === 1 || lineup[0].prelude !== undefined;
    const counted = mayCountWorkers && two.violated.length === 0 ? three.violated[0] : undefined;
    const reason = three.doubt ?? (counted && `${counted} is violated`);
    if (reason === undefined) lineups.push(lineup);
    else leftOut.add(`a third worker, because even if three work in turn, ${reason}`);
  }
  return { lineups, leftOut: [...leftOut] };
}

/** All orders of two and of three holders, from the simplest. */
export function ordersOf(
  space: OrderSpace,
  tokens: Tokens,
  relation: HolderRelation,
): readonly StatementOrder[] {
  return simplestFirst(unsortedOrdersOf(space, tokens, relation));
}

export function unsortedOrdersOf(
  { work, time, lineups }: OrderSpace,
  tokens: Tokens,
  relation: HolderRelation,
): readonly StatementOrder[] {
  const orders = [
    ...pairOrders(holderPairs(work, tokens), relation, time),
    ...(isTakeover(relation) ? lineups : []).flatMap((lineup) =>
      trioOrders(trioOf(lineup, tokens), relation === 'crash', time),
    ),
  ];
  const hasLease = relation === 'crash' && time.isDecisive;
  return orders.map((order) =>
    hasLease && order.elapsedMs === 0 ? { ...order, isBeforeExpiry: true } : order,
  );
}

function trioOf([a, b, c]: Lineup, [first = null, second = null]: Tokens): Trio {
  const holder = (
    worker: string,
    attempt: number,
    fence: string | null,
    operation: CompiledOperation,
  ): OrderHolder => ({ worker, owner: worker, attempt, fence, operation });
  return [
    withPrelude(holder('A', 1, first, a)),
    holder('B', 2, second, b),
    holder('C', 3, second && String(BigInt(second) + 1n), c),
  ];
}

function allTurns({ worker, operation }: OrderHolder): string {
  return worker.repeat(operation.stops.length);
}

function trioOrders(
  holders: Trio,
  hasCrashed: boolean,
  { pausesMs, isReal }: TakeoverTime,
): readonly StatementOrder[] {
  const [a, b, c] = holders;
  const [ofA, ofC] = [allTurns(a), allTurns(c)];
  // A reaper may schedule the job for later, so time also passes between B and C.
  const shares = isReal ? [1] : [1, 0.5, ...(hasCrashed ? [0] : [])];
  const takeovers: readonly Takeover[] = [
    { elapsedMs: 0 },
    ...pausesMs.flatMap((elapsedMs) => shares.map((earlyShare) => ({ elapsedMs, earlyShare }))),
  ];
  // After a reaper, A can also resume while C has the job.
  const stopsOfC = hasCrashed || b.operation === c.operation ? [ofC.length] : commitSteps(c);
  const placesOf = hasCrashed ? durableSteps : visibleSteps;
  const sequences = (isReal ? commitSteps(a) : placesOf(a)).flatMap((steps) =>
    stopsOfC.map((stop) =>
      [
        ofA.slice(0, steps),
        allTurns(b),
        ofC.slice(0, stop),
        hasCrashed ? '' : ofA.slice(steps),
        ofC.slice(stop),
      ].join(''),
    ),
  );
  return [...new Set([...sequences, ...(hasCrashed ? [] : overtakenReaper(holders))])].flatMap(
    (turns) => takeovers.map((takeover) => ({ holders, turns, isRelay: true, ...takeover })),
  );
}

/** A crash at any other step is rolled back to one of these. */
function durableSteps({ operation }: OrderHolder): readonly number[] {
  return operation.stops.flatMap(({ statement }, index) =>
    statement?.isExternal === false ? [] : index + 1,
  );
}

/** A finishes after a reaper has read its job, and before the reaper hands it to C. */
function overtakenReaper([a, b, c]: Trio): readonly string[] {
  if (b.operation === a.operation || c.operation !== a.operation) return [];
  return commitSteps(a)
    .slice(0, -1)
    .flatMap((steps) =>
      visibleSteps(b)
        .slice(0, -1)
        .map((stop) => interruptedTurns([a, b], steps, stop) + allTurns(c)),
    );
}
