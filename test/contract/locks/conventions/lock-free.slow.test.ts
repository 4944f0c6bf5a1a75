/** Ordinary data is not listed as a lock, and `format-recognised` objects to its release. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Cluster } from 'ioredis';
import { describe, expect, onTestFinished, test } from 'vitest';
import { defaultLockPatterns } from '../../../../src/base/domain/glob.ts';
import { isOtherRecord } from '../../../../src/locks/model/lock.ts';
import { parseText } from '../../../../src/base/domain/text.ts';
import { formatRecognized } from '../../../../src/on-call/release/guards/lock.ts';
import { fencepost } from '../../../helpers/fencepost.ts';
import { redisDo, redisPort } from '../../../helpers/redis.ts';
import { useLab, usePatientLab } from '../../../helpers/servers.ts';
import { collect, everyLock, forever } from '../backend/subject.ts';
import { enter, grantLease, rawEtcd } from '../../systems/etcd/etcd-seeder.ts';
import { openTarget, rawRedis } from '../../systems/redis/redis-seeder.ts';
import { RawZooKeeper } from '../../systems/zookeeper/zookeeper-seeder.ts';
import * as data from './lock-free-keyspace.ts';

const { ambiguousNames, credentialNames, lockNames, ordinaryNames, plainValues, tokens } = data;

/** Every name with every value, under a numbered tenant prefix. */
function combine(
  names: readonly string[],
  values: readonly string[],
): (readonly [string, string])[] {
  return names.flatMap((name) => values.map((value, at) => [`t${at}:${name}`, value] as const));
}

const persistent = [
  ...combine([...ordinaryNames, ...credentialNames], [...tokens, 'Weekly', '12']),
  ...combine(ambiguousNames, plainValues),
];
/** The stride is coprime to the number of values, so every name and every value occurs. */
const thinned = persistent.filter((_, at) => at % 3 === 0);

async function expectOnlyLocks(
  target: string,
  locks: readonly string[],
  others: readonly string[],
): Promise<void> {
  const backend = await openTarget(target);
  onTestFinished(() => backend.close());
  const listed = await collect(backend.list(everyLock, forever).locks);
  expect(listed.map(({ ref }) => ref.name).sort()).toEqual(locks.toSorted());
  const all = await collect(backend.list({ ...everyLock, all: true }, forever).locks);
  expect(all.filter((row) => !isOtherRecord(row))).toHaveLength(locks.length);
  for (const name of others) {
    const detail = await backend.inspect({ name: parseText(name) }, forever);
    const guard = detail && formatRecognized({ detail, preview: backend.preview(detail, {}) });
    expect(guard?.state, name).toBe('refused');
  }
}

describe.each(['redis', 'redis-cluster', 'redlock'] as const)('%s', (system) => {
  const handle =
    system === 'redis-cluster'
      ? usePatientLab(system)
      : useLab({ system, members: system === 'redis' ? 1 : 3 });

  test('only the locks are listed or releasable', async () => {
    const commands: typeof data.collections = [
      ...persistent.map(([key, value]) => ['SET', key, value] as const),
      ...thinned.map(([key, value]) => ['SET', `week:${key}`, value, 'EX', '604800'] as const),
      ...combine(credentialNames, tokens).map(
        ([key, value]) => ['SET', `brief:${key}`, value, 'EX', '600'] as const,
      ),
      ...data.collections,
      ['EXPIRE', 'cart:7', '600'],
      ['EXPIRE', 'ratelimit:7', '600'],
    ];
    const clients =
      system === 'redis-cluster'
        ? [new Cluster([{ host: '127.0.0.1', port: redisPort(handle) }])]
        : handle.lab.servers.map(({ port }) => rawRedis(`redis://127.0.0.1:${port}`));
    for (const client of clients) {
      await Promise.all(
        commands.map(([command, ...args]) => client.call(command.toLowerCase(), args)),
      );
      await Promise.all(lockNames.map((name) => client.set(name, 'worker-3')));
      client.disconnect();
    }
    const inspected = commands.filter((_, at) => system === 'redis' || at % 37 === 0);
    await expectOnlyLocks(
      handle.target,
      lockNames,
      inspected.map(([, key]) => key),
    );
  });
});

describe('etcd', () => {
  const etcd = useLab({ system: 'etcd' });

  test('only the locks are listed or releasable', async () => {
    const raw = rawEtcd(etcd.target);
    const lease = await grantLease(raw, 600);
    await Promise.all([
      ...thinned.map(([key, value]) => raw.put(key).value(value).exec()),
      ...[...ordinaryNames, ...lockNames].map((key) =>
        raw.put(key).value('worker-3').lease(lease).exec(),
      ),
      ...data.registrations.map((key) => raw.put(key).value('').lease(lease).exec()),
      enter(raw, parseText('/services/search'), '10.0.0.9:80', 600),
    ]);
    raw.close();
    const others = [
      ...thinned.map(([key]) => key),
      ...ordinaryNames,
      ...data.registrations,
      '/services/search',
    ];
    await expectOnlyLocks(etcd.target, lockNames, others);
  });
});

describe('ZooKeeper', () => {
  const zookeeper = useLab({ system: 'zookeeper' });

  test('only the locks are listed or releasable', async () => {
    const raw = await RawZooKeeper.open(zookeeper.target);
    onTestFinished(() => raw.close());
    const paths = (names: readonly string[]) =>
      names.map((name) => `/${name.replaceAll('/', ':')}`);
    await Promise.all([
      ...paths([...ordinaryNames, ...lockNames]).map((path) => raw.create(path, 'w1', 'ephemeral')),
      ...paths(ambiguousNames).map((path) => raw.create(path, 'Weekly')),
    ]);
    await expectOnlyLocks(
      zookeeper.target,
      paths(lockNames),
      paths([...ordinaryNames, ...ambiguousNames]),
    );
  });
});

describe('a listing saved when the default patterns matched substrings', () => {
  const redis = useLab({ system: 'redis' });

  test('does not make --diff report data that still exists as freed', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'fencepost-diff-'));
    onTestFinished(() => rm(folder, { recursive: true }));
    const file = join(folder, 'before.jsonl');
    const ls = (...args: string[]) => fencepost(['ls', '--target', redis.target, ...args]);
    await redisDo(redis, ['SET', 'blocklist:a', 'abuse'], ['SET', 'blocklist:b', 'abuse']);
    await ls('--pattern', '*lock*', '--save', file);
    const saved = await readFile(file, 'utf8');
    expect(saved).toContain('["*lock*"]');
    await writeFile(file, saved.replace('["*lock*"]', JSON.stringify(defaultLockPatterns)));
    await redisDo(redis, ['DEL', 'blocklist:b']);
    expect((await ls('--diff', file, '-o', 'name')).stdout).toBe('blocklist:b\n');
  });
});
