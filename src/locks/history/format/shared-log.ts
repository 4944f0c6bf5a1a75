/** Several processes may write to one file, each with its own operation ids and worker names. */
import { fields } from '../model/event-fields.ts';
import { rowOf } from '../model/event-rows.ts';
import { EventTable, wordIds } from '../model/event-table.ts';
import { pairRows } from '../model/pair-rows.ts';
import { putInOrder } from '../model/row-order.ts';
import { copyEvent } from './copy-event.ts';

/**
 * Sorts the events, and prefixes the names that several processes use with the process.
 * @param partStarts the rows that follow a repeated header
 */
export function orderSharedLog(table: EventTable, partStarts: ReadonlySet<number>): EventTable {
  const isJoined = partStarts.size > 0;
  const renumber = isJoined && restartsNumbering(table, partStarts);
  putInOrder(table);
  if (!isJoined && pairRows(table).problem === undefined) return table;
  const shared = { op: sharedIds(table, fields.op), worker: sharedIds(table, fields.worker) };
  if (!isJoined && shared.op.size === 0) return table;
  const scoped = new EventTable();
  for (let row = 0; row < table.length; row += 1) {
    const event = rowOf(table, row);
    const names = (['op', 'worker'] as const)
      .filter((name) => shared[name].has(table.id(fields[name], row)))
      .map((name) => [name, `${event.process}/${table.text(fields[name], row) ?? ''}`] as const);
    scoped.add(
      copyEvent(event, { ...Object.fromEntries(names), seq: renumber ? undefined : event.seq }),
    );
  }
  putInOrder(scoped);
  return scoped;
}

/** Whether each part counts from 0 without a gap. */
function restartsNumbering(table: EventTable, partStarts: ReadonlySet<number>): boolean {
  for (let row = 0, start = 0; row < table.length; row += 1) {
    if (partStarts.has(row)) start = row;
    if (table.number(fields.seq, row) !== row - start) return false;
  }
  return true;
}

/** The values of a field that occur in the invocations of more than one process. */
function sharedIds(table: EventTable, field: number): ReadonlySet<number> {
  const processes = new Map<number, number>();
  const shared = new Set<number>();
  for (let row = 0; row < table.length; row += 1) {
    if (table.id(fields.kind, row) !== wordIds.invoke) continue;
    const [id, process] = [table.id(field, row), table.id(fields.process, row)];
    if ((processes.get(id) ?? process) !== process) shared.add(id);
    processes.set(id, process);
  }
  return shared;
}
