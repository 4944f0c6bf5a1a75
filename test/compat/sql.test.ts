/** The SQL conventions of 0.3.0, and its JSON fields for tables and blocking sessions. */
import { readFileSync } from 'node:fs';
import pg from 'pg';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { expectJson } from './baseline.ts';
import { Workspace, type Result } from './workspace.ts';

const workspace = new Workspace();
let target: string;
let client: pg.Client;

const json = (command: string): Promise<Result> =>
  workspace.run(`${command} --target ${target} --conventions sql-conventions.yaml -o json`);

async function connect(): Promise<pg.Client> {
  const connection = new pg.Client(target);
  await connection.connect();
  return connection;
}

beforeAll(async () => {
  ({ target } = await workspace.labUp('postgres'));
  client = await connect();
  await client.query(readFileSync(`${workspace.folder}/sql-tables.sql`, 'utf8'));
});
afterAll(async () => {
  await client.end();
  await workspace.close();
});

test('custom tables have the same locks', async () => {
  const values = /\.(?:name|convention|state|owner|token|code|expiresAt|locks)$/;
  expectJson('sql-ls', await json('ls'), 0, values);
});

test('the release of a job has the same guards', async () => {
  const plan = await json('release 1 --observe 100ms');
  expectJson('sql-release', plan, 5, /\.(?:guards\[\]\.name|executed|convention)$/);
});

test('a blocking session has its chain', async () => {
  const [holder, waiter] = [await connect(), await connect()];
  await holder.query('BEGIN; LOCK TABLE workers IN SHARE MODE');
  const waiting = waiter.query('DELETE FROM workers WHERE false');
  onTestFinished(async () => {
    await Promise.all([holder.end(), waiting]);
    await waiter.end();
  });
  const blocker = await vi.waitFor(async () => {
    const { rows } = await client.query<{ id: number }>(
      'SELECT unnest(pg_blocking_pids(pid)) AS id FROM pg_stat_activity',
    );
    return rows[0]?.id ?? expect.unreachable();
  }, 30_000);
  expectJson('sql-blocker', await json(`show blocker:${blocker} --observe 100ms`), 0);
});
