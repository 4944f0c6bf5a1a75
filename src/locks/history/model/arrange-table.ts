/** Groups rows by lock, because a lock's rows are far apart in a large history. */
import { fields } from './event-fields.ts';
import type { EventTable } from './event-table.ts';

export interface Arrangement {
  /** All lock rows except completions, grouped by lock. Order is preserved within a lock. */
  readonly rows: Int32Array;
  /** String IDs of the lock names, in order of first appearance. */
  readonly lockIds: Int32Array;
  /** The start of each lock in `rows`. The last entry is the end. */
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
    // Completions have no lock name.
    const id = table.id(fields.lock, row);
    if (id === 0) continue;
    const place = next[id] ?? 0;
    rows[place] = row;
    next[id] = place + 1;
  }
  return { rows, lockIds: Int32Array.from(order), lockStarts };
}

/** Counts each lock's rows into `counts`. Returns the lock IDs in order of first appearance. */
function countRows(table: EventTable, counts: Int32Array): readonly number[] {
  const order: number[] = [];
  for (let row = 0; row < table.length; row += 1) {
    const id = table.id(fields.lock, row);
    if (id !== 0 && counts[id] === 0) order.push(id);
    counts[id] = (counts[id] ?? 0) + 1;
  }
  return order;
}
