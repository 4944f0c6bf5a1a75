/** MySQL or MariaDB in an application test. */
import mysql, { type RowDataPacket } from 'mysql2/promise';
import {
  serviceTimeoutMs,
  type ServerConnection,
  type SqlAccess,
  type SqlLogin,
  type SqlRow,
} from '../../../../app-test/services.ts';
import { systemCode, TargetError, UsageError } from '../../../../domain/errors.ts';
import { parseTargetUrl } from '../../../../domain/parse-target.ts';
import { displayEndpoint, type Endpoint, type Target } from '../../../../domain/target.ts';
import { stringToText } from '../../../../domain/text.ts';
import { sslModeOf } from '../../client/tls.ts';
import { syntax } from '../backend/syntax.ts';
import { mysqlScheme } from '../target.ts';

const userDatabases = `SELECT SCHEMA_NAME AS name FROM information_schema.SCHEMATA
  WHERE SCHEMA_NAME NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')`;

const mariaDbWaits = `SELECT r.trx_mysql_thread_id AS waiter, b.trx_mysql_thread_id AS blocker
  FROM information_schema.INNODB_LOCK_WAITS w
  JOIN information_schema.INNODB_TRX r ON r.trx_id = w.requesting_trx_id
  JOIN information_schema.INNODB_TRX b ON b.trx_id = w.blocking_trx_id`;
const mysqlWaits = `SELECT r.PROCESSLIST_ID AS waiter, b.PROCESSLIST_ID AS blocker
  FROM performance_schema.data_lock_waits w
  JOIN performance_schema.threads r ON r.THREAD_ID = w.REQUESTING_THREAD_ID
  JOIN performance_schema.threads b ON b.THREAD_ID = w.BLOCKING_THREAD_ID`;
/** InnoDB refreshes its lock tables only if nobody has read them for 100 ms. */
const waitsIntervalMs = 150;

export async function openMysqlService(address: string): Promise<ServerConnection> {
  const target = parseTargetUrl(address, [mysqlScheme]);
  if (!['disable', 'prefer'].includes(sslModeOf(target.options))) {
    throw new UsageError('application tests cannot use TLS with MySQL', {
      code: 'unsupported-dependency',
      hint: 'Remove the TLS options from the URL, or use a temporary server.',
    });
  }
  const [endpoint] = target.endpoints;
  const query = (statement: string): Promise<readonly SqlRow[]> =>
    withSession(target, false, async (send) => {
      // DDL would commit a single read-only transaction, and then run.
      await send('SET SESSION TRANSACTION READ ONLY');
      const rows = await send(statement);
      if (!Array.isArray(rows)) throw new Error('the statement is not a query');
      return rows;
    });
  const execute = (script: string): Promise<void> =>
    withSession(target, true, async (send) => {
      if (script.trim() !== '') await send(script);
      await send('COMMIT');
    });
  const [server] = await query('SELECT VERSION() AS version');
  const waits = server?.['version']?.includes('MariaDB') === true ? mariaDbWaits : mysqlWaits;
  return {
    endpoint,
    url: (proxy?: Endpoint) =>
      Object.assign(new URL(address), { host: displayEndpoint(proxy ?? endpoint) }).href,
    async erase() {
      const drops = (await query(userDatabases)).map(
        ({ name }) => `DROP DATABASE ${syntax.quote(name ?? '')};`,
      );
      await execute(`${drops.join('')} CREATE DATABASE ${syntax.quote(target.path)}`);
    },
    close: () => Promise.resolve(),
    sql: {
      login: (proxy = endpoint) => loginOf(target, proxy),
      execute,
      query,
      blockers: blockersFrom(() => query(waits)),
    },
  };
}

function blockersFrom(readWaits: () => Promise<readonly SqlRow[]>): SqlAccess['blockers'] {
  let readMs = -Infinity;
  return async (backendIds) => {
    if (performance.now() - readMs < waitsIntervalMs) return [];
    const waits = await readWaits().catch((error: unknown) => {
      // Without the privilege, a blocked instance is recognized by its silence.
      if (error instanceof TargetError && error.code === 'sql-failed') return [];
      throw error;
    });
    readMs = performance.now();
    return waits
      .filter(({ waiter }) => backendIds.includes(Number(waiter)))
      .map(({ blocker }) => Number(blocker));
  };
}

function loginOf(target: Target, endpoint: Endpoint): SqlLogin {
  const account = { user: target.username ?? '', password: target.password?.reveal() ?? '' };
  const parameters = new URLSearchParams(account).toString();
  const jdbcUrl = `jdbc:mysql://${displayEndpoint(endpoint)}/${encodeURIComponent(target.path)}?${parameters}`;
  return { ...account, database: target.path, jdbcUrl };
}

/** Each use has a new connection, so that a script leaves no settings or table locks behind. */
async function withSession<T>(
  target: Target,
  multipleStatements: boolean,
  work: (send: (sql: string) => Promise<SqlRow[]>) => Promise<T>,
): Promise<T> {
  const [endpoint] = target.endpoints;
  const { user, password, database } = loginOf(target, endpoint);
  const connection = await mysql
    .createConnection({
      host: endpoint.host,
      port: endpoint.port,
      user,
      password,
      database,
      multipleStatements,
      flags: ['-LOCAL_FILES'],
      connectTimeout: serviceTimeoutMs,
      typeCast: (field) => field.string('utf8'),
    })
    .catch((cause: unknown) => {
      const message = `cannot connect to MySQL at ${displayEndpoint(endpoint)}: ${reasonOf(cause)}`;
      throw new TargetError(message, {
        code: 'target-unreachable',
        hint: 'check the URL and the password, and that the server is running',
        cause,
      });
    });
  // The statement in flight reports the same error.
  connection.on('error', () => undefined);
  try {
    const timeout = 3 * serviceTimeoutMs;
    const result = await work(
      async (sql) => (await connection.query<RowDataPacket[]>({ sql, timeout }))[0],
    );
    await connection.end();
    return result;
  } catch (cause) {
    connection.destroy();
    throw new TargetError(reasonOf(cause), { code: 'sql-failed', cause });
  }
}

function reasonOf(cause: unknown): string {
  return stringToText(
    (cause instanceof Error && cause.message) || systemCode(cause, 'unknown error'),
  );
}
