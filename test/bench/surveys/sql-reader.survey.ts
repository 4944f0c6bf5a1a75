/** For the statements of the public applications, the SQL readers never name fewer tables than the server opens. */
import { existsSync } from 'node:fs';
import mysql from 'mysql2/promise';
import pg from 'pg';
import { expect, it, vi } from 'vitest';
import { endpointOf } from '../../../src/chaos/services/services.ts';
import { displayEndpoint } from '../../../src/base/domain/target.ts';
import type { RequestValve } from '../../../src/chaos/proxy/wire.ts';
import { parseStatements as parseMysql } from '../../../src/systems/sql/mysql/app/parse.ts';
import { openProxy as openMysqlProxy } from '../../../src/systems/sql/mysql/app/proxy.ts';
import { parseStatements as parsePostgres } from '../../../src/systems/sql/postgres/app/parse.ts';
import { openProxy as openPostgresProxy } from '../../../src/systems/sql/postgres/app/proxy.ts';
import { normalizeStatement } from '../../../src/systems/sql/statements/statement.ts';
import {
  applications,
  installApplication,
  sourceOf,
  type Application,
} from '../../programs/applications/catalog.ts';
import { withRaces } from '../../programs/applications/plain-races.ts';
import { withLab } from '../lab.ts';

// Vitest sets these, and applications read them.
for (const name of ['BASE_URL', 'MODE', 'DEV', 'PROD', 'TEST', 'NODE_ENV'])
  vi.stubEnv(name, undefined);

/** By statement. It lacks those that the server refuses, as for a table that a later migration has dropped. */
type Opened = Map<string, readonly string[]>;

/** Both servers keep a lock on each table that they open, until the transaction ends. */
async function openedBy(
  send: (sql: string) => Promise<readonly { name: string }[]>,
  statements: readonly string[],
  { analysis, locks }: { analysis: (index: number) => string; locks: string },
): Promise<Opened> {
  const opened: Opened = new Map();
  for (const [index, sql] of statements.entries()) {
    await send('BEGIN');
    const isAccepted = await send(`${analysis(index)} ${sql}`).then(
      () => true,
      () => false,
    );
    if (isAccepted)
      opened.set(
        sql,
        (await send(locks)).map(({ name }) => name.toLowerCase()),
      );
    await send('ROLLBACK');
  }
  return opened;
}

async function openedByPostgres(url: string, statements: readonly string[]): Promise<Opened> {
  const client = new pg.Client(url);
  await client.connect();
  return openedBy(async (sql) => (await client.query<{ name: string }>(sql)).rows, statements, {
    analysis: (index) => `PREPARE s${index} AS`,
    locks: `SELECT relname AS name FROM pg_locks JOIN pg_class c ON c.oid = relation
      WHERE pid = pg_backend_pid() AND c.oid >= 16384 AND relkind IN ('r', 'p', 'v', 'm', 'f')`,
  }).finally(() => client.end());
}

async function openedByMysql(url: string, statements: readonly string[]): Promise<Opened> {
  const connection = await mysql.createConnection(url);
  const send = async (sql: string) => (await connection.query(sql))[0] as { name: string }[];
  // A foreign key opens further tables, which fencepost takes from the catalog.
  const drops =
    await send(`SELECT CONCAT('ALTER TABLE \`', TABLE_NAME, '\` DROP FOREIGN KEY \`', CONSTRAINT_NAME, '\`') AS name
    FROM information_schema.REFERENTIAL_CONSTRAINTS WHERE CONSTRAINT_SCHEMA = DATABASE()`);
  for (const { name } of drops) await send(name);
  return openedBy(send, statements, {
    analysis: () => 'EXPLAIN',
    locks: `SELECT OBJECT_NAME AS name FROM performance_schema.metadata_locks JOIN performance_schema.threads ON THREAD_ID = OWNER_THREAD_ID
      WHERE PROCESSLIST_ID = CONNECTION_ID() AND OBJECT_TYPE = 'TABLE' AND OBJECT_SCHEMA = DATABASE()`,
  }).finally(() => connection.end());
}

const dialects = {
  PostgreSQL: {
    system: 'postgres',
    openProxy: openPostgresProxy,
    opened: openedByPostgres,
    parse: (sql: string) => parsePostgres(sql, () => false),
  },
  MariaDB: {
    system: 'mysql',
    openProxy: openMysqlProxy,
    opened: openedByMysql,
    parse: (sql: string) => parseMysql(sql, 'mysql', () => false),
  },
} as const;

/** One of each form, from its migrations, its seed data and its operations. */
async function statementsOf(application: Application, target: string): Promise<readonly string[]> {
  const { system, openProxy } = dialects[application.database];
  const sent = new Map<string, string>();
  const valve: RequestValve = {
    admit({ statements = [] }) {
      for (const sql of statements) sent.set(normalizeStatement(sql, system), sql);
      return Promise.resolve(() => Promise.resolve(undefined));
    },
    undecodable: (reason) => expect.unreachable(reason),
  };
  const installation = await installApplication(application.name);
  const proxy = await openProxy({ endpoint: endpointOf(new URL(target), 0) }, valve);
  const url = Object.assign(new URL(target), { host: displayEndpoint(proxy.endpoint) }).href;
  await withRaces(application, installation, { target, url }, async (begin) => {
    const { a, b } = await begin();
    return [await a(), await b()];
  }).finally(() => proxy.close());
  return [...sent.values()];
}

it.each(applications.filter(({ name }) => existsSync(sourceOf(name, 'reproduce.mjs'))))(
  'names every table that the statements of $name open',
  async (application) => {
    const { system, parse, opened } = dialects[application.database];
    const found = await withLab(system, async ({ target }) => {
      const statements = await statementsOf(application, target);
      return opened(
        target,
        statements.filter((sql) => parse(sql).length === 1),
      );
    });
    const checked = [...found].filter(([, tables]) => tables.length > 0);
    const sure = checked.filter(
      ([sql]) => !parse(sql).some(({ kind, isUnsure }) => kind === 'program' || isUnsure),
    );
    const incomplete = sure.filter(([sql, tables]) => {
      const named = parse(sql).flatMap((one) => one.tables.map(({ object }) => object));
      return !tables.every((table) => named.includes(table));
    });
    process.stdout.write(
      `${application.name}: ${checked.length} statements, ${checked.length - sure.length} unknown\n`,
    );
    expect(incomplete).toEqual([]);
    expect(sure.length).toBeGreaterThan(Math.max(20, 0.95 * checked.length));
  },
);
