/**
 * For each convention, checks which records remain after a forced release and which waiters are
 * notified. Test clients wait on a real server in the same way as the library's waiters.
 */
import type { Redis } from 'ioredis';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import type { Backend } from '../../../../src/locks/backend.ts';
import { valueOf } from '../../../../src/base/domain/known.ts';
import type { LockDetail, LockRef } from '../../../../src/locks/model/lock.ts';
import type { ReleaseResult } from '../../../../src/locks/model/release.ts';
import { parseText } from '../../../../src/base/domain/text.ts';
import { useLab } from '../../../helpers/servers.ts';
import { until } from '../../../helpers/until.ts';
import { forever } from '../backend/subject.ts';
import { openTarget, rawRedis } from '../../systems/redis/redis-seeder.ts';

const owner = '6e1c2d34-0a1b-4c5d-8e9f-a0b1c2d3e4f5:51';
const other = '0f9e8d7c-6b5a-4938-8271-605f4e3d2c1b:7';
const farAway = 4_102_444_800_000;

const lab = useLab({ system: 'redis' });
let raw: Redis;
let backend: Backend;
const waiters: Redis[] = [];

beforeAll(async () => {
  raw = rawRedis(lab.target);
  backend = await openTarget(lab.target);
});
beforeEach(async () => {
  await raw.flushall();
});
afterEach(() => {
  for (const one of waiters.splice(0)) one.disconnect();
});
afterAll(async () => {
  await backend.close();
  await raw.quit();
});

function client(): Redis {
  const one = rawRedis(lab.target);
  waiters.push(one);
  return one;
}

/** Subscribes to a channel, pattern or shard channel. Returns a getter for the first message. */
async function listen(
  channel: string,
  how: 'subscribe' | 'psubscribe' | 'ssubscribe' = 'subscribe',
): Promise<() => Promise<string>> {
  const one = client();
  const event = { subscribe: 'message', psubscribe: 'pmessage', ssubscribe: 'smessage' }[how];
  const heard = new Promise<string>((resolve) => {
    one.on(event, (...words: string[]) => {
      resolve(words.at(-1) ?? '');
    });
  });
  await one[how](channel);
  return () => heard;
}

async function look(name: string, more: Omit<LockRef, 'name'> = {}): Promise<LockDetail> {
  const seen = await backend.inspect({ name: parseText(name), ...more }, forever);
  if (seen === undefined) throw new Error(`${name} is not there`);
  return seen;
}

async function release(name: string, more?: Omit<LockRef, 'name'>): Promise<ReleaseResult> {
  return backend.release(await look(name, more), { timeoutMs: 5_000 }, forever);
}

function owners(lock: LockDetail): readonly string[] {
  return (valueOf(lock.holders) ?? []).map((one) => one.owner);
}

describe('Redisson', () => {
  test('a release notifies plain and sharded subscribers', async () => {
    await raw.hset('order:1', owner, '1');
    await raw.pexpire('order:1', 60_000);
    const channel = 'redisson_lock__channel:{order:1}';
    const plain = await listen(channel);
    const sharded = await listen(channel, 'ssubscribe');
    expect(await release('order:1')).toMatchObject({
      outcome: 'released',
      woken: { kind: 'known', value: 2 },
    });
    expect([await plain(), await sharded()]).toEqual(['0', '0']);
  });

  test('releasing a fair lock removes the expired queue head and notifies the next waiter', async () => {
    const now = Date.now();
    await raw.hset('order:2', owner, '1');
    await raw.pexpire('order:2', 60_000);
    await raw.rpush('redisson_lock_queue:{order:2}', 'dead:1', 'live:2', 'late:3');
    await raw.zadd('redisson_lock_timeout:{order:2}', now - 5_000, 'dead:1');
    await raw.zadd('redisson_lock_timeout:{order:2}', now + 60_000, 'live:2');
    await raw.zadd('redisson_lock_timeout:{order:2}', now - 1, 'late:3');
    const heard = await listen('redisson_lock__channel:{order:2}:live:2');
    expect(await release('order:2')).toMatchObject({ outcome: 'released' });
    expect(await heard()).toBe('0');
    expect(await raw.lrange('redisson_lock_queue:{order:2}', 0, -1)).toEqual(['live:2', 'late:3']);
    expect(await raw.zrange('redisson_lock_timeout:{order:2}', '0', '-1')).toEqual([
      'late:3',
      'live:2',
    ]);
    const left = await look('order:2');
    expect(left.state).toBe('orphan-waiters');
    expect(left.notes[0]?.text).toContain('PUBLISH redisson_lock__channel:{order:2}:live:2 0');
  });

  test('a subscriber of a free lock is reported as an orphan, with a wake-up command', async () => {
    await listen('redisson_lock__channel:{order:3}');
    const left = await look('order:3');
    expect(left).toMatchObject({ state: 'orphan-waiters', waiters: { kind: 'count', count: 1 } });
    expect(left.notes[0]?.text).toContain('PUBLISH redisson_lock__channel:{order:3} 0');
  });

  test.each([
    ['redisson_rwlock:{order:4}', 'redisson-read-write', 'PUBLISH redisson_rwlock:{order:4} 1'],
    [
      'redisson_countdownlatch__channel__{order:4}',
      'redisson-latch',
      'PUBLISH redisson_countdownlatch__channel__{order:4} 0',
    ],
    ['redisson_sc:{order:4}', 'redisson-semaphore', 'INCRBY order:4 1 and PUBLISH'],
  ])(
    'a subscriber of %s is reported as an orphan if the key is missing',
    async (channel, convention, wake) => {
      await listen(channel);
      const left = await look('order:4');
      expect(left).toMatchObject({
        state: 'orphan-waiters',
        waiters: { kind: 'count', count: 1 },
        recognition: { convention },
      });
      expect(left.notes[0]?.text).toContain(wake);
      expect(backend.preview(left, {}).possible.can).toBe(false);
    },
  );

  test('releasing a semaphore permit increments and publishes the count', async () => {
    const permit = Buffer.from('00112233445566778899aabbccddeeff', 'hex');
    await raw.set('pool', '2');
    await raw.zadd('{pool}:timeout', farAway, permit);
    await raw.zadd('{pool}:timeout', farAway, 'permit-member-01');
    await raw.zadd('{pool}:timeout', 1, 'long-gone-permit');
    const heard = await listen('redisson_sc:{pool}');
    const lock = await look('pool');
    expect([...owners(lock)].sort()).toEqual([
      '00112233445566778899aabbccddeeff',
      'permit-member-01',
    ]);
    expect(lock.identity).toBeUndefined();
    const holder = parseText('00112233445566778899aabbccddeeff');
    expect(await release('pool', { holder })).toMatchObject({ outcome: 'released' });
    expect(await heard()).toBe('3');
    expect(await raw.get('pool')).toBe('3');
    expect(await raw.zrange('{pool}:timeout', '0', '-1')).toEqual([
      'long-gone-permit',
      'permit-member-01',
    ]);
    expect(await release('pool')).toMatchObject({ outcome: 'released' });
    expect(await raw.get('pool')).toBe('4');
  });

  test('a latch is recognized by its waiters, and a release notifies them', async () => {
    await raw.set('latch', '3');
    expect((await look('latch')).recognition.convention).toBe('none');
    const heard = await listen('redisson_countdownlatch__channel__{latch}');
    expect((await look('latch')).recognition.convention).toBe('redisson-latch');
    expect(await release('latch', { convention: 'redisson-latch' })).toMatchObject({
      outcome: 'released',
    });
    expect(await heard()).toBe('0');
    expect(await raw.exists('latch')).toBe(0);
  });

  test('a semaphore with anonymous permits is never released', async () => {
    await raw.set('pool', '0');
    expect(await release('pool', { convention: 'redisson-semaphore' })).toMatchObject({
      outcome: 'refused',
    });
    expect(await raw.get('pool')).toBe('0');
  });

  test("releasing a faster multilock removes only one owner's fields", async () => {
    const entry = (hash: string, who: string) => ({
      [hash]: who,
      [`${hash}:${who}:expire_time`]: String(farAway),
      [`${hash}:${who}:lock_count`]: '2',
    });
    await raw.hset('group', {
      ...entry('aa', owner),
      ...entry('bb', owner),
      ...entry('cc', other),
    });
    const lock = await look('group');
    expect(lock.recognition).toMatchObject({ convention: 'redisson-faster-multilock' });
    expect(valueOf(lock.holders)).toMatchObject([
      { owner, holds: 2, record: 'aa' },
      { owner, holds: 2, record: 'bb' },
      { owner: other, holds: 2, record: 'cc' },
    ]);
    const heard = await listen('redisson_lock__channel:{group}');
    expect(await release('group', { holder: parseText(owner) })).toMatchObject({
      outcome: 'released',
    });
    expect(await heard()).toBe('0');
    expect(await raw.hgetall('group')).toEqual(entry('cc', other));
  });
});

describe('other libraries', () => {
  test('a release wakes a python-redis-lock waiter blocked in BLPOP', async () => {
    await raw.set('lock:import', 'AAECAwQFBgcICQoLDA0ODxAR', 'EX', 60);
    const popped = client().blpop('lock-signal:import', 20);
    await until('it sleeps', async () => (await raw.info('clients')).includes('blocked_clients:1'));
    expect(await release('lock:import')).toMatchObject({ outcome: 'released' });
    expect(await popped).toEqual(['lock-signal:import', '1']);
    await raw.set('lock:again', 'AAECAwQFBgcICQoLDA0ODxAR', 'EX', 60);
    await release('lock:again');
    expect(await raw.lrange('lock-signal:again', 0, -1)).toEqual(['1']);
    expect(await raw.pttl('lock-signal:again')).toBeLessThanOrEqual(1_000);
  });

  test("a release publishes the key to Spring Integration's pattern subscribers", async () => {
    await raw.set('registry:inbox', '6e1c2d34-0a1b-4c5d-8e9f-a0b1c2d3e4f5', 'PX', 60_000);
    const heard = await listen('registry-channel:*', 'psubscribe');
    const convention = 'spring-integration';
    expect((await look('registry:inbox', { convention })).notes).toMatchObject([
      { code: 'weak-owner' },
    ]);
    expect(await release('registry:inbox', { convention })).toMatchObject({ outcome: 'released' });
    expect(await heard()).toBe('registry:inbox');
  });

  test('the preview warns that waiters of another candidate convention are not notified', async () => {
    await raw.set('lock:import', 'a-name-of-their-own', 'EX', 60);
    const lock = await look('lock:import');
    expect(lock.recognition).toMatchObject({
      convention: 'plain',
      candidates: ['python-redis-lock'],
    });
    expect(backend.preview(lock, {}).warnings.join()).toContain(
      '--convention python-redis-lock so that its waiters are notified',
    );
  });

  test("releasing a rueidislock deletes all of the owner's copies and no others", async () => {
    for (const index of [0, 1]) await raw.set(`rueidislock:${index}:cron`, 'mine', 'PX', 60_000);
    await raw.set('rueidislock:2:cron', 'theirs', 'PX', 60_000);
    expect(await look('cron')).toMatchObject({ state: 'held', lease: { kind: 'ttl' } });
    expect(await release('cron')).toMatchObject({ outcome: 'released' });
    expect(await raw.keys('*')).toEqual(['rueidislock:2:cron']);
    expect(await look('cron')).toMatchObject({
      state: 'partial',
      notes: [{ code: 'no-majority' }],
    });
  });

  test('a Sidekiq digest is removed when its last job is released', async () => {
    const [first, second] = ['a1b2c3d4e5f60718293a4b5c', 'b1b2c3d4e5f60718293a4b5c'] as const;
    await raw.hset('uniquejobs:d1:LOCKED', { [first]: '{}', [second]: '{}' });
    await raw.zadd('uniquejobs:digests', 1, 'uniquejobs:d1');
    await raw.zadd('uniquejobs:digests', 2, 'uniquejobs:d2');
    expect(await look('uniquejobs:d1')).toMatchObject({ mode: 'semaphore', state: 'no-ttl' });
    await release('uniquejobs:d1', { holder: parseText(first) });
    expect(await raw.hkeys('uniquejobs:d1:LOCKED')).toEqual([second]);
    expect(await raw.zcard('uniquejobs:digests')).toBe(2);
    await release('uniquejobs:d1');
    expect(await raw.exists('uniquejobs:d1:LOCKED')).toBe(0);
    expect(await raw.zrange('uniquejobs:digests', '0', '-1')).toEqual(['uniquejobs:d2']);
  });

  test('an older Sidekiq convention is not released', async () => {
    await raw.hset('uniquejobs:d1:LOCKED', 'a1b2c3d4e5f60718293a4b5c', '1796181887.3');
    await raw.rpush('uniquejobs:d1:QUEUED', 'b1b2c3d4e5f60718293a4b5c');
    expect(await release('uniquejobs:d1')).toMatchObject({ outcome: 'refused' });
    expect(await raw.exists('uniquejobs:d1:LOCKED')).toBe(1);
  });
});

describe('DistributedLock', () => {
  const handle = (pid: number): string => `NODE-1_${pid}_0123456789abcdef0123456789abcdef`;

  test('releases one reader, and does not count a waiting writer as a holder', async () => {
    await raw.sadd('doc.readers', handle(1), handle(2));
    await raw.pexpire('doc.readers', 60_000);
    await raw.set('doc.writer', `${handle(3)}_WRITERWAITING`, 'PX', 60_000);
    const lock = await look('doc');
    expect(owners(lock)).toEqual([handle(1), handle(2)]);
    expect(lock).toMatchObject({
      mode: 'shared',
      waiters: { kind: 'exact', list: [{ owner: handle(3), mode: 'write' }] },
    });
    expect(valueOf(lock.holders)?.[0]?.place).toMatchObject({ value: { host: 'NODE-1', pid: 1 } });
    const rows = [];
    for await (const row of backend.list(
      {
        pattern: undefined,
        lockPatterns: [],
        all: false,
        conventions: undefined,
        ratePerSecond: undefined,
      },
      forever,
    ).locks) {
      rows.push(row.ref.name);
    }
    expect(rows).toEqual(['doc']);
    expect(await release('doc', { holder: parseText(handle(1)) })).toMatchObject({
      outcome: 'released',
    });
    expect(await raw.smembers('doc.readers')).toEqual([handle(2)]);
    expect(await raw.exists('doc.writer')).toBe(1);
  });

  test('releases a writer by deleting its string key', async () => {
    await raw.set('doc.writer', handle(3), 'PX', 60_000);
    expect(await look('doc')).toMatchObject({ mode: 'exclusive', state: 'held' });
    expect(await release('doc')).toMatchObject({ outcome: 'released' });
    expect(await raw.exists('doc.writer')).toBe(0);
  });

  test('releases one semaphore ticket, and does not count an expired ticket as a holder', async () => {
    for (const pid of [1, 2]) await raw.zadd('slots', farAway, handle(pid));
    await raw.zadd('slots', 1_000, handle(3));
    await raw.pexpire('slots', 90_000);
    const lock = await look('slots');
    expect([...owners(lock)].sort()).toEqual([handle(1), handle(2)]);
    expect(lock.notes).toMatchObject([{ code: 'expired-members' }]);
    const named = await look('slots', { holder: parseText(handle(2)) });
    await raw.zrem('slots', handle(2));
    expect(await backend.release(named, { timeoutMs: 5_000 }, forever)).toMatchObject({
      outcome: 'already-gone',
    });
    expect(await release('slots')).toMatchObject({ outcome: 'released' });
    expect(await raw.zrange('slots', '0', '-1')).toEqual([handle(3)]);
    // An expired ticket is not a releasable grant.
    expect(await look('slots')).toMatchObject({ state: 'free', identity: undefined });
  });

  test('sampling detects a ticket renewal', async () => {
    await raw.zadd('slots', Date.now() + 60_000, handle(1));
    await raw.pexpire('slots', 180_000);
    const sample = await backend.sample(await look('slots'), 'auto', forever, () => {
      void raw.zadd('slots', Date.now() + 90_000, handle(1));
    });
    expect(sample).toMatchObject({ outcome: 'renewed', neededMs: { kind: 'partial' } });
  });
});
