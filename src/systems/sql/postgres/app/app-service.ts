/** PostgreSQL as a dependency in an application test. */
import type pg from 'pg';
import {
  endpointOf,
  serviceTimeoutMs,
  type SqlRow,
  type ServerConnection,
} from '../../../../chaos/app/services.ts';
import { systemCode, TargetError, UsageError } from '../../../../domain/errors.ts';
import { displayEndpoint } from '../../../../domain/target.ts';
import { stringToText } from '../../../../domain/text.ts';
import { createPool, withClient } from '../../../../chaos/resource/postgres-pool.ts';

const dropSchemas = `DO $$ DECLARE name text; BEGIN
  FOR name IN SELECT nspname FROM pg_namespace WHERE nspname !~ '^(pg_|information_schema$)' LOOP
    EXECUTE format('DROP SCHEMA %I CASCADE', name);
  END LOOP;
  CREATE SCHEMA public;
END $$`;

const blockersQuery = 'SELECT unnest(pg_blocking_pids(pid)) AS pid FROM unnest($1::int[]) AS pid';

export async function openPostgresService(url: string): Promise<ServerConnection> {
  const endpoint = endpointOf(new URL(url), 5432);
  const pool = openPool(url);
  const use = <T>(work: (client: pg.PoolClient) => Promise<T>): Promise<T> =>
    withTargetErrors(pool, work, displayEndpoint(endpoint));
  const execute = (script: string): Promise<void> =>
    use(async (client) => {
      await client.query(script);
      // A script may leave a transaction open, or change settings as pg_dump does.
      await client.query('COMMIT; RESET ALL');
    });
  await use((client) => client.query('SELECT 1'));
  return {
    endpoint,
    url(proxy) {
      const address = new URL(url);
      address.host = displayEndpoint(proxy ?? endpoint);
      return address.href;
    },
    erase: () => execute(dropSchemas),
    close: () => pool.end(),
    sql: {
      execute,
      query: (text) =>
        use(async (client) => {
          await client.query('BEGIN READ ONLY');
          // The extended protocol accepts one statement, which cannot leave the transaction and write.
          const statement = { text, queryMode: 'extended' };
          const { rows, fields } = await client.query<SqlRow>(statement);
          if (fields.length === 0) throw new Error('the statement is not a query');
          await client.query('ROLLBACK');
          return rows;
        }),
      async blockers(backendIds) {
        const { rows } = await use((client) => client.query<SqlRow>(blockersQuery, [backendIds]));
        return rows.map((row) => Number(row['pid']));
      },
    },
  };
}

function openPool(url: string): pg.Pool {
  const address = new URL(url);
  const sslmode = address.searchParams.get('sslmode') ?? 'disable';
  if (!['disable', 'allow', 'prefer'].includes(sslmode)) {
    throw new UsageError(`sslmode=${sslmode} is not supported for a PostgreSQL dependency`, {
      code: 'unsupported-dependency',
      hint: 'Use a test database that accepts unencrypted connections, or remove "url" to start one.',
    });
  }
  address.searchParams.set('sslmode', 'disable');
  return createPool({
    connectionString: address.href,
    max: 1,
    application_name: 'fencepost test',
    connectionTimeoutMillis: serviceTimeoutMs,
    query_timeout: 3 * serviceTimeoutMs,
    types: { getTypeParser: () => (text: string) => text },
  });
}

async function withTargetErrors<T>(
  pool: pg.Pool,
  work: (client: pg.PoolClient) => Promise<T>,
  server: string,
): Promise<T> {
  const state = { connected: false };
  try {
    return await withClient(pool, (client) => {
      state.connected = true;
      return work(client);
    });
  } catch (cause) {
    const reason = stringToText(
      (cause instanceof Error && cause.message) || systemCode(cause, 'unknown error'),
    );
    throw !state.connected
      ? new TargetError(`cannot connect to PostgreSQL at ${server}: ${reason}`, {
          code: 'target-unreachable',
          cause,
        })
      : new TargetError(reason, { code: 'sql-failed', cause });
  }
}
