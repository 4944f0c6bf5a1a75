/** `ls --stuck` on real servers. */
import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { afterAll, describe, expect, onTestFinished, test } from 'vitest';
import { parseText } from '../../src/base/domain/text.ts';
import type { StuckDiagnosis, StuckSummary } from '../../src/on-call/reports/stuck.ts';
import { enter, hex, rawEtcd } from '../contract/systems/etcd/etcd-seeder.ts';
import { conventionsFile, jobsConvention, useDatabase } from '../contract/systems/sql/database.ts';
import { RawZooKeeper } from '../contract/systems/zookeeper/zookeeper-seeder.ts';
import { fencepost } from '../helpers/fencepost.ts';
import { redisDo } from '../helpers/redis.ts';
import { useLab } from '../helpers/servers.ts';
import { until } from '../helpers/until.ts';

interface Listing {
  locks: { name: string; notes: { code: string }[]; diagnosis: StuckDiagnosis }[];
  summary: { read: number; stuck: StuckSummary };
}

const folder = mkdtempSync(join(tmpdir(), 'fencepost-stuck-'));
afterAll(() => {
  rmSync(folder, { recursive: true });
});

async function ls(target: string, ...args: string[]) {
  const { code, stdout, stderr } = await fencepost(['ls', '-o', 'json', ...args], {
    FENCEPOST_TARGET: target,
    XDG_STATE_HOME: folder,
  });
  expect(code, stderr).toBe(0);
  return { ...(JSON.parse(stdout) as Listing), stderr };
}

const causes = ({ locks }: Listing) =>
  locks.map(({ name, diagnosis }) => `${name} ${diagnosis.cause}`);
const briefly = ['--stuck', '--observe', '200ms'];
const ring = [0, 1, 2];
const cycle = (prefix: string) => ring.map((at) => `${prefix}${at} wait-cycle`);

describe('Redis', () => {
  const lab = useLab({ system: 'redis' });
  const waiter = (name: string, owner: string, inMs: number) => [
    ['RPUSH', `redisson_lock_queue:{${name}}`, owner],
    ['ZADD', `redisson_lock_timeout:{${name}}`, String(Date.now() + inMs), owner],
  ];

  test('lists causes worst first, and saves only those locks', async () => {
    await redisDo(
      lab,
      ['SET', 'lock:forever', randomUUID()],
      ['SET', 'lock:year', randomUUID(), 'EX', '30000000'],
      ['SET', 'lock:fine', randomUUID(), 'EX', '900'],
      ...waiter('dead', `${randomUUID()}:1`, -1000),
      ...waiter('skewed', `${randomUUID()}:1`, 1e9),
    );
    const file = join(folder, 'stuck.jsonl');
    const found = await ls(lab.target, ...briefly, '--save', file);
    expect(causes(found)).toEqual([
      'skewed implausible-deadline',
      'dead dead-waiter',
      'lock:forever no-ttl',
      'lock:year implausible-ttl',
    ]);
    expect(found.summary.stuck).toMatchObject({
      checked: 5,
      undecided: [{ code: 'no-renewal-seen', names: ['lock:fine'] }],
    });
    expect(found.stderr).toContain('fencepost show lock:forever');
    expect(found.stderr).toMatch(/fencepost clean dead --expect c1\.\w+ --execute/);
    const saved = await ls(lab.target, '--stuck', '--from', file);
    expect(causes(saved)).toEqual(causes(found));
    expect(saved.summary.stuck.checked).toBe(4);
    expect((await fencepost(['ls', '--diff', file, '--target', lab.target])).code).toBe(2);
    const plain = await ls(lab.target);
    for (const { name, notes } of found.locks)
      expect(plain.locks.find((one) => one.name === name)?.notes).toEqual(notes);
  });

  test('ranks an idle lock above its twins, also after a listing has reset its idle time', async () => {
    const client = new Redis(lab.target);
    onTestFinished(() => {
      client.disconnect();
    });
    await client.flushall();
    for (const name of ['lock:a', 'lock:b', 'lock:z'])
      await client.set(name, randomUUID(), 'EX', 900);
    const dump = await client.dumpBuffer('lock:z');
    await client.call('RESTORE', 'lock:z', 900_000, dump, 'REPLACE', 'IDLETIME', 841);
    await ls(lab.target);
    const { locks, summary } = await ls(lab.target, ...briefly);
    expect(locks).toEqual([]);
    const [first, ...others] = summary.stuck.ranking ?? [];
    expect([first?.name, first?.verdict, others.length]).toEqual(['lock:z', 'undecided', 2]);
    // A script may have set a UUID, so its idle time is an estimate.
    expect(first?.times.held?.likelyMs).toBeGreaterThanOrEqual(840_000);
  });

  test('finds a cycle of fair locks and a renewed lock; show names the suspected client', async () => {
    const id = randomUUID();
    const hold = (name: string, thread: number) => [
      ['HSET', name, `${id}:${thread}`, '1'],
      ['EXPIRE', name, '600'],
    ];
    await redisDo(
      lab,
      ['FLUSHALL'],
      ...ring.flatMap((at) => [
        ...hold(`f${at}`, at),
        ...waiter(`f${at}`, `${id}:${(at + 1) % 3}`, 900_000),
      ]),
      ...hold('busy', 8),
      ...waiter('busy', `${id}:9`, 900_000),
    );
    const client = new Redis(lab.target, { connectionName: 'watchdog' });
    const subscriber = new Redis(lab.target);
    await subscriber.subscribe(`redisson_lock__channel:{busy}:${id}:9`);
    let ttlS = 600;
    const timer = setInterval(() => void client.expire('busy', ++ttlS), 50);
    onTestFinished(async () => {
      clearInterval(timer);
      subscriber.disconnect();
      await client.quit();
    });
    expect(causes(await ls(lab.target, '--stuck', '--observe', '1s'))).toEqual([
      ...cycle('f'),
      'busy still-renewed',
    ]);
    const shown = await fencepost([
      'show',
      'busy',
      '--verbose',
      '--observe',
      '1s',
      '--target',
      lab.target,
    ]);
    expect(shown.stdout).toMatch(/clients .*\n.*named watchdog/);
  });
});

describe('etcd', () => {
  const lab = useLab({ system: 'etcd' });

  test('finds a cycle of three leases whose owner values are equal', async () => {
    const raw = rawEtcd(lab.target);
    onTestFinished(() => {
      raw.close();
    });
    const grants = await Promise.all(
      ring.map((at) => enter(raw, parseText(`/locks/${at}`), 'host', 600)),
    );
    for (const [at, { lease }] of grants.entries())
      await raw.kv.put({
        key: Buffer.from(`/locks/${(at + 1) % 3}/${hex(lease)}`),
        value: Buffer.from('host'),
        lease,
      });
    expect(causes(await ls(lab.target, '--stuck'))).toEqual(cycle('/locks/'));
  });
});

describe('ZooKeeper', () => {
  const lab = useLab({ system: 'zookeeper' });
  async function open() {
    const session = await RawZooKeeper.open(lab.target);
    onTestFinished(() => session.close());
    return session;
  }
  const contend = (session: RawZooKeeper, path: string) =>
    session.create(`${path}/_c_${randomUUID()}-lock-`, '10.0.0.7', 'ephemeral-sequential');

  test('finds a cycle of three sessions', async () => {
    const sessions = await Promise.all(ring.map(open));
    for (const step of [0, 1]) {
      for (const [at, session] of sessions.entries()) {
        await session.makePath(`/locks/${at}`);
        await contend(session, `/locks/${(at + step) % 3}`);
      }
    }
    const found = await ls(lab.target, ...briefly);
    expect(causes(found)).toEqual(cycle('/locks/'));
    expect(found.locks[0]?.diagnosis.command).toBe('fencepost show /locks/0');
  });

  test('finds a queue that does not advance; show limits its text, but not its JSON', async () => {
    const [holder, waiting] = [await open(), await open()];
    await holder.makePath('/slow/q');
    await contend(holder, '/slow/q');
    await contend(waiting, '/slow/q');
    expect(causes(await ls(lab.target, '/slow/q', ...briefly))).toEqual(['/slow/q contended']);
    await Promise.all(Array.from({ length: 204 }, () => contend(waiting, '/slow/q')));
    const show = ['show', '/slow/q', '--verbose', '--observe', 'off', '--target', lab.target];
    expect((await fencepost(show)).stdout).toMatch(
      / 5 more waiters;.* the sessions of the last 5 were not read/s,
    );
    expect(JSON.parse((await fencepost([...show, '-o', 'json'])).stdout)).toHaveProperty(
      'waiters.list.length',
      205,
    );
  });

  test('a name or prefix does not visit its siblings', async () => {
    const session = await open();
    await session.makePath('/wide/held');
    await contend(session, '/wide/held');
    await Promise.all(Array.from({ length: 50 }, (_, at) => session.create(`/wide/n${at}`, '')));
    const locks = [{ name: '/wide/held' }];
    expect(await ls(lab.target, '/wide/held')).toMatchObject({ locks, summary: { read: 2 } });
    expect(await ls(lab.target, '/wide/he*')).toMatchObject({ locks, summary: { read: 3 } });
  });
});

describe('PostgreSQL', () => {
  const database = useDatabase('postgres');

  test('finds a cycle of three sessions and a migration lock', async () => {
    const sessions = await Promise.all(ring.map(() => database.session()));
    for (const [at, session] of sessions.entries())
      await session.query(`SET deadlock_timeout = '1h'; ${database.lock(at)}`);
    // These statements fail when the sessions are closed.
    for (const [at, session] of sessions.entries())
      session.query(database.lock((at + 1) % 3)).catch(() => undefined);
    await database.query(database.lock(7241865325823964));
    await until(
      'all wait',
      async () => (await database.query('SELECT 1 FROM pg_locks WHERE NOT granted')).count === 3,
    );
    const found = await ls(database.url(), ...briefly);
    expect(causes(found)).toEqual([...cycle(''), '7241865325823964 migration-lock']);
    expect(found.locks[0]?.diagnosis.command).toBe('fencepost show 0');
  });
});

describe('MySQL', () => {
  const database = useDatabase('mysql');

  test('finds rows without an expiry, and offers no release for all', async () => {
    await database.query(
      "INSERT INTO job_lease VALUES ('a', 'pod-1', 1, NULL), ('b', 'pod-2', 1, NULL)",
    );
    const conventions = join(folder, 'conventions.yaml');
    writeFileSync(conventions, conventionsFile('mysql', jobsConvention));
    const found = await ls(database.url(), '--stuck', '--conventions', conventions);
    expect(causes(found)).toEqual(['a no-ttl', 'b no-ttl']);
    expect(found.stderr).not.toContain('fencepost release --from');
  });
});
