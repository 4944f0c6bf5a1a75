/** Reads every table of a temporary database, for the `serial` invariant. */
import type { DataRow, DataTable, KeyOrigin } from '../../../app-test/servers/server-data.ts';

export type SendSql = (statement: string) => Promise<readonly DataRow[]>;

export interface CatalogQueries {
  /** Returns `name`, and a `query` for its rows. A partitioned table has a row for each `part`. */
  readonly tables: string;
  /** Returns `name`, `field` and `drawn` (1 or 0) of each column with a counter and each integer primary key. */
  readonly keys: string;
  /** Returns `name`, `field`, `origin` and `origin_field` of each column of a foreign key. */
  readonly references: string;
}

export async function readTables(
  send: SendSql,
  queries: CatalogQueries,
  maxRows: number,
  isIgnored: (name: string) => boolean,
): Promise<readonly DataTable[]> {
  const keys = keyOrigins(await send(queries.keys), await send(queries.references));
  const tables = new Map<string, DataTable>();
  let room = maxRows + 1;
  for (const { name, part, query } of await send(queries.tables)) {
    if (typeof name !== 'string' || isIgnored(name) || isIgnored(part ?? name) || room <= 0)
      continue;
    const added = await send(`${query ?? ''} LIMIT ${room}`);
    room -= added.length;
    const rows = tables.get(name)?.rows.concat(added) ?? added;
    tables.set(name, { name, rows, keys: keys.get(name) ?? {} });
  }
  return [...tables.values()];
}

/** The origin of a column is the last key in its chain of references. */
function keyOrigins(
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
