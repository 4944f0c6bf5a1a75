/** The orders in which two holders can run their statements and commits. Pure. */
import { countWord } from '../../domain/amount.ts';
import { allStatements, type HolderRelation } from '../../domain/run/sql-work.ts';
import { badWork, usesValue, type CompiledOperation, type CompiledWork } from './compile.ts';
import type { WorkHolder } from './values.ts';

/** For each pair of holders. Above this, each holder is interrupted at most once. */
const maxInterleavings = 1000;
/** For each fault. */
const maxOrders = 20_000;

/** In the order of their grants. */
export type HolderPair = readonly [Required<WorkHolder>, Required<WorkHolder>];
export type Tokens = readonly (string | null)[];

export interface StatementOrder {
  readonly holders: HolderPair;
  /** The worker of each statement or commit, such as `AABBBA`. One that lacks turns has crashed. */
  readonly turns: string;
  /** The time that passes before the other worker's first turn. */
  readonly elapsedMs: number;
}

/** Written steps can have more workers, with any names. Its turns are the `owner` of each. */
export type AnyOrder = Omit<StatementOrder, 'holders'> & {
  readonly holders: readonly HolderPair[0][];
};

/** What a takeover means for statements that read the clock. */
export interface TakeoverTime {
  /** 0 if their results do not depend on it. */
  readonly elapsedMs: number;
  /** Their clock cannot be moved, so an order has to wait. */
  readonly isReal: boolean;
  /** Why no takeover can be tested. */
  readonly problem?: string;
}

export const timeless: TakeoverTime = { elapsedMs: 0, isReal: false };
export const growingTokens: Tokens = ['1', '2'];

/** Every pair of operations. If the statements can tell the workers apart, each is the victim once. */
export function holderPairs(work: CompiledWork, tokens: Tokens): readonly HolderPair[] {
  const holder = (workers: string, at: number, operation: CompiledOperation): HolderPair[0] => {
    const worker = workers.charAt(at);
    return { worker, owner: worker, attempt: at + 1, fence: tokens[at] ?? null, operation };
  };
  return (usesValue(work, 'worker') ? ['AB', 'BA'] : ['AB']).flatMap((workers) =>
    work.operations.flatMap((first) =>
      work.operations.map(
        (second) => [holder(workers, 0, first), holder(workers, 1, second)] as const,
      ),
    ),
  );
}

/** Every pair of operations once, with A as the first holder. */
export function operationPairs(work: CompiledWork): readonly HolderPair[] {
  return holderPairs(work, growingTokens).filter(([{ worker }]) => worker === 'A');
}

function stepCounts([first, second]: HolderPair): readonly [number, number] {
  return [first.operation.stops.length, second.operation.stops.length];
}

/** The first holder takes `a` steps and the second `b`. Then the first finishes, and then the second. */
export function interruptedTurns(
  holders: HolderPair,
  a: number,
  b = stepCounts(holders)[1],
): string {
  const [[first, second], [m, n]] = [holders, stepCounts(holders)];
  return (
    first.worker.repeat(a) +
    second.worker.repeat(b) +
    first.worker.repeat(m - a) +
    second.worker.repeat(n - b)
  );
}

export function crashTurns([first, second]: HolderPair, steps: number): string {
  return first.worker.repeat(steps) + second.worker.repeat(second.operation.stops.length);
}

export function inTurnOrder(holders: HolderPair, elapsedMs = 0): StatementOrder {
  return { holders, turns: interruptedTurns(holders, stepCounts(holders)[0]), elapsedMs };
}

/** The simplest come first, because the first violation is the one that is explained. */
export function ordersOf(
  pairs: readonly HolderPair[],
  relation: HolderRelation,
  { elapsedMs, isReal }: TakeoverTime,
): readonly StatementOrder[] {
  const orders = pairs.flatMap((holders) =>
    turnsOf(holders, relation).flatMap((turns) => {
      // After a crash, the lease always runs out. A pause can also end before the first statement.
      const order = { holders, turns, elapsedMs: relation === 'crash' ? elapsedMs : 0 };
      const isTimed =
        relation === 'overlap' && elapsedMs > 0 && turns.startsWith(holders[0].worker);
      return isTimed && (!isReal || runsOf(turns).length <= 4)
        ? [order, { ...order, elapsedMs }]
        : [order];
    }),
  );
  return orders
    .map((order) => ({ order, rank: complexityOf(order) }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ order }) => order);
}

function turnsOf(holders: HolderPair, relation: HolderRelation): readonly string[] {
  const [[first, second], [m, n]] = [holders, stepCounts(holders)];
  switch (relation) {
    case 'turns':
      return [inTurnOrder(holders).turns];
    case 'alone':
      return first.operation === second.operation ? [first.worker.repeat(m)] : [];
    case 'crash':
      return upTo(m).map((steps) => crashTurns(holders, steps));
    case 'overlap':
      if (hasAllInterleavings(holders))
        return interleavings(first.worker.repeat(m), second.worker.repeat(n));
      return [
        inTurnOrder(holders).turns,
        ...upTo(m).flatMap((a) => upTo(n).map((b) => interruptedTurns(holders, a - 1, b))),
      ];
  }
}

function upTo(last: number): readonly number[] {
  return Array.from({ length: last }, (_, index) => index + 1);
}

function interleavings(a: string, b: string): readonly string[] {
  if (a === '' || b === '') return [a + b];
  return [
    ...interleavings(a.slice(1), b).map((rest) => a.charAt(0) + rest),
    ...interleavings(a, b.slice(1)).map((rest) => b.charAt(0) + rest),
  ];
}

function interleavingCount(holders: HolderPair): number {
  const [m, n] = stepCounts(holders);
  return upTo(m).reduce((count, index) => (count * (n + index)) / index, 1);
}

export function hasAllInterleavings(holders: HolderPair): boolean {
  return interleavingCount(holders) <= maxInterleavings;
}

function overlapCount(work: CompiledWork): number {
  return holderPairs(work, growingTokens).reduce((sum, holders) => {
    const [m, n] = stepCounts(holders);
    return sum + (hasAllInterleavings(holders) ? interleavingCount(holders) : m * n + 1);
  }, 0);
}

export function hasTooManyOrders(work: CompiledWork): boolean {
  return overlapCount(work) > maxOrders;
}

/** @throws {InputFileError} */
export function requireFewOrders(work: CompiledWork): void {
  const [first] = allStatements(work);
  if (!hasTooManyOrders(work) || first === undefined) return;
  throw badWork(
    `the work has ${countWord(overlapCount(work))} orders for each fault, and the limit is ${countWord(maxOrders)}`,
    first.position,
    'remove the statements that use no shared data, put independent operations into separate files, or write the steps yourself',
  );
}

function runsOf(turns: string): readonly string[] {
  return turns.match(/(.)\1*/g) ?? [];
}

/** What a worker runs without interruption. */
export interface TurnStretch {
  readonly worker: string;
  readonly stops: CompiledOperation['stops'];
}

export function stretchesOf(holders: HolderPair, turns: string): readonly TurnStretch[] {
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
