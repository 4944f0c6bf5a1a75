/** Names what differs between a trial and a serial run. */
import type { ValueDifference } from './violation.ts';

/** Such as `stock.allocated (id 1)`, `rows in orders` or `response.total of B`. */
export function valueName({ on, table, column, row, counts, inKey }: ValueDifference): string {
  if (counts === 'rows') return `${inKey ? 'values' : 'rows'} in ${table}`;
  if (counts === 'requests') return table;
  const name = column === undefined || column === '(text)' ? table : `${table}.${column}`;
  // The row of a Redis key has the name of the key.
  if (row === undefined || row === table) return name;
  return on === '' ? `${name} of ${row}` : `${name} (${row})`;
}
