/** Reads the tables of every database of a temporary PostgreSQL server. */
import type { DataTable } from '../../../../app-test/servers/server-data.ts';
import { readTables, type CatalogQueries } from '../../app/read-tables.ts';
import { escapeLiteral } from '../client/connection.ts';
import { inEachDatabase, isOwn, rowsOf, type UseDatabase } from './databases.ts';

/** The rows of a partition belong to its root. */
function catalogQueries(prefix: string): CatalogQueries {
  const nameOf = (oid: string): string =>
    `${escapeLiteral(prefix)} || replace(${oid}::regclass::text, '"', '')`;
  const rootOf = (oid: string): string => nameOf(`coalesce(pg_partition_root(${oid}), ${oid})`);
  return {
    tables: `SELECT ${rootOf('oid')} AS name, ${nameOf('oid')} AS part, 'SELECT * FROM ONLY ' || oid::regclass AS query
      FROM pg_class WHERE ${isOwn('oid')} AND relpersistence <> 't' AND relkind = 'r' ORDER BY 1, 2`,
    keys: `SELECT ${nameOf('attrelid')} AS name, attname AS field, drawn::int
      FROM pg_attribute LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)
      JOIN pg_type t ON t.oid = atttypid,
      LATERAL (SELECT attidentity <> '' OR coalesce(pg_get_expr(adbin, adrelid), typdefault, '') ~ '^\\(*nextval\\(' AS drawn) d
      WHERE ${isOwn('attrelid')} AND NOT attisdropped AND (drawn OR
        (coalesce(nullif(typbasetype, 0), atttypid) = ANY ('{int2,int4,int8}'::regtype[]) AND EXISTS (
          SELECT FROM pg_constraint WHERE conrelid = attrelid AND contype = 'p' AND conkey = ARRAY[attnum])))`,
    references: `SELECT ${rootOf('conrelid')} AS name, a.attname AS field, ${rootOf('confrelid')} AS origin, f.attname AS origin_field
      FROM pg_constraint CROSS JOIN unnest(conkey, confkey) AS pair (own, other)
      JOIN pg_attribute a ON (a.attrelid, a.attnum) = (conrelid, own)
      JOIN pg_attribute f ON (f.attrelid, f.attnum) = (confrelid, other) WHERE contype = 'f' ORDER BY 1, 2, 3, 4`,
  };
}

/** A table of another database is named DATABASE.TABLE. */
export async function readDatabases(
  use: UseDatabase,
  maxRows: number,
  isIgnored: (name: string) => boolean,
): Promise<readonly DataTable[]> {
  let room = maxRows;
  const databases = await inEachDatabase(use, async (client, database) => {
    const queries = catalogQueries(database === undefined ? '' : `${database}.`);
    const tables = await readTables((text) => rowsOf(client, text), queries, room, isIgnored);
    for (const { rows } of tables) room -= rows.length;
    return tables;
  });
  return databases.flat();
}
