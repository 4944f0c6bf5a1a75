/** Removes commands and fields of INFO at random. Less evidence must never give a better result. */
import fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { expectedError } from '../../../../../src/base/domain/errors.ts';
import { planRelease } from '../../../../../src/on-call/release/plan.ts';
import type { Backend } from '../../../../../src/locks/backend.ts';
import { selectChecks } from '../../../../helpers/audit-checks.ts';
import { redisDo, redisPort } from '../../../../helpers/redis.ts';
import '../../../../helpers/seed-properties.ts';
import { useLab, type LabHandle } from '../../../../helpers/servers.ts';
import { silentServer, type TestServer } from '../../../../helpers/tcp.ts';
import { auditOf } from '../../../release-gate/audit/stage.ts';
import { client, request, token } from '../../../on-call/release/outcomes/operator.ts';
import { collect, everyLock, forever } from '../../../locks/backend/subject.ts';
import { openTarget, rawRedis } from '../redis-seeder.ts';
import { imitate, type Restrictions } from './imitation.ts';

const commands =
  'INFO,ROLE,HELLO,TIME,DBSIZE,EVAL,EVAL_RO,CLIENT,CLIENT LIST,CONFIG,ACL,ACL DRYRUN,SLOWLOG,OBJECT,MEMORY,PUBSUB,PUBSUB SHARDNUMSUB,MULTI'.split(
    ',',
  );
/** A listing often fails without one of these, so at most one is removed. */
const reads = 'SCAN GETRANGE GET STRLEN HLEN HGETALL HSCAN LLEN LRANGE ZRANGE ZCARD'.split(' ');
const fields =
  'run_id role _mode _version master_ slave uptime used_memory$ _rss maxmemory system_memory evicted aof_ fork pubsub ^db\\d'.split(
    ' ',
  );

const removals = fc.record({
  absent: fc.subarray(commands),
  refused: fc.subarray(commands, { maxLength: 4 }),
  read: fc.subarray(reads, { maxLength: 1 }),
  fields: fc.subarray(fields),
});
type Removal = typeof removals extends fc.Arbitrary<infer Value> ? Value : never;
const nothing: Removal = { absent: [], refused: [], read: [], fields: [] };
/** The examples run together, because an audit mostly waits. */
const examples = 16;

interface World {
  readonly labs: readonly LabHandle[];
  /** Fields of INFO that differ from those of the real server. */
  readonly reported?: Readonly<Record<string, string>>;
}

async function through<T>(
  { labs, reported }: World,
  removal: Removal,
  use: (backend: Backend) => Promise<T>,
): Promise<T | Error> {
  const limits: Restrictions = {
    absent: [...removal.absent, ...removal.read],
    refused: removal.refused,
    info: (field, value) =>
      removal.fields.some((pattern) => new RegExp(pattern).test(field))
        ? undefined
        : (reported?.[field] ?? value),
  };
  const imitation = await imitate(labs.map(redisPort), limits);
  const backend = await openTarget(imitation.url);
  try {
    return await use(backend).catch(expectedError);
  } finally {
    await backend.close();
    await imitation.stop();
  }
}

/** Calls `compare` for each removal that gives a result, and not an error. */
async function forRemovals<T>(
  world: World,
  use: (backend: Backend) => Promise<T>,
  compare: (result: T, label: string) => void,
): Promise<void> {
  const sample = [nothing, ...fc.sample(removals, examples)];
  const results = await Promise.all(sample.map((removal) => through(world, removal, use)));
  expect(results.filter((one) => !(one instanceof Error)).length).toBeGreaterThan(examples / 3);
  expect(results[0]).not.toBeInstanceOf(Error);
  for (const [at, result] of results.entries())
    if (!(result instanceof Error)) compare(result, JSON.stringify(sample[at]));
}

const [main, shard, replica] = [0, 1, 2].map(() => useLab({ system: 'redis' })) as [
  LabHandle,
  LabHandle,
  LabHandle,
];
const cluster = useLab({ system: 'redis-cluster' });
const holder = 'billing-7';
let holderClient: ReturnType<typeof rawRedis>;
let primary: TestServer;

beforeAll(async () => {
  const seeder = await imitate([main, shard].map(redisPort), {});
  const raw = rawRedis(seeder.url);
  await raw.set('lock:forever', token(1));
  await raw.set('lock:weak', '1', 'EX', 7200);
  await raw.hset('order:1', client(1), 1);
  await raw.set('redisson_lock_token:{order:1}', 4, 'EX', 7200);
  for (const name of ['order:2', 'order:3', 'order:4', 'order:5'])
    await raw.rpush(`redisson_lock_queue:{${name}}`, client(2));
  raw.disconnect();
  await seeder.stop();
  holderClient = rawRedis(main.target);
  await holderClient.call('CLIENT', 'SETNAME', holder);
  await holderClient.set('lock:held', `${holder}:${token(2)}`);
  await redisDo(
    main,
    ['CONFIG', 'SET', 'maxmemory', '1gb', 'maxmemory-policy', 'allkeys-lru'],
    ['SELECT', '1'],
    ['SET', 'page', 'data'],
  );
  primary = await silentServer();
  const replicaOf = ['REPLICAOF', '127.0.0.1', String(primary.port)];
  await redisDo(replica, ['SET', 'lock:held', token(3)], replicaOf);
});
afterAll(async () => {
  holderClient.disconnect();
  await primary.stop();
});

async function listing(backend: Backend) {
  const { locks, tally } = backend.list(everyLock, forever);
  const names = (await collect(locks)).map(({ ref }) => ref.name).sort();
  return { names, isWhole: tally.holes.length + tally.hidden === 0 && !tally.outOfReach };
}

describe('a listing does not shrink without a reported hole', () => {
  test('behind one endpoint for two shards', async () => {
    const all = ['forever', 'held', 'weak'].map((name) => `lock:${name}`);
    all.push(...[1, 2, 3, 4, 5].map((n) => `order:${n}`));
    await forRemovals({ labs: [main, shard] }, listing, ({ names, isWhole }, label) => {
      if (isWhole) expect(names, label).toEqual(all);
    });
  });

  test('on one node of a cluster', async () => {
    await forRemovals({ labs: [cluster] }, listing, ({ isWhole }, label) => {
      expect(isWhole, label).toBe(false);
    });
  });
});

async function auditStates(backend: Backend) {
  const checks = selectChecks(undefined, [], 'all');
  const { results } = await auditOf(Promise.resolve(backend), checks, { leaseMs: 10_000 });
  return new Map(results.map(({ id, judgement }) => [id, judgement.state]));
}

test('a failed audit check does not turn into a pass', async () => {
  const world = {
    labs: [main, shard],
    reported: { total_system_memory: '1000', evicted_keys: '3' },
  };
  const before = await through(world, nothing, auditStates);
  if (before instanceof Error) throw before;
  const failed = [...before.keys()].filter((id) => before.get(id) === 'fail');
  expect(failed).toEqual(expect.arrayContaining('R01 R02 R04 R05 R06 R07 R18 R19 R22'.split(' ')));
  await forRemovals(world, auditStates, (states, label) => {
    const settled = failed.filter((id) => !['fail', 'unknown'].includes(states.get(id) ?? ''));
    expect(settled, label).toEqual([]);
  });
});

const noReleases = {
  problem: undefined,
  lastReleaseAgoMs: () => undefined,
  releasesWithin: () => 0,
};

test.each<[string, World]>([
  ['writable-side', { labs: [replica] }],
  ['cluster-healthy', { labs: [main], reported: { master_failover_state: 'waiting-for-sync' } }],
  ['owner-connection', { labs: [main] }],
])('a release that %s refuses is not allowed', async (guard, world) => {
  const plan = (backend: Backend) =>
    planRelease(backend, request('lock:held'), noReleases, forever);
  expect(await through(world, nothing, plan)).toMatchObject({
    refusedBy: expect.arrayContaining([
      expect.objectContaining({ name: guard, state: 'refused' }),
    ]) as unknown,
  });
  await forRemovals(world, plan, ({ refusedBy }, label) => {
    expect(
      refusedBy.map(({ name }) => name),
      label,
    ).toContain(guard);
  });
});
