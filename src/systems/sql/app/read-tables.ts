/** Compares the tables of a temporary database with their copies, for the `serial` invariant. */
import {
  maxPreparedRows,
  type DataRow,
  type DataTable,
} from '../../../chaos/services/server-data.ts';
import type { KeyOrigin } from '../../../base/domain/sql/columns.ts';

export type SendSql = (statement: string) => Promise<readonly DataRow[]>;

export interface SqlTable {
  /** Changes with its name and its columns. */
  readonly id: string;
  readonly name: string;
  /** The name of a partition. */
  readonly part?: string;
  readonly keys: Readonly<Record<string, KeyOrigin>>;
}

/** The rows of a table at a snapshot. They stay in the server. */
export interface TableCopy<Table extends SqlTable> {
  readonly table: Table;
  readonly rowCount: number;
}

export interface RowChanges {
  readonly rows: readonly DataRow[];
  readonly removed: readonly DataRow[];
}

export const noChanges: RowChanges = { rows: [], removed: [] };

/** A side that is missing has no rows. It may stop at `limit` rows. */
export type CompareRows<Table extends SqlTable, Copy> = (
  pair: readonly [Table, Copy | undefined] | readonly [undefined, Copy],
  limit: number,
) => Promise<RowChanges>;

/** It is shared by all databases of a server. */
export interface RowBudget {
  remainingRows: number;
  readonly isIgnored: (name: string) => boolean;
  /** Receives what holds data and is not read. */
  readonly uncompared: Set<string>;
}

export function budgetOf(
  maxRows: number,
  isIgnored: (name: string) => boolean,
  uncompared = new Set<string>(),
): RowBudget {
  return { remainingRows: maxRows + 1, isIgnored, uncompared };
}

/** @param copies by the ID of their table. Without any, every row counts as added. */
export async function compareTables<Table extends SqlTable, Copy extends TableCopy<Table>>(
  tables: readonly Table[],
  copies: ReadonlyMap<string, Copy>,
  compare: CompareRows<Table, Copy>,
  budget: RowBudget,
): Promise<readonly DataTable[]> {
  const ids = new Set(tables.map(({ id }) => id));
  const dropped = [...copies.values()].filter(({ table }) => !ids.has(table.id));
  const pairs = [
    ...dropped.map((copy) => [copy.table, [undefined, copy]] as const),
    ...tables.map((table) => [table, [table, copies.get(table.id)]] as const),
  ];
  const results = new Map<string, DataTable & RowChanges>();
  for (const [{ name, part = name, keys }, pair] of pairs) {
    if (budget.isIgnored(name) || budget.isIgnored(part) || budget.remainingRows <= 0) continue;
    const found = await compare(pair, budget.remainingRows);
    budget.remainingRows -= found.rows.length + found.removed.length;
    const { rows, removed } = results.get(name) ?? noChanges;
    results.set(name, {
      name,
      keys,
      rows: rows.concat(found.rows),
      removed: removed.concat(found.removed),
    });
  }
  return [...results.values()];
}

/** @param counted rows, each with how many more of it the table has than its copy */
export function changesFrom(
  counted: readonly (readonly [DataRow, number])[],
  limit: number,
): RowChanges {
  const rows: DataRow[] = [];
  const removed: DataRow[] = [];
  for (const [row, surplus] of counted) {
    const count = Math.min(Math.abs(surplus), limit - rows.length - removed.length);
    for (let index = 0; index < count; index += 1) (surplus > 0 ? rows : removed).push(row);
  }
  return { rows, removed };
}

/** Whether `DataChanges` includes these copies. */
export function isSmall(copies: readonly TableCopy<SqlTable>[]): boolean {
  return copies.reduce((sum, { rowCount }) => sum + rowCount, 0) <= maxPreparedRows;
}

/**
 * The origin of a column is the last key in its chain of references.
 * @param keys `name`, `field` and `drawn` (1 or 0) of each column with a counter and each integer primary key
 * @param references `name`, `field`, `origin` and `origin_field` of each column of a foreign key
 */
export function keyOrigins(
  keys: readonly DataRow[],
  references: readonly DataRow[],
): ReadonlyMap<string, Record<string, KeyOrigin>> {
  const idOf = (row: DataRow): string => JSON.stringify([row['name'], row['field']]);
  const keyAt = new Map(keys.map((row) => [idOf(row), row]));
  const targets = new Map(
    references.map((row) => [
      idOf(row),
      idOf({ name: row['origin'] ?? '', field: row['origin_field'] ?? '' }),
    ]),
  );
  const origins = new Map<string, Record<string, KeyOrigin>>();
  for (const row of [...keys, ...references]) {
    const chain = new Set([idOf(row)]);
    for (const id of chain) chain.add(targets.get(id) ?? id);
    const key = [...chain].map((id) => keyAt.get(id)).findLast((one) => one !== undefined);
    if (key === undefined) continue;
    const origin = { table: key['name'] ?? '', column: key['field'] ?? '' };
    const table = row['name'] ?? '';
    origins.set(table, {
      ...origins.get(table),
      [row['field'] ?? '']: { ...origin, drawn: key['drawn'] === '1' },
    });
  }
  return origins;
}
