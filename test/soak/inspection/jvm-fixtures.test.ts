/**
 * Checks that each version of the Java libraries writes the records of its fixtures.
 * `npm run fixtures` captures the fixtures again, from the newest versions.
 * Each `expect` comes from the library's own answers and the requested lease, not from fencepost.
 */
import type { Redis } from 'ioredis';
import { beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import {
  captureRedis,
  relativeTimes,
  shapeOf,
  storedFixture,
  storeFixture,
  type Captured,
} from '../../contract/locks/conventions/capture.ts';
import type { Expectation } from '../../contract/locks/conventions/fixture.ts';
import {
  redissonCommand,
  redissonVersions,
  shedLockZooKeeperCommand,
  springCommand,
  springVersions,
  startJvm,
  startJvmForTest,
  type Jvm,
} from '../../contract/locks/real-clients/jvm.ts';
import { rawRedis } from '../../contract/systems/redis/redis-seeder.ts';
import { RawZooKeeper } from '../../contract/systems/zookeeper/zookeeper-seeder.ts';
import { mavenTimeoutMs } from '../../helpers/maven.ts';
import { rowsOf } from '../../helpers/postgres.ts';
import { useLab } from '../../helpers/servers.ts';
import { until } from '../../helpers/until.ts';

const watchdogMs = 30_000;
const leaseMs = 600_000;
const host = 'node-1';
const newest: readonly string[] = [
  redissonVersions[0],
  springVersions[0].integration,
  springVersions[0].shedlock,
];

function check(fixture: Captured, mayWrite = newest.includes(fixture.version)): void {
  if (process.env.WRITE_FIXTURES === '1' && mayWrite) storeFixture(fixture);
  const stored = storedFixture(fixture);
  expect(shapeOf(fixture)).toEqual(stored && shapeOf(stored));
}

function expectation(
  fields: Pick<Expectation, 'name' | 'owner'> & Partial<Expectation>,
): Expectation {
  const { name, owner, ...rest } = fields;
  return {
    name,
    owner,
    ttl_ms: null,
    waiters: [],
    fence: null,
    holds: null,
    mode: 'exclusive',
    ...rest,
  };
}

/** Keeps the name of the capturing machine out of the fixtures. */
function anonymous(text: string, realHost: string): string {
  return text.replace(`@${realHost}`, `@${host}`);
}

const redis = useLab({ system: 'redis' });
let raw: Redis;
beforeAll(() => {
  raw = rawRedis(redis.target);
  return () => raw.quit();
});
beforeEach(async () => {
  await raw.flushall();
});

/** Acquires each kind in turn on one thread. */
async function take(jvm: Jvm, name: string, ...kinds: readonly string[]): Promise<Expectation> {
  const thread = jvm.thread();
  let owner = '';
  for (const kind of kinds) owner = await thread.acquire(kind, name);
  const holds = kinds.filter((kind) => kind === kinds[0]).length;
  return expectation({ name, owner, holds, ttl_ms: watchdogMs });
}

async function enqueue(jvm: Jvm, name: string, position: number): Promise<string> {
  const thread = jvm.thread();
  await thread.acquire('lock', 'scratch');
  const owner = await thread.release();
  void thread.acquire('fair', name);
  await until(
    'it waits',
    async () => (await raw.llen(`redisson_lock_queue:{${name}}`)) === position,
  );
  return owner;
}

type Variant = readonly [
  variant: string,
  recognised: object,
  act: (jvm: Jvm) => Promise<Expectation>,
];

const lock = { convention: 'redisson' };
const readWrite = { convention: 'redisson-read-write' };
const redissonVariants: readonly Variant[] = [
  ['RLock', lock, (jvm) => take(jvm, 'order:42', 'lock')],
  ['RLock reentrant x3', lock, (jvm) => take(jvm, 'order:43', 'lock', 'lock', 'lock')],
  ['spin lock', lock, (jvm) => take(jvm, 'order:47', 'spin')],
  ['RFencedLock', lock, async (jvm) => ({ ...(await take(jvm, 'order:45', 'fenced')), fence: 1 })],
  [
    'hash-tagged name, RFencedLock',
    lock,
    async (jvm) => ({ ...(await take(jvm, '{tenant1}:job', 'fenced')), fence: 1 }),
  ],
  [
    'RFencedLock free, token kept',
    lock,
    async (jvm) => {
      const thread = jvm.thread();
      await thread.acquire('fenced', 'order:46');
      await thread.release();
      return expectation({ name: 'order:46', owner: null, fence: 1, holds: 0 });
    },
  ],
  ['RReadWriteLock write', readWrite, (jvm) => take(jvm, 'doc:1', 'write')],
  [
    'RReadWriteLock write holder also reading',
    readWrite,
    (jvm) => take(jvm, 'doc:3', 'write', 'read'),
  ],
  [
    'RReadWriteLock read, two readers',
    readWrite,
    async (jvm) => {
      const [first, second] = [await take(jvm, 'doc:2', 'read'), await take(jvm, 'doc:2', 'read')];
      return { ...first, owner: [String(first.owner), String(second.owner)], mode: 'shared' };
    },
  ],
  [
    'FasterMultiLock',
    { convention: 'redisson-faster-multilock' },
    async (jvm) => ({
      ...(await take(jvm, 'group:1,item', 'faster-multi', 'faster-multi')),
      name: 'group:1',
    }),
  ],
  [
    'RSemaphore',
    { convention: 'redisson-semaphore', told: true },
    async (jvm) => {
      await jvm.acquire('semaphore', 'pool:1');
      return expectation({ name: 'pool:1', owner: null, mode: 'semaphore' });
    },
  ],
  [
    'RPermitExpirableSemaphore',
    { convention: 'redisson-permits', also_listed: ['pool:2'] },
    async (jvm) =>
      expectation({
        name: 'pool:2',
        owner: [await jvm.acquire('permit', 'pool:2', leaseMs)],
        mode: 'semaphore',
      }),
  ],
  [
    'RPermitExpirableSemaphore with a lock name',
    { convention: 'redisson-permits' },
    async (jvm) =>
      expectation({
        name: 'pool:lock',
        owner: [await jvm.acquire('permit', 'pool:lock', leaseMs)],
        mode: 'semaphore',
      }),
  ],
  [
    'RCountDownLatch',
    { convention: 'redisson-latch', told: true },
    async (jvm) => {
      await jvm.acquire('latch', 'start:1');
      return expectation({ name: 'start:1', owner: null, mode: 'latch' });
    },
  ],
  // This comes last, because its waiters would write their records again.
  [
    'RFairLock',
    lock,
    async (jvm) => ({
      ...(await take(jvm, 'order:44', 'fair')),
      waiters: [await enqueue(jvm, 'order:44', 1), await enqueue(jvm, 'order:44', 2)],
    }),
  ],
];

describe.each(redissonVersions)('Redisson %s', (version) => {
  let jvm: Jvm;
  beforeAll(async () => {
    jvm = await startJvm(await redissonCommand(version, redis.lab, watchdogMs));
    return () => jvm.kill();
  }, mavenTimeoutMs);

  test.each(redissonVariants)('%s', async (variant, recognised, act) => {
    const expected = await act(jvm);
    // The library deletes this key shortly after an unlock returns.
    await until(
      'unlocks are complete',
      async () => (await raw.keys('redisson_unlock_latch*')).length === 0,
    );
    const setup = await captureRedis(raw);
    check({
      library: 'redisson',
      version,
      variant,
      backend: 'redis',
      setup,
      expect: expected,
      recognised,
    });
  });
});

describe.each(springVersions)('Spring Integration $integration, ShedLock $shedlock', (versions) => {
  const shedlock = { library: 'shedlock', version: versions.shedlock };
  const spring = { library: 'spring-integration', version: versions.integration };
  const postgres = useLab({ system: 'postgres' });

  test('Redis', async () => {
    const jvm = await startJvmForTest(await springCommand(versions, redis.target));
    const owner = await jvm.acquire('spin', 'myregistry:inbox', leaseMs);
    check({
      ...spring,
      variant: 'RedisLockRegistry',
      backend: 'redis',
      setup: await captureRedis(raw),
      expect: expectation({ name: 'myregistry:inbox', owner, ttl_ms: leaseMs }),
      recognised: {
        convention: 'uuid-string',
        candidates: ['spring-integration', 'redlock-rb', 'aioredlock', 'plain'],
      },
    });

    await raw.flushall();
    const realHost = await jvm.acquire('shedlock', 'nightly', leaseMs);
    check({
      ...shedlock,
      variant: 'redis',
      backend: 'redis',
      setup: (await captureRedis(raw)).map((words) =>
        words.map((word) => anonymous(word, realHost)),
      ),
      expect: expectation({ name: 'job-lock:default:nightly', owner: host, ttl_ms: leaseMs }),
      recognised: { convention: 'shedlock-redis' },
    });
  });

  test('PostgreSQL', async () => {
    const jvm = await startJvmForTest(await springCommand(versions, postgres.target));
    const [shedLockTable = '', registryTable = ''] = (
      await jvm.acquire('tables', 'postgresql')
    ).split(';');
    const insert = async (table: string, where: string, realHost?: string): Promise<string> => {
      const values = `SELECT value FROM ${table} AS t, json_each_text(row_to_json(t)) WHERE ${where}`;
      const words = (await rowsOf(postgres.target, values)).map((value) =>
        value === realHost ? host : relativeTimes(String(value).replace(/(?<=\d)T(?=\d\d:)/, ' ')),
      );
      return `INSERT INTO ${table} VALUES('${words.join("','")}')`;
    };

    const realHost = await jvm.acquire('shedlock', 'nightly', leaseMs);
    check({
      ...shedlock,
      variant: 'jdbc held',
      backend: 'sql',
      setup: [shedLockTable, await insert('shedlock', "name = 'nightly'", realHost)],
      expect: expectation({ name: 'nightly', owner: host }),
    });

    const thread = jvm.thread();
    await thread.acquire('shedlock', 'hourly', leaseMs);
    await thread.release();
    // A row is free in every time zone only after half a day.
    const aDayEarlier =
      "UPDATE shedlock SET lock_until = lock_until - interval '1 day', locked_at = locked_at - interval '1 day'";
    await rowsOf(postgres.target, aDayEarlier);
    check({
      ...shedlock,
      variant: 'jdbc released row remains',
      backend: 'sql',
      setup: [await insert('shedlock', "name = 'hourly'", realHost)],
      expect: expectation({ name: 'hourly', owner: null, holds: 0 }),
    });

    const owner = await jvm.acquire('jdbc', 'orders', leaseMs);
    const [key] = await rowsOf(postgres.target, 'SELECT lock_key FROM int_lock');
    // Version 6 has other columns, and so its own convention and fixture.
    const [library, table] = newest.includes(spring.version)
      ? [spring.library, 'INT_LOCK']
      : ['spring-integration-6', 'old_int_lock'];
    const setup = [registryTable, await insert('INT_LOCK', 'true')].map((one) =>
      one.replaceAll('INT_LOCK', table),
    );
    const prefix = table === 'INT_LOCK' ? '' : `${table}:`;
    const name = `${prefix}DEFAULT/${String(key)}`;
    check(
      {
        ...spring,
        library,
        variant: 'INT_LOCK',
        backend: 'sql',
        setup,
        expect: expectation({ name, owner }),
      },
      true,
    );
  });
});

describe('ShedLock on ZooKeeper', () => {
  const shedlock = { library: 'shedlock', version: '4.42.0' };
  const zookeeper = useLab({ system: 'zookeeper' });

  test('writes a persistent node', async () => {
    const jvm = await startJvmForTest(
      await shedLockZooKeeperCommand(shedlock.version, zookeeper.lab),
    );
    await jvm.acquire('shedlock', 'nightly', leaseMs);
    const client = await RawZooKeeper.open(zookeeper.target);
    onTestFinished(() => client.close());
    const path = '/shedlock/nightly';
    const { data, ephemeral } = await new Promise<{ data: string; ephemeral: boolean }>(
      (resolve, reject) => {
        client.client.getData(path, (error: unknown, bytes, stat) => {
          if (error instanceof Error) reject(error);
          else
            resolve({
              data: relativeTimes(bytes.toString()),
              ephemeral: stat.ephemeralOwner.some(Boolean),
            });
        });
      },
    );
    check(
      {
        ...shedlock,
        variant: 'zookeeper',
        backend: 'zookeeper',
        setup: [{ path, data, ephemeral }],
        expect: expectation({ name: path, owner: null }),
        recognised: { convention: 'shedlock-zookeeper', deletes: 0 },
      },
      true,
    );
  });
});
