/** Saves the rows and sequences of a temporary PostgreSQL server. Any other change invalidates the snapshot. */
import type { RestoreData } from '../../../../app-test/servers/server-data.ts';
import { unlessRefused } from '../../app/restore.ts';
import type { PostgresConnection } from '../client/connection.ts';
import { readSequences, setSequence, type SequenceState } from './counters.ts';
import {
  inEachDatabase,
  isOwn,
  rowsOf,
  unrestricted,
  type DatabaseName,
  type UseDatabase,
} from './databases.ts';

/** A snapshot is kept in memory. */
const maxSnapshotBytes = 128 * 1024 ** 2;
const ownTables = `FROM pg_class c WHERE ${isOwn('c.oid')} AND relpersistence <> 't' AND relkind = 'r'`;

/** These triggers and rules would act on the restored rows. */
const limits = `SELECT (SELECT sum(pg_table_size(c.oid)) ${ownTables}) AS bytes,
  EXISTS (SELECT FROM pg_trigger WHERE tgenabled IN ('A', 'R')
    UNION ALL SELECT FROM pg_rewrite WHERE ev_enabled IN ('A', 'R')) AS interferes`;

const contents = `SELECT c.oid::regclass AS source, reltype::regtype AS type,
    (SELECT string_agg(quote_ident(attname), ', ') FROM pg_attribute
      WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped AND attgenerated = '') AS columns
  ${ownTables}`;

/** Every catalog and materialized view. Statistics change by themselves, and temporary schemas outlive their tables. */
const unsaved = String.raw`SELECT oid::regclass || CASE relname
    WHEN 'pg_namespace' THEN $$ WHERE nspname !~ '^pg_'$$ ELSE '' END AS source FROM pg_class
  WHERE (relkind = 'm' AND relispopulated) OR (relkind = 'r' AND relnamespace = 'pg_catalog'::regnamespace
    AND relname !~ '^pg_(statistic|statistic_ext_data|depend|shdepend)$')`;

/** Every write changes the number of rows, or the transaction ID of one. */
const versionOf = (source: string): string =>
  `(SELECT count(*) || ':' || coalesce(sum(xmin::text::bigint), 0) FROM ONLY ${source})`;

/** Disables triggers and foreign keys, and prints values exactly. */
const copying = `${unrestricted}; SET session_replication_role = replica; SET extra_float_digits = 3; SET DateStyle = ISO`;

interface SavedTable {
  readonly source: string;
  readonly type: string;
  readonly columns: string;
  /** The text of an array of rows. Null if there are none. */
  readonly rows: string | null;
  version: string;
}

interface SavedDatabase {
  readonly name: DatabaseName;
  readonly tables: readonly SavedTable[];
  readonly sequences: readonly SequenceState[];
  /** An expression that changes with everything that is not saved. */
  readonly schema: string;
  version: string;
}

export async function snapshotPostgres(use: UseDatabase): Promise<RestoreData | undefined> {
  // Only a new session gets the settings that were given to its database or role.
  await use(undefined, (client) => client.end());
  const obstacles = (await inEachDatabase(use, (client) => rowsOf(client, limits))).flat();
  const bytes = obstacles.reduce((sum, row) => sum + Number(row['bytes']), 0);
  if (bytes > maxSnapshotBytes || obstacles.some((row) => row['interferes'] === 't'))
    return undefined;
  const databases = await inEachDatabase(use, (client, name) =>
    whileCopying(client, () => save(client, name)),
  );
  return unlessRefused(async () => {
    for (const saved of databases) {
      const isRestored = await use(saved.name, (client) =>
        whileCopying(client, () => restore(client, saved)),
      );
      if (!isRestored) return false;
    }
    return true;
  });
}

/** After an error, the pool closes the connection. */
async function whileCopying<T>(client: PostgresConnection, work: () => Promise<T>): Promise<T> {
  await client.query(copying);
  const result = await work();
  await client.query('RESET ROLE; RESET ALL');
  return result;
}

async function valueOf(client: PostgresConnection, expression: string): Promise<string> {
  return (await rowsOf(client, `SELECT ${expression} AS value`))[0]?.['value'] ?? '';
}

async function save(client: PostgresConnection, name: DatabaseName): Promise<SavedDatabase> {
  const tables: SavedTable[] = [];
  for (const relation of await rowsOf(client, contents)) {
    const source = relation['source'] ?? '';
    const [data] = await rowsOf(
      client,
      `SELECT array_agg(ROW(t.*)::text) AS rows, ${versionOf(source)} AS version FROM ONLY ${source} t`,
    );
    tables.push({
      source,
      type: relation['type'] ?? '',
      columns: relation['columns'] ?? '',
      rows: data?.['rows'] ?? null,
      version: data?.['version'] ?? '',
    });
  }
  const versions = (await rowsOf(client, unsaved)).map(({ source }) => versionOf(source ?? ''));
  const schema = `ARRAY[${versions.join(', ')}]`;
  const sequences = await readSequences(client);
  return { name, tables, sequences, schema, version: await valueOf(client, schema) };
}

async function restore(client: PostgresConnection, saved: SavedDatabase): Promise<boolean> {
  if ((await valueOf(client, saved.schema)) !== saved.version) return false;
  for (const table of saved.tables) await restoreTable(client, table);
  // Only ALTER SEQUENCE discards the values that other sessions have cached.
  const restarts = saved.sequences.flatMap(({ source, isCached }) =>
    isCached ? `ALTER SEQUENCE ${source} RESTART` : [],
  );
  await client.query([...restarts, ...saved.sequences.map(setSequence)].join(';'));
  if (restarts.length > 0) saved.version = await valueOf(client, saved.schema);
  return true;
}

async function restoreTable(client: PostgresConnection, table: SavedTable): Promise<void> {
  const { source, type, columns, rows } = table;
  if ((await valueOf(client, versionOf(source))) === table.version) return;
  await client.query(`DELETE FROM ONLY ${source}`);
  // Keeps the physical order of the rows, which a query without ORDER BY shows.
  await client.query(`VACUUM ${source}`);
  if (rows !== null) {
    const target = columns === '' ? source : `${source} (${columns}) OVERRIDING SYSTEM VALUE`;
    await client.query(
      `INSERT INTO ${target} SELECT ${columns} FROM unnest($1::text[]::${type}[])`,
      [rows],
    );
  }
  table.version = await valueOf(client, versionOf(source));
}
