/** Judges one history with several threads, each some of its locks: locks are independent. */
import type { IndexOptions } from '../model/build-grants.ts';
import { factsOf, layGround, type Groundwork, type TableHistory } from '../model/build-index.ts';
import { joinFound } from '../invariants/judge.ts';
import { shareTable } from '../model/table-parts.ts';
import type { InvariantSpec } from '../../domain/run/scenario.ts';
import type { CheckResult } from '../../domain/run/verdict.ts';
import type { Crew } from './crew.ts';

/** What `judgeTable` gives. */
export async function judgeInParts(
  { header, table }: TableHistory,
  invariants: readonly InvariantSpec[],
  options: IndexOptions,
  crew: Crew,
): Promise<readonly CheckResult[]> {
  const ground = layGround(table);
  const order = {
    ...({ kind: 'judge', header, table: shareTable(table) } as const),
    ...{ ground, invariants, options },
  };
  const borders = bordersOf(ground, crew.size);
  const orders = borders
    .slice(0, -1)
    .map((fromLock, at) => ({ ...order, fromLock, toLock: borders[at + 1] ?? fromLock }));
  return joinFound(factsOf({ header, table }, ground), invariants, await crew.each(orders));
}

/** Where the locks of each thread begin, so that all have about as many rows; and the end. */
function bordersOf({ lockIds, lockStarts }: Groundwork, parts: number): readonly number[] {
  const inner = Array.from({ length: parts - 1 }, (_, part) => {
    const rows = ((lockStarts.at(-1) ?? 0) / parts) * (part + 1);
    const place = lockStarts.findIndex((start) => start >= rows);
    return place < 0 ? lockIds.length : Math.min(place, lockIds.length);
  });
  return [0, ...inner, lockIds.length];
}
