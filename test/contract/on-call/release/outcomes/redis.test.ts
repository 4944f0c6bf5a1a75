/** Outcomes and listings on one Redis server, directly and through Sentinel. */
import type { Redis } from 'ioredis';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { valueOf } from '../../../../../src/base/domain/known.ts';
import { lockRef } from '../../../../../src/on-call/commands/common/lock-ref.ts';
import { waitForExpiry } from '../../../../../src/on-call/release/wait-expiry.ts';
import { fencepost } from '../../../../helpers/fencepost.ts';
import { useLab, usePatientLab } from '../../../../helpers/servers.ts';
import { collect, everyLock, forever } from '../../../locks/backend/subject.ts';
import { rawRedis } from '../../../systems/redis/redis-seeder.ts';
import { clean, client, numbers, open, release, request, token } from './operator.ts';
import { cleanProperty, releaseProperties } from './redis-subjects.ts';

const lab = useLab({ system: 'redis' });
let raw: Redis;
beforeAll(() => {
  raw = rawRedis(lab.target);
});
beforeEach(async () => {
  await raw.flushall();
});
afterAll(() => {
  raw.disconnect();
});

async function account(...rules: readonly string[]): ReturnType<typeof open> {
  await raw.call('ACL', 'SETUSER', 'op', 'reset', 'on', '>pw', '~*', '&*', '+@all', ...rules);
  return open(lab.target.replace('//', '//op:pw@'));
}

const readers = (count: number): Promise<number> =>
  raw.hset('catalog', 'mode', 'read', ...numbers(count).flatMap((n) => [client(n), 1]));

releaseProperties(
  () => lab.target,
  () => [raw],
);
cleanProperty(
  () => lab.target,
  () => raw,
);

describe('through Sentinel', () => {
  const group = usePatientLab('redis-sentinel');
  let primary: Redis;
  beforeAll(() => {
    primary = rawRedis(`redis://127.0.0.1:${group.lab.servers[0]?.port ?? 0}`);
  });
  afterAll(() => {
    primary.disconnect();
  });
  releaseProperties(
    () => group.target,
    () => [primary],
  );
  cleanProperty(
    () => group.target,
    () => primary,
  );
});

describe('options', () => {
  test.each([
    ['cron:billing', 'worker-3', 'plain'],
    ['gate', '2', 'redisson-latch'],
  ])('%s is released with --convention', async (name, value, convention) => {
    await raw.set(name, value);
    expect(await release(await open(lab.target), name, { convention })).toBe('released');
    expect(await raw.exists(name)).toBe(0);
  });

  test('a mismatched convention fails with wrong-type', async () => {
    await raw.set('job:lock', token(1));
    const options = { convention: 'distributed-lock-read-write' };
    expect(await release(await open(lab.target), 'job:lock', options)).toBe('wrong-type');
  });

  test('the plan for a record without the format of --convention shows none of its values', async () => {
    await raw.hset('results', 'task-1', 'private-result', 'task-2', 'another-result');
    const args = ['results', '--convention', 'redisson', '--target', lab.target];
    const { code, stdout } = await fencepost(['release', ...args, '-o', 'json']);
    expect(code).toBe(5);
    expect(JSON.parse(stdout)).toMatchObject({ preview: { deletes: [] } });
    expect(stdout).not.toContain('private-result');
  });

  test.each([
    ['SET jobs:lock 3', [], ['count of holders']],
    ['SET jobs:lock 3 EX 600', [], []],
    ['SET jobs:lock worker-3', [], []],
    ['SADD jobs:lock a b', ['--convention=member', '--holder=a'], ['no waiter is notified']],
  ])('the plan after %s warns only of what it cannot know', async (seed, selection, expected) => {
    const [command = '', ...values] = seed.split(' ');
    await raw.call(command, ...values);
    const args = ['jobs:lock', ...selection, '--observe=1ms', '--target', lab.target];
    const { stdout } = await fencepost(['release', ...args, '-o', 'json']);
    const { preview } = JSON.parse(stdout) as { preview: { warnings: string[] } };
    expect(preview.warnings.join().match(/count of holders|no waiter is notified/g) ?? []).toEqual(
      expected,
    );
  });

  test('show includes --pattern in the suggested release command', async () => {
    await raw.set('cron:billing', 'worker-3');
    const args = ['cron:billing', '--pattern', 'cron:*', '--target', lab.target];
    expect((await fencepost(['show', ...args])).stdout).toMatch(
      /fencepost release .*--pattern 'cron:\*'/,
    );
  });

  test('--wait-expiry does not report a shared lock as free', async () => {
    await readers(2);
    const { code } = await fencepost([
      'release',
      'catalog',
      '--wait-expiry',
      '--target',
      lab.target,
    ]);
    expect(code).toBe(5);
  });

  test('--wait-expiry keeps waiting when the holder re-enters', async () => {
    await raw.multi().hset('order', client(1), 1).pexpire('order', 600_000).exec();
    let polls = 0;
    await waitForExpiry(await open(lab.target), request('order'), forever, () => {
      polls += 1;
      void (polls === 1 ? raw.hset('order', client(1), 2) : raw.del('order'));
    });
    expect(await raw.exists('order')).toBe(0);
  });
});

describe('an existing record is not reported as gone', () => {
  test('when a second reader joins after the plan', async () => {
    await readers(1);
    expect(await release(await open(lab.target), 'catalog', { meanwhile: () => readers(2) })).toBe(
      'changed-hands',
    );
  });

  test('when the account cannot read its content', async () => {
    await readers(1);
    expect(await release(await account('-hgetall', '-hscan'), 'catalog')).toBe('permission-denied');
  });

  test('when it is too large to read', async () => {
    await raw.hset('catalog', 'mode', 'read', client(3), 1, 'blob', 'x'.repeat(100_000));
    const options = { convention: 'redisson-read-write', holder: client(3) };
    expect(await release(await open(lab.target), 'catalog', options)).toBe(
      'plan:format-recognised',
    );
  });
});

describe('large and partly readable locks', () => {
  test.each([
    [64, '+eval'],
    [1200, '+eval'],
    [1200, '-@scripting'],
  ])('%i readers are listed (%s)', async (count, rule) => {
    await readers(count);
    await raw.hset('counters', ...numbers(count + 1).flatMap((n) => [`user:${n}:expire_time`, 1]));
    const locks = await collect((await account(rule)).list(everyLock, forever).locks);
    expect(locks.map(({ holders }) => [holders.kind, valueOf(holders)?.length])).toEqual([
      ['known', count],
    ]);
  });

  test('one owner of thousands of values is released', async () => {
    const fields = numbers(3000).flatMap((n) => [
      `v${n}`,
      client(1),
      `v${n}:${client(1)}:expire_time`,
      4e12,
      `v${n}:${client(1)}:lock_count`,
      1,
    ]);
    await raw.hset('group', ...fields);
    expect(await release(await open(lab.target), 'group')).toBe('released');
    expect(await raw.exists('group')).toBe(0);
  });

  test('a queue and a fence counter outside the ACL are unknown', async () => {
    await raw.hset('app:order', client(1), 1);
    await raw.rpush('redisson_lock_queue:{app:order}', client(2));
    const backend = await account('resetkeys', '~app:*');
    expect(await backend.inspect(lockRef('app:order', {}), forever)).toMatchObject({
      waiters: { kind: 'unknown' },
      fence: { kind: 'unknown' },
    });
    expect(await clean(backend, 'app:order')).toBe('guard-refused');
  });
});

describe('a plan is refused if execution would lack a command', () => {
  test.each(['-del', '-incr', '-hget', '-publish', 'resetchannels', 'resetkeys %R~*'])(
    'release with %s',
    async (rules) => {
      await raw.hset('order', client(1), 1);
      await raw.set('redisson_lock_token:{order}', 4);
      expect(await release(await account(...rules.split(' ')), 'order')).toBe(
        'plan:account-may-release',
      );
    },
  );

  test.each(['-zrem', '-lpop'])('clean with %s', async (rule) => {
    await raw.rpush('redisson_lock_queue:{order}', client(1));
    await raw.zadd('redisson_lock_timeout:{order}', 1000, client(1));
    expect(await clean(await account(rule), 'order')).toBe('plan:account-may-release');
  });

  describe('on a server without DEL', () => {
    const limited = useLab({ system: 'redis', options: { 'rename-command': 'DEL hidden' } });
    test('release', async () => {
      const other = rawRedis(limited.target);
      await other.set('job:lock', token(1));
      other.disconnect();
      expect(await release(await open(limited.target), 'job:lock')).toBe(
        'plan:account-may-release',
      );
    });
  });
});

test('clean fails while a dead waiter that has not timed out blocks the queue', async () => {
  await raw.rpush('redisson_lock_queue:{order}', client(1));
  await raw.zadd('redisson_lock_timeout:{order}', Date.now() + 600_000, client(1));
  expect(await clean(await open(lab.target), 'order')).toBe('refused');
});

describe('ls', () => {
  test('rejects a URL in place of the pattern', async () => {
    const url = lab.target.replace('//', '//:s3cretpw@');
    const { code, stderr } = await fencepost(['ls', url], { FENCEPOST_TARGET: lab.target });
    expect(code).toBe(2);
    expect(stderr).toContain('--target');
    expect(stderr).not.toContain('s3cretpw');
  });

  test('names other databases that have keys', async () => {
    await raw.multi().set('job:lock', token(1)).move('job:lock', 2).exec();
    const { code, stderr } = await fencepost(['ls', '--target', lab.target]);
    expect(code).toBe(0);
    expect(stderr).toContain(`--target ${lab.target}/2`);
  });
});
