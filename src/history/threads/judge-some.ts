/** Judges some of the locks of a history that other threads see as well. */
import { factsOf, locksIn } from '../model/build-index.ts';
import { judgeLocks } from '../invariants/judge.ts';
import { unpackTable } from '../model/table-parts.ts';
import type { Answers, JudgeOrder } from './orders.ts';

export function judgeSome(order: JudgeOrder): Answers['judge'] {
  const { header, ground, invariants, options, fromLock, toLock } = order;
  const facts = factsOf({ header, table: unpackTable(order.table) }, ground);
  return judgeLocks(facts, locksIn(facts, ground, options, fromLock, toLock), invariants);
}
