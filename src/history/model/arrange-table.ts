/** Lists the rows of each lock: in a large history they lie far apart. */
import { fields } from './event-fields.ts';
import type { EventTable } from './event-table.ts';

export interface Arrangement {
  /** The rows of all locks but completions, lock after lock; in each they keep their order. */
  readonly rows: Int32Array;
  /** Ids of the locks' names, in the order of their first rows. */
  readonly lockIds: Int32Array;
  /** Where among the rows those of each lock begin; one more: the end. */
  readonly lockStarts: Int32Array;
}

export function arrange(table: EventTable): Arrangement {
  const next = new Int32Array(table.texts.size);
  const order = countRows(table, next);
  const lockStarts = new Int32Array(order.length + 1);
  order.forEach((id, at) => {
    const begin = lockStarts[at] ?? 0;
    lockStarts[at + 1] = begin + (next[id] ?? 0);
    next[id] = begin;
  });
  const rows = new Int32Array(lockStarts.at(-1) ?? 0);
  for (let row = 0; row < table.length; row += 1) {
    // A completion does not name it.
    const id = table.id(fields.lock, row);
    if (id === 0) continue;
    const place = next[id] ?? 0;
    rows[place] = row;
    next[id] = place + 1;
  }
  return { rows, lockIds: Int32Array.from(order), lockStarts };
}

/** Counts the rows of each lock in `counts`; the locks' ids, in the order of their first rows. */
function countRows(table: EventTable, counts: Int32Array): readonly number[] {
  const order: number[] = [];
  for (let row = 0; row < table.length; row += 1) {
    const id = table.id(fields.lock, row);
    if (id !== 0 && counts[id] === 0) order.push(id);
    counts[id] = (counts[id] ?? 0) + 1;
  }
  return order;
}
