/** Records that a word or a table selects on ZooKeeper, etcd and the databases. */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createConnection, createServer, type AddressInfo, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import type { LockSnapshot } from '../../src/locks/model/lock.ts';
import { useDatabase } from '../contract/systems/sql/database.ts';
import { RawZooKeeper } from '../contract/systems/zookeeper/zookeeper-seeder.ts';
import { fencepost, type Ran } from '../helpers/fencepost.ts';
import { useLab } from '../helpers/servers.ts';
import { until } from '../helpers/until.ts';

const zookeeper = useLab({ system: 'zookeeper' });
const etcd = useLab({ system: 'etcd' });
const database = useDatabase('postgres');
const mysql = useDatabase('mysql');
const folder = mkdtempSync(join(tmpdir(), 'fencepost-records-'));
afterAll(() => {
  rmSync(folder, { recursive: true });
});

function run(target: string, ...args: readonly string[]): Promise<Ran> {
  return fencepost(args, { FENCEPOST_TARGET: target, XDG_STATE_HOME: folder });
}

async function releaseRow(name: string, ...flags: readonly string[]): Promise<Ran> {
  const shown = await run(database.url(), 'show', name, '--observe=off', '-o', 'json');
  const { expectGrant: grant } = JSON.parse(shown.stdout) as { expectGrant: string };
  const consent = ['--execute', '--expect', grant, '--confirm', name, '--reason', 'test'];
  const checks = ['--holder-stopped', 'test', '--verify=1s', '-o', 'json'];
  return run(database.url(), 'release', name, ...consent, ...checks, ...flags);
}

/** A session that can lose its connection without ending. */
async function severableSession(target: string) {
  const { hostname, port } = new URL(target);
  const sockets: Socket[] = [];
  const relay = createServer((client) => {
    const server = createConnection(Number(port), hostname);
    for (const socket of [client, server]) sockets.push(socket.on('error', () => undefined));
    client.pipe(server).pipe(client);
  }).listen(0, '127.0.0.1');
  await once(relay, 'listening');
  const session = await RawZooKeeper.open(
    `zk://127.0.0.1:${(relay.address() as AddressInfo).port}`,
  );
  onTestFinished(() => {
    session.client.close();
  });
  const sever = (): void => {
    relay.close();
    for (const socket of sockets) socket.destroy();
  };
  return { session, sever };
}

test('a word ranks ephemeral nodes, the disconnected one first, and calls none stuck', async () => {
  const { target } = zookeeper;
  const [live, killed] = [await RawZooKeeper.open(target), await severableSession(target)];
  onTestFinished(() => live.close());
  const paths = ['a', 'b', 'c'].map((replica) => `/replicas/${replica}/is_active`);
  for (const [at, path] of paths.entries()) {
    await live.makePath(path.replace('/is_active', ''));
    await (at === 1 ? killed.session : live).create(path, `pid: ${at}`, 'ephemeral');
  }
  killed.sever();
  const { stdout, stderr } = await run(target, 'ls', '--stuck', 'is_active', '--no-headers');
  const names = stdout.match(/^\S+/gm) ?? [];
  expect([names[0], names.toSorted()]).toEqual([paths[1], paths]);
  expect(stdout).not.toContain('STUCK');
  expect(stderr).toContain('3 possible locks');
  expect((await run(target, 'ls', '--stuck', 'is_active', '-o', 'name')).stdout).toBe('');
});

test('a persistent node that names a process is a lock, and an empty folder is none', async () => {
  const raw = await RawZooKeeper.open(zookeeper.target);
  onTestFinished(() => raw.close());
  await raw.makePath('/jobs/mail/leader/latch');
  await raw.remove(await raw.create('/jobs/mail/leader/latch/n', '', 'ephemeral'));
  const nodes = { running: '10.0.0.7@-@4711', instance: '10.0.0.7@-@4711', turn: 'blue' };
  for (const [name, data] of Object.entries(nodes))
    await raw.create(`/jobs/mail/${name}`, data, 'persistent');
  const ls = (...args: string[]): Promise<Ran> => run(zookeeper.target, 'ls', ...args);
  expect((await ls('/jobs/*', '-o', 'name')).stdout).toBe('/jobs/mail/running\n');
  expect((await ls('*/turn', '--pattern', '*/turn', '-o', 'name')).stdout).toBe(
    '/jobs/mail/turn\n',
  );
  expect((await ls('TURN')).stderr).toContain('  /jobs/mail/turn');
});

test('show reads the sessions of only the first waiters of a long queue', async () => {
  const raw = await RawZooKeeper.open(zookeeper.target);
  onTestFinished(() => raw.close());
  await raw.makePath('/queues/long');
  const enter = (): Promise<string> =>
    raw.create(`/queues/long/_c_${randomUUID()}-lock-`, 'web-1', 'ephemeral-sequential');
  const [holder] = await Promise.all(Array.from({ length: 250 }, enter));
  const shown = await run(zookeeper.target, 'show', '/queues/long', '--observe=off', '-o', 'json');
  const { holders, waiters } = JSON.parse(shown.stdout) as LockSnapshot;
  expect(holders).toMatchObject({ value: [{ record: holder?.split('/').at(-1) }] });
  const leases = waiters.kind === 'exact' ? waiters.list.map(({ lease }) => lease?.kind) : [];
  expect(leases).toEqual([
    ...Array<string>(200).fill('session'),
    ...Array<string>(49).fill('unknown'),
  ]);
});

test('a word ranks a leased etcd key that has no lock name', async () => {
  const post = (path: string, body: object): Promise<Response> =>
    fetch(`http://${new URL(etcd.target).host}/v3/${path}`, {
      method: 'POST',
      body: JSON.stringify(body),
    });
  await post('lease/grant', { ID: 7, TTL: 600 });
  await post('kv/put', { key: btoa('/replicas/a/is_active'), value: btoa('pod-1'), lease: 7 });
  const { stdout } = await run(etcd.target, 'ls', '--stuck', 'is_active', '--no-headers');
  expect(stdout.match(/^\S+/gm)).toEqual(['/replicas/a/is_active']);
});

test.each([database, mysql])('a word finds any text of a lock row on $system', async (server) => {
  await server.query(
    'CREATE TABLE shedlock (name varchar(64) PRIMARY KEY, lock_until timestamp, locked_at timestamp, locked_by text, purpose text)',
  );
  await server.query(
    "INSERT INTO shedlock VALUES ('a', '2037-01-01', '2020-01-01', 'web-1', 'Send invoices'), ('b', '2037-01-01', '2020-01-01', 'web-1', NULL)",
  );
  const { stdout } = await run(server.url(), 'ls', 'invoices', '--no-headers');
  expect(stdout.match(/^\S+/gm)).toEqual(['a']);
  expect(stdout).not.toContain('invoices');
});

test('each locked row of a migration table is a lock, and its key is searched', async () => {
  const table = 'bun_migration_locks';
  const ls = async (...args: string[]) => (await run(database.url(), 'ls', ...args)).stdout;
  const keys = async () => (await database.query(`SELECT table_name FROM ${table}`)).rows;
  await database.query(`CREATE TABLE ${table} (id bigserial PRIMARY KEY, table_name text UNIQUE)`);
  await database.query(`INSERT INTO ${table} (table_name) VALUES ('core_steps')`);
  expect(await ls('core_steps', '--no-headers')).toMatch(/^bun_migration_locks /);
  await database.query(`INSERT INTO ${table} (table_name) VALUES ('plugin_steps')`);
  expect(await ls(table, '-o', 'name')).toBe(`${table}:core_steps\n${table}:plugin_steps\n`);
  const refused = await run(database.url(), 'release', table);
  expect([refused.code, refused.stderr]).toEqual([2, expect.stringContaining(':plugin_steps')]);
  const released = await releaseRow(`${table}:plugin_steps`, '--override', 'owner-distinct=test');
  expect(JSON.parse(released.stdout)).toMatchObject({ verification: { outcome: 'free' } });
  expect(await keys()).toEqual([['core_steps']]);
  const { undoCommand } = JSON.parse(released.stdout) as { undoCommand: string };
  const undo = undoCommand.replaceAll("'", '').split(' ').slice(1);
  expect((await run(database.url(), ...undo)).code).toBe(0);
  expect(await keys()).toHaveLength(2);
});

test('a release reports a waiter that has finished before the first check', async () => {
  const [holder, waiter] = [await database.session(), await database.session()];
  await holder.query('SELECT pg_advisory_lock(77)');
  const finished = waiter.query('SELECT pg_advisory_xact_lock(77)');
  const waiting = "SELECT 1 FROM pg_locks WHERE locktype = 'advisory' AND NOT granted";
  await until('the waiter waits', async () => (await database.query(waiting)).count > 0);
  const overrides = ['--override', 'session-may-hold-newer-grant=test', '--observe=200ms'];
  const { code, stdout } = await releaseRow('77', '--end-session', ...overrides);
  expect(code, stdout).toBe(0);
  expect(stdout).toMatch(/1 waiter acquired it|taken by at least 1 other owner/);
  await finished;
});
