/** Reads, saves and restores the data of a temporary PostgreSQL server. */
import type { DataRow, RestoreData, ServerData } from '../../../../app-test/server-data.ts';
import type { PostgresConnection, PostgresPool } from '../client/connection.ts';
import { postgresCounters } from './counters.ts';
import { isOwn, rowsOf, type UseDatabase } from './databases.ts';
import { readDatabases } from './tables.ts';

type Use = PostgresPool['use'];

/** A snapshot is kept in memory. */
const maxSnapshotBytes = 128 * 1024 ** 2;
const relations = `FROM pg_class c WHERE ${isOwn('c.oid')} AND relpersistence <> 't'`;

const contents = `SELECT c.oid::regclass AS source, relkind AS kind, pg_table_size(c.oid) AS bytes,
    (SELECT string_agg(quote_ident(attname), ', ') FROM pg_attribute
      WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped AND attgenerated = '') AS columns
  ${relations} AND relkind IN ('r', 'S')`;

/** Any DDL changes the transaction ID of a catalog row. So does the refresh of a materialized view. */
const schemaVersion = `SELECT md5(concat_ws(' ', ${[
  ...['class', 'attrdef', 'constraint', 'proc', 'type', 'trigger', 'rewrite', 'enum', 'policy'].map(
    (catalog) => `pg_${catalog} WHERE ${isOwn('oid')}`,
  ),
  `pg_attribute WHERE ${isOwn('attrelid')}`,
  "pg_namespace WHERE nspname !~ '^pg_'",
  'pg_largeobject',
  'pg_database',
]
  .map((rows) => `(SELECT count(*) || ':' || coalesce(sum(xmin::text::bigint), 0) FROM ${rows})`)
  .join(', ')})) AS version,
  (SELECT count(*) FROM pg_database WHERE NOT datistemplate) AS databases`;

/** Every write changes the number of rows, or the transaction ID of one. */
const versionOf = (source: string): string =>
  `SELECT count(*) || ':' || coalesce(sum(xmin::text::bigint), 0) AS version FROM ONLY ${source}`;

interface SavedTable {
  readonly source: string;
  readonly columns: string;
  /** The text of an array of rows. Null if there are none. */
  readonly rows: string | null;
  version: string | null | undefined;
}

export function postgresData(useDatabase: UseDatabase): ServerData {
  const use: Use = (work) => useDatabase(undefined, work);
  return {
    counters: postgresCounters(useDatabase),
    read: (maxRows, isIgnored) => readDatabases(useDatabase, maxRows, isIgnored),
    snapshot: () => use((client) => snapshot(client, use)),
  };
}

async function snapshot(client: PostgresConnection, use: Use): Promise<RestoreData | undefined> {
  const first = async (text: string): Promise<DataRow> => (await rowsOf(client, text))[0] ?? {};
  const schema = await first(schemaVersion);
  const all = await rowsOf(client, contents);
  const bytes = all.reduce((sum, relation) => sum + Number(relation['bytes']), 0);
  if (schema['databases'] !== '1' || bytes > maxSnapshotBytes) return undefined;
  const tables: SavedTable[] = [];
  const sequences: string[] = [];
  for (const relation of all) {
    const [source, columns] = [relation['source'] ?? '', relation['columns'] ?? ''];
    if (relation['kind'] === 'S') {
      const arguments_ = `${client.escapeLiteral(source)}, last_value, is_called`;
      const { call } = await first(
        `SELECT format('SELECT setval(%L, %s, %L)', ${arguments_}) AS call FROM ${source}`,
      );
      sequences.push(call ?? '');
      continue;
    }
    const { rows = null } = await first(
      `SELECT array_agg(ROW(t.*)::text) AS rows FROM ONLY ${source} t`,
    );
    tables.push({ source, columns, rows, version: (await first(versionOf(source)))['version'] });
  }
  return () =>
    use(async (other) => {
      if ((await rowsOf(other, schemaVersion))[0]?.['version'] !== schema['version']) return false;
      // Disables triggers and foreign keys.
      await other.query('SET session_replication_role = replica');
      for (const table of tables) await restoreTable(other, table);
      await other.query([...sequences, 'RESET session_replication_role'].join(';'));
      return true;
    });
}

async function restoreTable(client: PostgresConnection, table: SavedTable): Promise<void> {
  const { source, columns, rows } = table;
  const readVersion = async (): Promise<SavedTable['version']> =>
    (await rowsOf(client, versionOf(source)))[0]?.['version'];
  if ((await readVersion()) === table.version) return;
  await client.query(`DELETE FROM ONLY ${source}`);
  // Keeps the physical order of the rows, which a query without ORDER BY shows.
  await client.query(`VACUUM ${source}`);
  if (rows !== null) {
    const saved = `SELECT ${columns} FROM unnest($1::text[]::${source}[])`;
    await client.query(`INSERT INTO ${source} (${columns}) OVERRIDING SYSTEM VALUE ${saved}`, [
      rows,
    ]);
  }
  table.version = await readVersion();
}
