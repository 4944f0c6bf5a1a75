/**
 * PostgreSQL through `pg`, with one schema per run. Requests use a small pool, so that row locks
 * (SELECT … FOR UPDATE) serialize them as in production.
 */
import {
  asSubquery,
  rowAsText,
  CommitUnknown,
  type ResourceDatabase,
  type DatabaseRow,
  type SqlSession,
  type SqlValue,
} from '../../../../chaos/services/resource/database.ts';
import { searchPathOf } from '../../../../base/domain/postgres-location.ts';
import {
  DatabaseError,
  escapeLiteral,
  PostgresPool,
  type PostgresConnection,
} from '../client/connection.ts';

const connections = 4;
const bigintType = 20;
/** Each transaction sets it, because PgBouncer refuses it as a parameter of the connection. */
const setTimeLimit = 'SET LOCAL statement_timeout = 5000';

/** Creates the schema of this run and uses it. */
export async function openPostgres(url: string, run: string): Promise<ResourceDatabase> {
  const schema = runSchema(run);
  const pool = openPool(url);
  const requested = searchPathOf(new URL(url));
  const userPath =
    requested === undefined ? "current_setting('search_path')" : escapeLiteral(requested);
  await pool.query(`${setTimeLimit}; CREATE SCHEMA IF NOT EXISTS ${schema}`);
  return {
    forUpdate: ' FOR UPDATE',
    countedKey: 'BIGSERIAL PRIMARY KEY',
    nowMs: '(EXTRACT(EPOCH FROM clock_timestamp()) * 1000)::BIGINT',
    transaction: (work) =>
      pool.use(async (client) => {
        await client.query(
          `BEGIN ISOLATION LEVEL READ COMMITTED; ${setTimeLimit}; SET LOCAL search_path TO ${schema}`,
        );
        const result = await work(sessionOf(client));
        await commit(client);
        return result;
      }),
    select: (sql) =>
      pool.use(async (client) => {
        const { resolveTableNames } = await import('./table-names.ts');
        // The run's schema comes last, so that the user's functions find the user's tables.
        await client.query(`BEGIN READ ONLY; ${setTimeLimit}; SELECT set_config('search_path',
          concat_ws(',', nullif(${userPath}, ''), '${schema}'), true)`);
        const { rows } = await client.queryOne(
          await resolveTableNames(client, asSubquery(sql), schema),
        );
        await client.query('COMMIT');
        return rows.map(rowAsText);
      }),
    drop: () => dropSchema(pool, run),
    close: () => pool.end(),
  };
}

/** Drops what a run left behind on the server. Idempotent. */
export async function dropPostgresRun(url: string, run: string): Promise<void> {
  const pool = openPool(url);
  try {
    await dropSchema(pool, run);
  } finally {
    await pool.end();
  }
}

async function dropSchema(pool: PostgresPool, run: string): Promise<void> {
  await pool.query(`${setTimeLimit}; DROP SCHEMA IF EXISTS ${runSchema(run)} CASCADE`);
}

function openPool(url: string): PostgresPool {
  return new PostgresPool({
    connectionString: url,
    max: connections,
    application_name: 'fencepost resource',
    connectionTimeoutMillis: 2000,
    // Values arrive as the server's own text; only 64-bit integers become numbers.
    types: { getTypeParser: (type: number) => (type === bigintType ? BigInt : String) },
  });
}

/** `run` is checked, because a schema name cannot be a parameter. */
function runSchema(run: string): string {
  if (!/^[a-z0-9_]{1,40}$/.test(run)) throw new RangeError(`"${run}" is not a run name`);
  return `fencepost_${run}`;
}

async function commit(client: PostgresConnection): Promise<void> {
  try {
    await client.query('COMMIT');
  } catch (cause) {
    // Integrity and serialization failures roll back. After other errors, the outcome is unknown.
    if (cause instanceof DatabaseError && /^(23|40)/.test(cause.code ?? '')) throw cause;
    throw new CommitUnknown('the connection ended during COMMIT', { cause });
  }
}

function sessionOf(client: PostgresConnection): SqlSession {
  return {
    async all(sql, params) {
      let index = 0;
      const text = sql.replace(/\?/g, () => `$${(index += 1)}`);
      const values = params.map((value) => (typeof value === 'bigint' ? String(value) : value));
      const result = await client.query<Record<string, SqlValue>>(text, values);
      return result.rows satisfies readonly DatabaseRow[];
    },
  };
}
