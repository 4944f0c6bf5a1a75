/** The orders in which the holders can run their statements and commits. Pure. */
import type { HolderRelation, Takeover } from '../../chaos/model/sql-work.ts';
import { usesValue, type CompiledOperation, type CompiledWork } from './compile.ts';
import type { WorkHolder } from './values.ts';

/** For each pair of holders. Above this, each holder is interrupted at most once. */
const maxInterleavings = 1000;
/** Above this many orders of two holders, both are interrupted only between transactions. */
const maxOrders = 20_000;

/** In the order of their grants. */
export type Holders = readonly [OrderHolder, OrderHolder, ...OrderHolder[]];
/** Only the first holder can have a prelude. */
export type OrderHolder = Required<WorkHolder> & Pick<Takeover, 'prelude'>;
export type Tokens = readonly (string | null)[];

export interface StatementOrder extends Omit<Takeover, 'prelude'> {
  readonly holders: Holders;
  /** The worker of each statement or commit, such as `AABBBA`. One that lacks turns has crashed. */
  readonly turns: string;
  /** The third holder gets the lock from the second, and so waits until that has finished. */
  readonly isRelay?: true;
  /**
   * The first holder has crashed, and its lease still protects its work. The orders with a pause decide
   * the invariants that it left unsatisfied, and this order decides the rest.
   */
  readonly isBeforeExpiry?: true;
}

/** Written steps can have more workers, with any names. Its turns are the `owner` of each. */
export type AnyOrder = Omit<StatementOrder, 'holders'> & {
  readonly holders: readonly OrderHolder[];
  /** Its statements were broken on purpose, so its timeout says nothing about other orders. */
  readonly isMutant?: boolean;
};

/** What a takeover means for statements that read the clock. */
export interface TakeoverTime {
  /** The pauses with which the orders also run, from the shortest. */
  readonly pausesMs: readonly number[];
  /** A pause was seen to change a result. */
  readonly isDecisive: boolean;
  /** Their clock cannot be moved, so an order has to wait. */
  readonly isReal: boolean;
  /** Why no takeover can be tested. */
  readonly problem?: string | undefined;
  /** The longer pauses, and why they are not tested. */
  readonly leftOut?: string | undefined;
}

export const timeless: TakeoverTime = { pausesMs: [], isDecisive: false, isReal: false };
export const growingTokens: Tokens = ['1', '2'];

/** Every pair of operations. If the statements can tell the workers apart, each is the victim once. */
export function holderPairs(work: CompiledWork, tokens: Tokens): readonly Holders[] {
  const holder = (workers: string, at: number, operation: CompiledOperation): OrderHolder => {
    const worker = workers.charAt(at);
    return { worker, owner: worker, attempt: at + 1, fence: tokens[at] ?? null, operation };
  };
  const pairs = (usesValue(work, 'worker') ? ['AB', 'BA'] : ['AB']).flatMap((workers) =>
    work.operations.flatMap((first) =>
      work.operations.map(
        (second) => [holder(workers, 0, first), holder(workers, 1, second)] as const,
      ),
    ),
  );
  // Without its prelude, an operation can still race with the one that it depends on.
  const prepared = pairs
    .filter(([{ operation }]) => operation.prelude !== undefined)
    .map(([first, second]) => [withPrelude(first), second] as const);
  return [...pairs, ...prepared];
}

export function withPrelude(holder: OrderHolder): OrderHolder {
  return { ...holder, prelude: holder.operation.prelude };
}

/** Every pair of operations once, with A as the first holder. */
export function operationPairs(work: CompiledWork): readonly Holders[] {
  return holderPairs(work, growingTokens).filter(([{ worker }]) => worker === 'A');
}

function stepCounts([first, second]: Holders): readonly [number, number] {
  return [first.operation.stops.length, second.operation.stops.length];
}

/** The first holder takes `a` steps and the second `b`. Then the first finishes, and then the second. */
export function interruptedTurns(holders: Holders, a: number, b = stepCounts(holders)[1]): string {
  const [[first, second], [m, n]] = [holders, stepCounts(holders)];
  return (
    first.worker.repeat(a) +
    second.worker.repeat(b) +
    first.worker.repeat(m - a) +
    second.worker.repeat(n - b)
  );
}

export function crashTurns([first, second]: Holders, steps: number): string {
  return first.worker.repeat(steps) + second.worker.repeat(second.operation.stops.length);
}

export function inTurnOrder(holders: Holders): StatementOrder {
  return { holders, turns: interruptedTurns(holders, stepCounts(holders)[0]), elapsedMs: 0 };
}

/** The orders of two holders, without a pause and with each. */
export function pairOrders(
  pairs: readonly Holders[],
  relation: HolderRelation,
  { pausesMs, isReal }: TakeoverTime,
): readonly StatementOrder[] {
  const isReduced = overlapCount(pairs) > maxOrders;
  return pairs.flatMap((holders) =>
    turnsOf(holders, relation, isReduced).flatMap((turns) => {
      // A pause before the first statement changes nothing.
      const isTimed =
        isTakeover(relation) &&
        turns.startsWith(holders[0].worker) &&
        (!isReal || runsOf(turns).length <= 4);
      return [0, ...(isTimed ? pausesMs : [])].map((elapsedMs) => ({ holders, turns, elapsedMs }));
    }),
  );
}

export function isTakeover(relation: HolderRelation): boolean {
  return relation === 'overlap' || relation === 'crash';
}

/** The first holder loses its advisory locks after each step, and the second works. */
export function lostSessionOrders(holders: Holders): readonly StatementOrder[] {
  return upTo(stepCounts(holders)[0] - 1).map((steps) => ({
    holders,
    turns: interruptedTurns(holders, steps),
    elapsedMs: 0,
    endsSession: true,
  }));
}

/** The first violation is the one that is explained. */
export function simplestFirst(orders: readonly StatementOrder[]): readonly StatementOrder[] {
  return orders
    .map((order) => ({ order, rank: complexityOf(order) }))
    .sort(
      (a, b) =>
        a.rank - b.rank ||
        a.order.holders.length - b.order.holders.length ||
        a.order.elapsedMs - b.order.elapsedMs,
    )
    .map(({ order }) => order);
}

/** The number of steps up to each commit. */
export function commitSteps({ operation }: OrderHolder): readonly number[] {
  return operation.stops.flatMap(({ statement }, index) =>
    statement === undefined ? index + 1 : [],
  );
}

/** The number of steps up to each place at which another worker can get in between. */
export function visibleSteps({ operation }: OrderHolder): readonly number[] {
  return operation.stops.flatMap(({ statement }, index) => (statement?.isSetting ? [] : index + 1));
}

/** A setting shares a block with the step after it. */
function turnBlocks(holder: OrderHolder): readonly string[] {
  return visibleSteps(holder).map((steps, at, all) =>
    holder.worker.repeat(steps - (all[at - 1] ?? 0)),
  );
}

function blockCounts([first, second]: Holders): readonly [number, number] {
  return [visibleSteps(first).length, visibleSteps(second).length];
}

function turnsOf(
  holders: Holders,
  relation: HolderRelation,
  isReduced: boolean,
): readonly string[] {
  const [[first, second], [m]] = [holders, stepCounts(holders)];
  switch (relation) {
    case 'turns':
      return [inTurnOrder(holders).turns];
    case 'alone':
      return first.operation === second.operation ? [first.worker.repeat(m)] : [];
    case 'crash':
      return visibleSteps(first).map((steps) => crashTurns(holders, steps));
    case 'overlap':
      // A setting can begin a transaction and so fix its `now()`. The simplest orders also pause there.
      return [
        ...new Set([
          ...overlapTurns(holders, isReduced),
          ...upTo(m).map((a) => interruptedTurns(holders, a)),
        ]),
      ];
  }
}

function overlapTurns(holders: Holders, isReduced: boolean): readonly string[] {
  const [first, second] = holders;
  if (!isReduced && hasAllInterleavings(holders))
    return interleavings(turnBlocks(first), turnBlocks(second));
  const placesOf = isReduced ? commitSteps : visibleSteps;
  return [0, ...placesOf(first)].flatMap((a) =>
    placesOf(second).map((b) => interruptedTurns(holders, a, b)),
  );
}

export function upTo(last: number): readonly number[] {
  return Array.from({ length: last }, (_, index) => index + 1);
}

function interleavings(a: readonly string[], b: readonly string[]): readonly string[] {
  const [[ofA], [ofB]] = [a, b];
  if (ofA === undefined || ofB === undefined) return [[...a, ...b].join('')];
  return [
    ...interleavings(a.slice(1), b).map((rest) => ofA + rest),
    ...interleavings(a, b.slice(1)).map((rest) => ofB + rest),
  ];
}

function interleavingCount(holders: Holders): number {
  const [m, n] = blockCounts(holders);
  return upTo(m).reduce((count, index) => (count * (n + index)) / index, 1);
}

export function isExhaustive(pairs: readonly Holders[], relation: HolderRelation): boolean {
  return (
    relation !== 'overlap' || (pairs.every(hasAllInterleavings) && overlapCount(pairs) <= maxOrders)
  );
}

function hasAllInterleavings(holders: Holders): boolean {
  return interleavingCount(holders) <= maxInterleavings;
}

function overlapCount(pairs: readonly Holders[]): number {
  return pairs.reduce((sum, holders) => {
    const [m, n] = blockCounts(holders);
    return sum + (hasAllInterleavings(holders) ? interleavingCount(holders) : m * n + 1);
  }, 0);
}

export function hasTooManyOrders(work: CompiledWork): boolean {
  return overlapCount(holderPairs(work, growingTokens)) > maxOrders;
}

function runsOf(turns: string): readonly string[] {
  return turns.match(/(.)\1*/g) ?? [];
}

/** What a worker runs without interruption. */
export interface TurnStretch {
  readonly worker: string;
  readonly stops: CompiledOperation['stops'];
}

export function stretchesOf(holders: Holders, turns: string): readonly TurnStretch[] {
  const left = new Map(holders.map(({ worker, operation }) => [worker, [...operation.stops]]));
  return runsOf(turns).map((run) => {
    const worker = run.charAt(0);
    return { worker, stops: left.get(worker)?.splice(0, run.length) ?? [] };
  });
}

/** Each interruption counts, and one inside a transaction counts more. */
function complexityOf({ holders, turns }: StatementOrder): number {
  return stretchesOf(holders, turns).reduce(
    (sum, { stops }) => sum + (stops.at(-1)?.statement === undefined ? 2 : 5),
    turns.startsWith(holders[0].worker) ? 0 : 2,
  );
}
