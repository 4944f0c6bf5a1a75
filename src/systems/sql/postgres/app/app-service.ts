/** PostgreSQL as a dependency in an application test. */
import { readPostgresLinks } from './links.ts';
import { readTextColumns } from '../../app/text-columns.ts';
import type { FunctionCatalog } from '../../app/proxy.ts';
import { postgresWatch, readFunctions } from './write-evidence.ts';
import type { ClientConfig } from 'pg';
import type { ConnectionOptions } from 'node:tls';
import {
  endpointOf,
  serviceTimeoutMs,
  type ServerDescription,
  type ServerOrigin,
  type SqlAccess,
  type SqlRow,
  type DirectConnection,
} from '../../../../chaos/services/services.ts';
import { systemCode, TargetError } from '../../../../base/domain/errors.ts';
import { checkLocation, checkServerOptions } from '../../../../base/domain/postgres-location.ts';
import type { Endpoint } from '../../../../base/domain/target.ts';
import { neverAborted, untilAborted } from '../../../../base/domain/waiting.ts';
import { cannotConnect, statementFailed } from '../../client/failures.ts';
import {
  ClearPasswordRefused,
  PostgresPool,
  type PostgresConfig,
  type PostgresConnection,
  type PostgresWork,
} from '../client/connection.ts';
import { PostgresLogins } from './any-login.ts';
import { postgresContents } from './contents.ts';
import { rowsOf, withDatabase, type UseDatabase } from './databases.ts';
import { describeLocation, urlInSchema } from './location.ts';
import { postgresData } from './server-data.ts';
import { runScript } from './run-script.ts';
import { loginOf, requiresTls, sslModeOf, tlsOptionsOf, withEndpoint, withoutTls } from './url.ts';

/** The SQLSTATE of a login that no pg_hba.conf entry allows. */
const invalidAuthorization = '28000';

const ownSchemas = "table_schema !~ '^(pg_|information_schema$)'";
const blockersQuery = 'SELECT unnest(pg_blocking_pids(pid)) AS pid FROM unnest($1::int[]) AS pid';

interface PostgresDatabase extends DirectConnection {
  readonly sql: SqlAccess;
  readonly readFunctions: () => Promise<FunctionCatalog>;
}

/** With the catalog of functions, which only a proxy needs. */
export async function openPostgresService(
  address: string,
  origin: ServerOrigin = 'user',
): Promise<PostgresDatabase & FunctionCatalog> {
  checkServerOptions(new URL(address), { isProxied: true });
  const database = await openPostgresDatabase(address, origin);
  return { ...database, ...(await database.readFunctions()) };
}

export async function openPostgresDatabase(
  address: string,
  origin: ServerOrigin,
): Promise<PostgresDatabase> {
  const url = await locatedUrl(new URL(address), origin);
  const endpoint = endpointOf(url, 5432);
  const { pool, tls } = await connect(url, endpoint, origin);
  const use = <T>(work: PostgresWork<T>): Promise<T> => withTargetErrors(pool, endpoint, work);
  const useDatabase: UseDatabase = async (database, work) => {
    if (database === undefined) return use(work);
    const other = openPool(withDatabase(url, database), tls);
    return withTargetErrors(other, endpoint, work).finally(() => other.end());
  };
  const urlOf = (proxy?: Endpoint): URL =>
    withEndpoint(
      proxy !== undefined && tls !== undefined ? withoutTls(url) : url,
      proxy ?? endpoint,
    );
  const data = postgresData(useDatabase);
  const logins = new PostgresLogins(useDatabase, loginOf(url).database);
  return {
    endpoint,
    tls,
    url: (proxy) => urlOf(proxy).href,
    ...(origin === 'temporary' && { adaptLogin: (client) => logins.adapt(client) }),
    erase() {
      data.forget();
      return logins.erase();
    },
    data,
    readContents: () => postgresContents(useDatabase),
    describe: () => use(describeServer),
    readFunctions: () => readFunctions(use),
    watchWrites: postgresWatch(use),
    close: () => pool.end(),
    sql: {
      login: (proxy) => loginOf(urlOf(proxy), { isProxy: proxy !== undefined }),
      async execute(script, signal = neverAborted()) {
        const database = origin === 'temporary' ? loginOf(url).database : undefined;
        await runScript(scriptSessions(url, tls, signal), script, database);
        // A script may change the settings of every new session.
        await use((client) => client.end());
      },
      query: (text) =>
        use(async (client) => {
          await client.sendAhead('BEGIN READ ONLY');
          const { rows, fields } = await client.queryOne(text);
          if (fields.length === 0) throw new Error('the statement is not a query');
          await client.query('ROLLBACK');
          return rows;
        }),
      describeLocation: () => use(describeLocation),
      readTextColumns() {
        return readTextColumns((statement) => this.query(statement), '"', ownSchemas);
      },
      readLinks: () => readPostgresLinks(useDatabase),
      blockers: (backendIds) => use((client) => readBlockers(client, backendIds)),
    },
  };
}

async function readBlockers(
  client: PostgresConnection,
  backendIds: readonly number[],
): Promise<readonly number[]> {
  const { rows } = await client.query<SqlRow>(blockersQuery, [backendIds]);
  return rows.map((row) => Number(row['pid']));
}

/** Obeys or refuses the options that say where data lives. @throws {UsageError} */
function locatedUrl(given: URL, origin: ServerOrigin): Promise<URL> {
  checkLocation(given);
  checkServerOptions(given, { isProxied: false });
  const endpoint = endpointOf(given, 5432);
  return urlInSchema(given, async (url, statement) => {
    const { pool } = await connect(url, endpoint, origin);
    return withTargetErrors(pool, endpoint, (client) => rowsOf(client, statement)).finally(() =>
      pool.end(),
    );
  });
}

/** A compatible server also begins its answer with its own name. */
async function describeServer(client: PostgresConnection): Promise<ServerDescription> {
  const text = (await client.query<SqlRow>('SELECT version()')).rows[0]?.['version'] ?? '';
  return { product: /^\w+/.exec(text)?.[0] ?? 'PostgreSQL', version: /\d[\w.]*/.exec(text)?.[0] };
}

/** Each use has a new connection, and only `signal` limits its time. */
function scriptSessions(
  url: URL,
  tls: ConnectionOptions | undefined,
  signal: AbortSignal,
): UseDatabase {
  return (database, work) => {
    const pool = openPool(database === undefined ? url : withDatabase(url, database), tls, {
      query_timeout: 0,
    });
    return withTargetErrors(pool, endpointOf(url, 5432), (client) =>
      untilAborted(work(client), signal),
    ).finally(() => pool.end());
  };
}

/** Uses TLS if the URL requires it, or if a login without it is refused or would expose the password. */
async function connect(
  url: URL,
  endpoint: Endpoint,
  origin: ServerOrigin,
): Promise<{ pool: PostgresPool; tls: ConnectionOptions | undefined }> {
  const attempt = async (tls?: ConnectionOptions): ReturnType<typeof connect> => {
    // A pooler in front of the user's server may not support pipelining.
    const pool = openPool(url, tls, { pipeline: origin === 'temporary' });
    await withTargetErrors(pool, endpoint, (client) => client.query('SELECT 1'));
    return { pool, tls };
  };
  if (requiresTls(url)) return attempt(tlsOptionsOf(url, endpoint));
  try {
    return await attempt();
  } catch (error) {
    const cause = error instanceof TargetError ? error.cause : undefined;
    const refused =
      cause instanceof ClearPasswordRefused || systemCode(cause, '') === invalidAuthorization;
    if (!refused || sslModeOf(url) === 'disable') throw error;
    return attempt(tlsOptionsOf(url, endpoint)).catch((second: unknown) => {
      // A server without TLS gave its reason the first time.
      throw second instanceof TargetError && systemCode(second.cause, '') !== '' ? second : error;
    });
  }
}

function openPool(
  url: URL,
  tls: ConnectionOptions | undefined,
  overrides: ClientConfig = {},
): PostgresPool {
  return new PostgresPool({
    ...clientConfig(url, tls, 3 * serviceTimeoutMs),
    ...overrides,
    max: 1,
  });
}

export function clientConfig(
  url: URL,
  tls: ConnectionOptions | undefined,
  queryTimeoutMs: number,
): PostgresConfig {
  return {
    connectionString: withoutTls(url).href,
    // A copy, because pg makes the key non-enumerable.
    ssl: tls === undefined ? false : { ...tls },
    isTlsOff: sslModeOf(url) === 'disable',
    enableChannelBinding: true,
    application_name: 'fencepost test',
    connectionTimeoutMillis: serviceTimeoutMs,
    query_timeout: queryTimeoutMs,
  };
}

async function withTargetErrors<T>(
  pool: PostgresPool,
  server: Endpoint,
  work: PostgresWork<T>,
): Promise<T> {
  const state = { connected: false };
  try {
    return await pool.use((client) => {
      state.connected = true;
      return work(client);
    });
  } catch (cause) {
    throw state.connected ? statementFailed(cause) : cannotConnect('PostgreSQL', server, cause);
  }
}
