/** Converts a parsed history to plain objects for comparison. */
import { fieldNames, fields } from '../../src/locks/history/model/event-fields.ts';
import { rowOf } from '../../src/locks/history/model/event-rows.ts';
import type { EventTable } from '../../src/locks/history/model/event-table.ts';
import type { TableHistory } from '../../src/locks/history/model/build-index.ts';
import type { History, HistoryEvent } from '../../src/locks/model/history-event.ts';

export function plainHistory({ header, table }: TableHistory): History {
  return { header, events: Array.from({ length: table.length }, (_, row) => plain(table, row)) };
}

function plain(table: EventTable, row: number): HistoryEvent {
  const event = rowOf(table, row);
  if (event.kind === 'fault' || event.kind === 'notice') {
    const added = ['row', 'timeNs', 'workerId', 'ownerId'];
    return Object.fromEntries(
      Object.entries(event).filter(([name]) => !added.includes(name)),
    ) as unknown as HistoryEvent;
  }
  const values = event as Partial<Record<(typeof fieldNames)[number], unknown>>;
  // These fields have values even if the input line omits them.
  const always = ['seq', 'source'];
  const given = fieldNames.filter((name) => always.includes(name) || table.has(fields[name], row));
  return Object.fromEntries(given.map((name) => [name, values[name]])) as unknown as HistoryEvent;
}
