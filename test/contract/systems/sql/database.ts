/** Lab databases, used through their own client libraries as an application would. */
import mysql from 'mysql2/promise';
import pg from 'pg';
import { afterAll, beforeAll, onTestFinished } from 'vitest';
import { parseConventions } from '../../../../src/cli/config/conventions-schema.ts';
import { parseText } from '../../../../src/base/domain/text.ts';
import type { Backend, LockQuery } from '../../../../src/locks/backend.ts';
import { conventionCatalogs, openBackend, parseTarget } from '../../../../src/systems/registry.ts';
import { useLab } from '../../../helpers/servers.ts';
import { until } from '../../../helpers/until.ts';
import { collect, everyLock, forever } from '../../locks/backend/subject.ts';
import { partial } from '../../../helpers/partial.ts';

export const sqlSystems = ['postgres', 'mysql'] as const;
export type SqlSystem = (typeof sqlSystems)[number];

export interface Session {
  readonly id: string;
  /** Parameters are written `?`. */
  readonly query: (
    statement: string,
    ...values: string[]
  ) => Promise<{ rows: unknown[][]; count: number; columns?: readonly string[] | undefined }>;
  readonly close: () => Promise<void>;
}

/** Several statements in one query have no common columns. */
const namesOf = (fields?: readonly ({ name: string } | undefined)[]) =>
  fields?.map((field) => field?.name ?? '');

export async function connect(url: string, application = 'app'): Promise<Session> {
  if (url.startsWith('mysql')) {
    const client = await mysql.createConnection({
      uri: url,
      rowsAsArray: true,
      multipleStatements: true,
      connectAttributes: { program_name: application },
    });
    client.on('error', () => undefined);
    return {
      id: String(client.threadId),
      async query(statement, ...values) {
        const [result, fields] = await client.query(statement, values);
        return Array.isArray(result)
          ? { rows: result as unknown[][], count: result.length, columns: namesOf(fields) }
          : { rows: [], count: result.affectedRows };
      },
      close() {
        client.destroy();
        return Promise.resolve();
      },
    };
  }
  const client = new pg.Pool({
    connectionString: url,
    application_name: application,
    max: 1,
    idleTimeoutMillis: 0,
  }).on('error', () => undefined);
  const query: Session['query'] = async (statement, ...values) => {
    let number = 0;
    const { rows, rowCount, fields } = await client.query({
      text: statement.replaceAll('?', () => `$${++number}`),
      values,
      rowMode: 'array',
    });
    return { rows, count: rowCount ?? 0, columns: namesOf(fields) };
  };
  const sockets: pg.PoolClient[] = [];
  client.on('connect', (socket) => sockets.push(socket));
  return {
    id: String((await query('SELECT pg_backend_pid()')).rows[0]?.[0]),
    query,
    async close() {
      for (const socket of sockets) await partial<pg.Client>(socket).end();
    },
  };
}

export const jobsConvention =
  'table: job_lease, columns: { name: name, owner: owner, expiry: lease_until, fence: attempt }, clock: database';

export function conventionsFile(system: string, entry: string) {
  return `version: 1\nconventions:\n  - { name: jobs, system: ${system}, ${entry} }\n`;
}

export async function openSql(url: string, entry = jobsConvention, requestTimeoutMs = 20_000) {
  const target = parseTarget(url);
  const conventions = parseConventions(
    conventionsFile(target.kind, entry),
    'conventions.yaml',
    await conventionCatalogs(),
  );
  return openBackend(target, {
    connectTimeoutMs: 3000,
    requestTimeoutMs,
    clientName: 'test',
    conventions,
  });
}

export async function listAll(backend: Backend, pattern?: string, query: Partial<LockQuery> = {}) {
  const { locks, tally } = backend.list(
    { ...everyLock, ...query, pattern: pattern === undefined ? undefined : parseText(pattern) },
    forever,
  );
  return { locks: await collect(locks), tally };
}

export async function inspect(backend: Backend, name: string, holder?: string) {
  const lock = await backend.inspect(
    { name: parseText(name), ...(holder && { holder: parseText(holder) }) },
    forever,
  );
  if (lock === undefined) throw new Error(`${name} was not found`);
  return lock;
}

export const inSeconds = (seconds: number) => `CURRENT_TIMESTAMP(6) + INTERVAL '${seconds}' SECOND`;

/**
 * A server runs a waiting statement even after its client has left, so the next test would find
 * that session among its own. This ends the session on the server too.
 */
async function endSession(session: Session, system: SqlSystem, query: Session['query']) {
  await session.close();
  const [kill, find] =
    system === 'mysql'
      ? ['KILL ', 'SELECT 1 FROM information_schema.PROCESSLIST WHERE ID = ']
      : [
          'SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE pid = ',
          'SELECT 1 FROM pg_stat_activity WHERE pid = ',
        ];
  await query(kill + session.id).catch((error: unknown) => {
    if ((error as { code?: string }).code !== 'ER_NO_SUCH_THREAD') throw error;
  });
  await until('the session has ended', async () => (await query(find + session.id)).count === 0);
}

/** A server with the table `job_lease`, and the accounts `reader` and `stranger`. */
export function useDatabase(system: SqlSystem, options: Record<string, string> = {}) {
  const lab = useLab({ system, options });
  let admin: Session;
  beforeAll(async () => {
    admin = await connect(lab.target);
    await admin.query(
      `CREATE TABLE job_lease (name varchar(200) PRIMARY KEY, owner varchar(200), attempt bigint NOT NULL, lease_until ${system === 'mysql' ? 'timestamp(6) NULL' : 'timestamptz'})`,
    );
    await admin.query(
      system === 'mysql'
        ? 'CREATE USER reader, stranger; GRANT SELECT ON app.* TO reader; GRANT SELECT ON performance_schema.* TO reader; GRANT PROCESS ON *.* TO reader; CREATE TABLE other (n int); GRANT SELECT ON app.other TO stranger'
        : 'CREATE USER reader IN ROLE pg_read_all_data, pg_read_all_stats; CREATE USER stranger',
    );
  });
  afterAll(() => admin.close());
  const url = (user?: string) =>
    user === undefined ? lab.target : lab.target.replace(/\w+@/, `${user}@`);
  return {
    system,
    lab,
    url,
    query: (statement: string, ...values: string[]) => admin.query(statement, ...values),
    /** Closed after the test. */
    async session(user?: string) {
      const session = await connect(url(user));
      onTestFinished(() => endSession(session, system, admin.query));
      return session;
    },
    /** Closed after the test. */
    async backend({
      user,
      entry,
      timeoutMs,
    }: { user?: string; entry?: string; timeoutMs?: number } = {}) {
      const backend = await openSql(url(user), entry, timeoutMs);
      onTestFinished(() => backend.close());
      return backend;
    },
    /** The statement that takes a session lock. */
    lock: (key: number) =>
      system === 'mysql' ? `SELECT GET_LOCK('${key}', 600)` : `SELECT pg_advisory_lock(${key})`,
  };
}

export type TestDatabase = ReturnType<typeof useDatabase>;

/** A database of its own on the shared server, for the enclosing `describe`. */
export function useOwnDatabase(server: TestDatabase, name: string) {
  const url = (user?: string) => server.url(user).replace(/\w+$/, name);
  let admin: Session;
  beforeAll(async () => {
    await server.query(`CREATE DATABASE ${name}`);
    admin = await connect(url());
  });
  afterAll(() => admin.close());
  return {
    url,
    query: (statement: string) => admin.query(statement),
    async session(application = 'app') {
      const session = await connect(url(), application);
      onTestFinished(() => endSession(session, server.system, server.query));
      return session;
    },
    /** Without `entry`, only the built-in conventions apply. */
    async backend(entry?: string, user?: string) {
      const options = { connectTimeoutMs: 3000, requestTimeoutMs: 20_000, clientName: 'test' };
      const backend = await (entry === undefined
        ? openBackend(parseTarget(url(user)), options)
        : openSql(url(user), entry));
      onTestFinished(() => backend.close());
      return backend;
    },
  };
}
