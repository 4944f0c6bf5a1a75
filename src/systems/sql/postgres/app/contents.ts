/** Counts the rows that the user's code can reach on the user's PostgreSQL server. */
import {
  countWithinMs,
  notCounted,
  type DatabaseContents,
  type RecordCount,
  type Writers,
} from '../../../../chaos/services/server-contents.ts';
import { countRows, maxDatabases, maxTables } from '../../app/contents.ts';
import { namesSchema, selectsDatabase } from '../../app/named-databases.ts';
import { escapeLiteral, type PostgresConnection } from '../client/connection.ts';
import { rowsOf, sourceOf, type UseDatabase } from './databases.ts';

const databasesQuery = `SELECT datname AS name, datname = current_database() AS is_current
  FROM pg_database WHERE datallowconn ORDER BY 2 DESC LIMIT ${maxDatabases}`;
const schemasQuery = `SELECT nspname AS name, nspname = ANY (current_schemas(false)) AS is_on_path
  FROM pg_namespace WHERE nspname !~ '^(pg_|information_schema$)'`;
/** Row security would hide rows that DROP TABLE deletes. When it is off, such a count fails. */
const beginCounting = `BEGIN READ ONLY; SET LOCAL row_security = off;
  SET LOCAL statement_timeout = ${countWithinMs}; SET LOCAL lock_timeout = 2000`;

/** The tables that the account can change or drop, largest first. A partition counts by itself. */
function tablesQuery(schemas: readonly string[]): string {
  return `SELECT 'ONLY ' || ${sourceOf('c')} AS source
    FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
    WHERE c.relkind = 'r' AND n.nspname = ANY (ARRAY[${schemas.map(escapeLiteral).join()}]::text[])
      AND (has_table_privilege(c.oid, 'INSERT, UPDATE, DELETE, TRUNCATE')
        OR pg_has_role(c.relowner, 'MEMBER') OR pg_has_role(n.nspowner, 'MEMBER'))
    ORDER BY c.relpages DESC LIMIT ${maxTables + 1}`;
}

export async function postgresContents(
  use: UseDatabase,
  writers: Writers,
): Promise<readonly DatabaseContents[]> {
  const contents: DatabaseContents[] = [];
  for (const row of await use(undefined, (client) => rowsOf(client, databasesQuery))) {
    const database = row['name'] ?? '';
    const isGiven = row['is_current'] === 't';
    if (!isGiven && !selectsDatabase(writers, database)) continue;
    const rows = await use(isGiven ? undefined : database, (client) =>
      countSchemas(client, (schema) => !isGiven || namesSchema(writers, schema)),
    ).catch(notCounted);
    contents.push({ ...rows, database, reach: isGiven ? 'url' : 'named', unit: 'row' });
  }
  return contents;
}

/** Counts the schemas of the search path, and those that are reached by name. */
async function countSchemas(
  client: PostgresConnection,
  isReached: (schema: string) => boolean,
): Promise<RecordCount> {
  await client.query(beginCounting);
  const schemas = (await rowsOf(client, schemasQuery))
    .filter((row) => row['is_on_path'] === 't' || isReached(row['name'] ?? ''))
    .map(({ name }) => name ?? '');
  const tables = (await rowsOf(client, tablesQuery(schemas))).map(({ source }) => source ?? '');
  const rows = await countRows((statement) => rowsOf(client, statement), tables);
  await client.query('ROLLBACK');
  return rows;
}
