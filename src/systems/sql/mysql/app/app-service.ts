/** MySQL or MariaDB in an application test. */
import { readMysqlLinks } from './links.ts';
import {
  type DirectConnection,
  type ServerDescription,
  type ServerOrigin,
  type SqlAccess,
  type SqlLogin,
  type SqlRow,
} from '../../../../chaos/services/services.ts';
import { TargetError } from '../../../../base/domain/errors.ts';
import { parseTargetUrl } from '../../../../base/domain/parse-target.ts';
import { displayEndpoint, type Endpoint, type Target } from '../../../../base/domain/target.ts';
import { neverAborted } from '../../../../base/domain/waiting.ts';
import { mysqlScheme } from '../target.ts';
import { mysqlContents } from './contents.ts';
import { followingTarget } from './main-database.ts';
import { readTextColumns } from '../../app/text-columns.ts';
import type { FunctionCatalog } from '../../app/proxy.ts';
import { temporaryMysql } from './temporary-server.ts';
import { runScript } from './run-script.ts';
import { openSessions } from '../client/sessions.ts';

const storedFunctions = `SELECT LOWER(ROUTINE_NAME) AS name FROM information_schema.ROUTINES
  WHERE ROUTINE_TYPE = 'FUNCTION' AND ROUTINE_SCHEMA NOT IN ('sys', 'mysql')`;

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

const tlsOption = /ssl|tls|^(?:ca|cert|key|verifyServerCertificate)$/i;

export async function openMysqlService(
  address: string,
  origin: ServerOrigin = 'user',
): Promise<DirectConnection & FunctionCatalog & { readonly sql: SqlAccess }> {
  const given = parseTargetUrl(address, [mysqlScheme]);
  const target = followingTarget(given);
  const { withSession, withScriptSession, proxyTls } = await openSessions(target);
  const [endpoint] = target.endpoints;
  const query = (statement: string): Promise<readonly SqlRow[]> =>
    withSession(async (send) => {
      // DDL would commit a single read-only transaction, and then run.
      await send('SET SESSION TRANSACTION READ ONLY');
      const rows = await send(statement);
      if (!Array.isArray(rows)) throw new Error('the statement is not a query');
      return rows;
    });
  const [server] = await query('SELECT VERSION() AS version');
  const waits = server?.['version']?.includes('MariaDB') === true ? mariaDbWaits : mysqlWaits;
  const functions = new Set<unknown>();
  const temporary = temporaryMysql(given, withSession);
  return {
    endpoint,
    tls: proxyTls,
    url(proxy?: Endpoint) {
      const url = Object.assign(new URL(address), { host: displayEndpoint(proxy ?? endpoint) });
      if (proxy === undefined || proxyTls === undefined) return url.href;
      for (const name of [...url.searchParams.keys()])
        if (tlsOption.test(name)) url.searchParams.delete(name);
      return url.href;
    },
    mayWrite: (name) => functions.has(name),
    async prepareProxy() {
      // If the server is down, the program's own connection shows that.
      for (const { name } of await query(storedFunctions).catch(() => [])) functions.add(name);
    },
    ...temporary,
    adaptLogin: origin === 'temporary' ? temporary.adaptLogin : undefined,
    readContents: () => mysqlContents({ withSession }, waits === mariaDbWaits),
    describe: () => describeServer(query),
    sql: {
      login: (proxy = endpoint) => loginOf(given, proxy),
      execute: (script, signal = neverAborted()) =>
        withScriptSession(signal, (send) =>
          runScript(send, script, {
            isMariaDb: waits === mariaDbWaits,
            givenDatabase: origin === 'temporary' ? target.path : undefined,
          }),
        ),
      query,
      async describeLocation() {
        const name = (await query('SELECT DATABASE() AS name'))[0]?.['name'];
        return typeof name === 'string' ? `database ${JSON.stringify(name)}` : 'no database';
      },
      readTextColumns: () => readTextColumns(query, '`', 'table_schema = DATABASE()'),
      readLinks: () => readMysqlLinks(query),
      blockers: blockersFrom(() => query(waits)),
    },
  };
}

async function describeServer(query: SqlAccess['query']): Promise<ServerDescription> {
  const rows = await query(
    "SHOW VARIABLES WHERE Variable_name IN ('version', 'innodb_snapshot_isolation')",
  );
  const settings = new Map(rows.map((row) => [row['Variable_name'], row['Value']]));
  const version = settings.get('version') ?? '';
  return {
    product: version.includes('MariaDB') ? 'MariaDB' : 'MySQL',
    version: /^[\d.]+/.exec(version)?.[0],
    caveat:
      settings.get('innodb_snapshot_isolation') === 'ON'
        ? 'innodb_snapshot_isolation is on. It prevents lost updates that MySQL allows, so the result does not apply to MySQL'
        : undefined,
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
