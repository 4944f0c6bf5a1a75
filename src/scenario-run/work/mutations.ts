/** Breaks the user's statements on purpose, to see which invariants notice that at the end. */
import { isDeepStrictEqual } from 'node:util';
import { allStatements } from '../../chaos/model/sql-work.ts';
import {
  withStops,
  type CompiledOperation,
  type CompiledStatement,
  type CompiledWork,
} from './compile.ts';
import { growingTokens, holderPairs, inTurnOrder } from './orders.ts';
import type { PlayOrder } from './replayer.ts';
import type { OpenWork } from './reset.ts';

export function findNeverFailed(
  open: OpenWork,
  invariants: readonly string[],
  play: PlayOrder,
): Promise<readonly string[]> {
  return survivorsOf(mutationsOf(open, allStatements(open.work)), open.work, invariants, play);
}

/**
 * The invariants that only unfinished work can violate, such as a limit on running jobs. The statements
 * after the first commit are not dropped, because that would leave the work unfinished.
 */
export function findOngoing(
  open: OpenWork,
  invariants: readonly string[],
  play: PlayOrder,
): Promise<readonly string[]> {
  const droppable = open.work.operations.flatMap(({ items: [first = []] }) => first);
  return survivorsOf(mutationsOf(open, droppable), open.work, invariants, play);
}

async function survivorsOf(
  mutations: readonly Mutation[],
  work: CompiledWork,
  invariants: readonly string[],
  play: PlayOrder,
): Promise<readonly string[]> {
  const left = new Set(invariants);
  for (const change of mutations) {
    for (const holders of holderPairs(
      { ...work, operations: work.operations.map(change) },
      growingTokens,
    )) {
      const { violated } = await play({ ...inTurnOrder(holders), isMutant: true });
      for (const name of violated) left.delete(name);
      if (left.size === 0) return [];
    }
  }
  return [...left];
}

type Mutation = (operation: CompiledOperation) => CompiledOperation;

/** Each statement is dropped if it may be, and each is repeated. Then the checks are removed. */
function mutationsOf(
  { work, temporary }: OpenWork,
  droppable: readonly CompiledStatement[],
): readonly Mutation[] {
  const mutation =
    (id: string, replace: (one: CompiledStatement) => readonly CompiledStatement[]): Mutation =>
    (operation) => {
      const items = operation.items.map((item) => item.flatMap(replace));
      // An operation that keeps its name shares the known orders.
      if (isDeepStrictEqual(items, operation.items)) return operation;
      return { ...operation, ...withStops({ name: `${operation.name ?? ''} ${id}`, items }) };
    };
  return [
    ...allStatements(work).flatMap((chosen) => [
      ...(droppable.includes(chosen)
        ? [mutation(`without ${chosen.label}`, (one) => (one === chosen ? [] : [one]))]
        : []),
      mutation(`repeating ${chosen.label}`, (one) => (one === chosen ? [one, one] : [one])),
    ]),
    mutation('unguarded', (one) => [{ ...one, needsRow: false, needsTrue: false }]),
    // This can change any row, so the user's database is spared.
    ...(temporary ? [mutation('unconditional', (one) => [withoutConditions(one)])] : []),
  ];
}

function withoutConditions(statement: CompiledStatement): CompiledStatement {
  const parts = statement.parts.map((part) =>
    typeof part === 'string' ? part.replaceAll(/\bwhere\b/gi, 'WHERE true OR') : part,
  );
  return { ...statement, parts };
}
