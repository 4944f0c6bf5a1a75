/** The history from a server's log equals the record of real clients that release, stall and die. */
import { cpSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import type { Lab } from '../../../src/chaos/lab/lab.ts';
import { serverLog } from '../../../src/systems/zookeeper/server-log/transaction-log.ts';
import { startJvmForTest, type Jvm } from '../../contract/locks/real-clients/jvm.ts';
import { drivers } from '../../contract/locks/release-contract/drivers.ts';
import { useCondaForgeServer } from '../../helpers/conda-forge.ts';
import { fencepost } from '../../helpers/fencepost.ts';
import { useMavenZooKeeper } from '../../helpers/maven-zookeeper.ts';
import { folderWith, forDamagedCopies, readLog } from '../../helpers/server-logs.ts';
import { useLab } from '../../helpers/servers.ts';
import { until } from '../../helpers/until.ts';

type Driver = 'python' | 'node' | 'redisson' | 'java';
/** By the driver's word for a lock: its name in fencepost, in which `*` is the name that the driver gets. */
type Kinds = Readonly<Record<string, string>>;

interface OwnHold {
  /** The stored owner on Redis, and the session on ZooKeeper. */
  readonly owner: string;
  /** The grant lies between these epoch times. */
  readonly fromMs: number;
  readonly toMs: number;
  readonly end: 'release' | 'expiry' | 'none';
}

interface Row {
  readonly owner: { value?: string };
  readonly session?: string;
  readonly fence: { token?: string };
  readonly grantedAt: { value?: string };
  readonly ended: { how: string };
}

const leaseMs = 8000;

/** Two holders release, one is killed, one is frozen beyond its lease, and the last keeps the lock. */
async function contend(driver: Driver, kinds: Kinds, lab: Lab): Promise<Map<string, OwnHold[]>> {
  const command = await drivers[driver](lab);
  const steady = await startJvmForTest(command);
  const [killed, frozen] = [await startJvmForTest(command), await startJvmForTest(command)];
  const holds = new Map(Object.keys(kinds).map((kind) => [kind, new Array<OwnHold>()]));
  const takeAll = (client: Jvm, end: OwnHold['end'], fromMs = Date.now()) =>
    Promise.all(
      [...holds].map(async ([kind, record]) => {
        const thread = client.thread();
        const lease = end === 'none' ? 3 * leaseMs : leaseMs;
        const owner = await thread.acquire(kind, `${driver}-${kind}`, lease);
        record.push({ owner, fromMs, toMs: Date.now(), end });
        return thread;
      }),
    );
  const first = await takeAll(steady, 'release');
  const queued = takeAll(frozen, 'release', Date.now() + 1000);
  await sleep(1000);
  await Promise.all(first.map((thread) => thread.release()));
  await Promise.all((await queued).map((thread) => thread.release()));
  await takeAll(killed, 'expiry');
  await killed.kill();
  const stale = await takeAll(frozen, 'expiry');
  frozen.signal('SIGSTOP');
  await takeAll(steady, 'none');
  frozen.signal('SIGCONT');
  // Their late releases must end no hold.
  await Promise.race([Promise.allSettled(stale.map((thread) => thread.release())), sleep(2000)]);
  return holds;
}

async function historyOf(name: string, folder: string): Promise<readonly Row[]> {
  const { stdout, stderr } = await fencepost([
    'history',
    name,
    '--server-log',
    folder,
    '-o',
    'json',
  ]);
  const { complete, records } = JSON.parse(stdout) as { complete: object; records: Row[] };
  expect(complete, stderr).toMatchObject({ kind: 'known' });
  return records;
}

const folderOf = ({ servers }: Lab): string => servers[0]?.dataDir ?? '';

async function expectOwnRecords(
  lab: Lab,
  libraries: Partial<Record<Driver, Kinds>>,
  expectRow: (row: Row, own: OwnHold, index: number, kind: string) => void,
): Promise<void> {
  for (const [driver, kinds] of Object.entries(libraries)) {
    for (const [kind, holds] of await contend(driver as Driver, kinds, lab)) {
      const rows = await historyOf(
        kinds[kind]?.replace('*', `${driver}-${kind}`) ?? '',
        folderOf(lab),
      );
      expect(
        rows.map(({ session, owner }) => session ?? owner.value),
        kind,
      ).toEqual(holds.map(({ owner }) => owner));
      for (const [index, row] of rows.entries()) {
        const own = holds[index];
        if (own !== undefined) expectRow(row, own, index, kind);
      }
    }
  }
}

function expectGrantTime({ grantedAt }: Row, own: OwnHold, roundingMs: number): void {
  expect(Date.parse(grantedAt.value ?? '')).toBeGreaterThanOrEqual(own.fromMs - roundingMs);
  expect(Date.parse(grantedAt.value ?? '')).toBeLessThanOrEqual(own.toMs);
}

const redisLibraries = {
  python: { 'redis-py': '*', 'python-redis-lock': 'lock:*' },
  node: { redlock: '*', mutex: 'mutex:*', semaphore: 'semaphore:*' },
  redisson: { lock: '*', fenced: '*', write: '*' },
};
const redisEnds = {
  release: ['released-or-deleted'],
  expiry: ['expired', 'lease-ended-or-deleted'],
  none: ['unknown'],
};

describe.each([
  ['Redis 7', undefined],
  ['Redis 8', 'redis-server=8.8.0'],
  ['Valkey', 'valkey-server=9.1.0'],
])('%s', (_, spec) => {
  if (spec !== undefined) useCondaForgeServer('redis', spec, spec.replace(/=.*/, ''));
  const server = useLab({ system: 'redis', options: { 'aof-timestamp-enabled': 'yes' } });

  test('redis-py, python-redis-lock, Redlock, redis-semaphore and Redisson', async () => {
    await expectOwnRecords(server.lab, redisLibraries, (row, own, index, kind) => {
      // A member of this semaphore has no expiry time in the log.
      const isUndated = kind === 'semaphore' && own.end === 'release';
      expect(redisEnds[isUndated ? 'expiry' : own.end], kind).toContain(row.ended.how);
      expect(row.fence.token, kind).toBe(kind === 'fenced' ? String(index + 1) : undefined);
      expectGrantTime(row, own, 1100);
    });
  });
});

const inLocks = (...kinds: string[]): Kinds =>
  Object.fromEntries(kinds.map((one) => [one, '/locks/*']));
const zooKeeperLibraries = {
  python: inLocks('kazoo-lock', 'kazoo-write', 'kazoo-semaphore', 'recipe-node'),
  java: inLocks('mutex', 'write', 'semaphore', 'latch', 'write-lock'),
};
const zooKeeperEnds = { release: 'released', expiry: 'expired', none: 'unknown' };

describe.each(['3.8.4', '3.9.3'])('ZooKeeper %s', (version) => {
  useMavenZooKeeper(version);
  const options = { maxSessionTimeout: '60000' };
  const server = useLab({ system: 'zookeeper', members: 1, options });

  test("kazoo, Curator and ZooKeeper's own recipe", async () => {
    await expectOwnRecords(server.lab, zooKeeperLibraries, (row, own, _, kind) => {
      expect(row.ended.how, kind).toBe(zooKeeperEnds[own.end]);
      expect(row.fence.token).toBeDefined();
      expectGrantTime(row, own, 10);
    });
  });

  test('after a purge, a snapshot shows the holder in front of a waiter', async () => {
    const { lab } = server;
    const client = await startJvmForTest(await drivers.python(lab));
    const session = await client.acquire('kazoo-lock', 'purged', 60_000);
    // A restart begins a new log, and takes a snapshot.
    await lab.kill('zookeeper-1');
    await lab.start('zookeeper-1');
    void client.acquire('kazoo-lock', 'purged', 60_000);
    await until(
      'the waiter is queued',
      async () => (await historyOf('/locks/purged', folderOf(lab))).length === 2,
    );
    const copy = folderWith({});
    cpSync(join(folderOf(lab), 'version-2'), copy, { recursive: true });
    rmSync(join(copy, 'log.1'));
    expect(await historyOf('/locks/purged', copy)).toMatchObject([
      { session, grantedAt: { kind: 'partial' } },
      { ended: { how: 'waiting' } },
    ]);
    const snapshot = readdirSync(copy).find((name) => /^snapshot\.[^0]/.test(name)) ?? '';
    forDamagedCopies(
      join(copy, snapshot),
      () => readLog(serverLog, copy, '/locks/purged'),
      ({ records }) => {
        expect(records).not.toEqual([]);
      },
    );
  });
});
