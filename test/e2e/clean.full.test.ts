import { describe, expect, test } from 'vitest';
import { parseText } from '../../src/base/domain/text.ts';
import { fencepost, type Ran } from '../helpers/fencepost.ts';
import { deadPort } from '../helpers/tcp.ts';
import { until } from '../helpers/until.ts';
import { rawRedis } from '../contract/systems/redis/redis-seeder.ts';
import { useReleaseStage } from './release-stage.ts';
import { parseTarget, openBackend } from '../../src/systems/registry.ts';

const stage = useReleaseStage();
const forever = new AbortController().signal;
const waiter = (n: number): string => `6e1c2d34-0a1b-4c5d-8e9f-a0b1c2d3e4f${n}:51`;
const queue = 'redisson_lock_queue:{import:eu}';
const times = 'redisson_lock_timeout:{import:eu}';
const wakesSecond = `redisson_lock__channel:{import:eu}:${waiter(2)}`;

/** Seeds a fair queue with no holder, two expired waiters and one live waiter. */
async function fairQueue(): Promise<void> {
  const later = Date.now() + 600_000;
  await stage.raw.rpush(queue, waiter(0), waiter(1), waiter(2));
  await stage.raw.zadd(times, 1000, waiter(0), 2000, waiter(1), later, waiter(2));
  // A timeout entry for a waiter that is no longer queued.
  await stage.raw.zadd(times, 3000, waiter(3));
}

function clean(...args: readonly string[]): Promise<Ran> {
  const env = {
    FENCEPOST_TARGET: stage.lab.target,
    XDG_STATE_HOME: stage.auditFile.replace('/fencepost/releases.jsonl', ''),
  };
  return fencepost(['clean', ...args], env);
}

async function expected(name: string): Promise<string> {
  const { stdout } = await clean(name, '-o', 'json');
  return /"expect": "(c1\.[0-9a-f]{8})"/.exec(stdout)?.[1] ?? `no token in ${stdout}`;
}

async function consent(name: string): Promise<readonly string[]> {
  return [name, '--expect', await expected(name), '--confirm', name, '--execute'];
}

describe('cleaning a fair queue', () => {
  test('show suggests a clean command that only prints a plan', async () => {
    await fairQueue();
    const shown = await fencepost(['show', 'import:eu'], { FENCEPOST_TARGET: stage.lab.target });
    const command = /^ {2}fencepost (clean .*)$/m.exec(
      shown.stdout.trimEnd().split('\n').at(-1) ?? '',
    );
    expect(command?.[1]).toMatch(/^clean import:eu --expect c1\.[0-9a-f]{8}$/);
    const plan = await clean(...(command?.[1] ?? '').split(' ').slice(1));
    expect(plan.stdout).toContain(
      `Would delete ${waiter(0)} in ${queue} and ${times} if it is still at the head`,
    );
    expect(plan.stdout).toContain(`Would delete ${waiter(3)} in ${times} if it is not in ${queue}`);
    expect(plan.stdout).not.toContain(`Would delete ${waiter(2)}`);
    expect(plan.code).toBe(0);
    expect(await stage.raw.llen(queue)).toBe(3);
    expect(await stage.auditLines()).toEqual([]);
  });

  test('removes expired waiters, notifies the next, verifies and logs the result', async () => {
    await fairQueue();
    const asleep = rawRedis(stage.lab.target);
    const heard: string[] = [];
    asleep.on('message', (channel: string, message: string) => heard.push(`${channel} ${message}`));
    await asleep.subscribe(wakesSecond);
    const done = await clean(...(await consent('import:eu')));
    expect(done.stderr).toBe('');
    expect(done.stdout).toMatch(/^cleaned +import:eu +3 entries +log /);
    expect(done.stdout).toMatch(
      /^verified +read again: all entries are removed; .*1 in the queue$/m,
    );
    expect(done.code).toBe(0);
    expect(await stage.raw.lrange(queue, 0, -1)).toEqual([waiter(2)]);
    expect(await stage.raw.zrange(times, '0', '-1')).toEqual([waiter(2)]);
    await until('the head is woken', () => heard.length > 0);
    expect(heard).toEqual([`${wakesSecond} 0`]);
    expect((await stage.auditLines()).map(({ kind, outcome }) => [kind, outcome])).toEqual([
      ['intent', undefined],
      ['outcome', 'cleaned'],
    ]);
    asleep.disconnect();
  });

  test('preserves the holder and fencing token, and notifies no waiters', async () => {
    await fairQueue();
    await stage.raw.hset('import:eu', waiter(9), '1');
    await stage.raw.set('redisson_lock_token:{import:eu}', '41');
    const done = await clean(...(await consent('import:eu')));
    expect(done.stdout).toMatch(/^waiters +0 notified$/m);
    expect(await stage.raw.hgetall('import:eu')).toEqual({ [waiter(9)]: '1' });
    expect(await stage.raw.get('redisson_lock_token:{import:eu}')).toBe('41');
  });

  test('removes nothing without confirmation', async () => {
    await fairQueue();
    const refused = await clean('import:eu', '--execute');
    expect(refused.code).toBe(5);
    expect(refused.stdout).toMatch(/REFUSED by guards same-leftovers, name-confirmed/);
    expect(await stage.raw.llen(queue)).toBe(3);
  });

  test('removes nothing if any entry changed after the plan', async () => {
    await fairQueue();
    const bound = await consent('import:eu');
    await stage.raw.zadd(times, 1500, waiter(1));
    const changed = await clean(...bound);
    expect(changed.code).toBe(6);
    expect(await stage.raw.llen(queue)).toBe(3);
    expect(await stage.raw.zcard(times)).toBe(4);
  });
});

describe('the clean script rechecks the planned entries', () => {
  test.each<[string, () => Promise<unknown>, RegExp]>([
    ['another head', () => stage.raw.lpush(queue, waiter(7)), /no longer at the head/],
    [
      'a head that came back',
      () => stage.raw.zadd(times, Date.now() + 60_000, waiter(1)),
      /new expiry time/,
    ],
    ['a member that is gone', () => stage.raw.zrem(times, waiter(1)), /already removed/],
    ['a lost one that queues again', () => stage.raw.rpush(queue, waiter(3)), /in the queue again/],
  ])('%s: nothing is removed', async (_what, meanwhile, words) => {
    await fairQueue();
    const backend = await openBackend(parseTarget(stage.lab.target), {
      connectTimeoutMs: 5000,
      requestTimeoutMs: 5000,
      clientName: 'test',
    });
    try {
      const seen = await backend.inspect({ name: parseText('import:eu') }, forever);
      if (seen === undefined || !backend.cleaning.can) throw new Error('nothing to clean');
      await meanwhile();
      const before = [
        await stage.raw.lrange(queue, 0, -1),
        await stage.raw.zrange(times, '0', '-1'),
      ];
      const result = await backend.cleaning.clean(seen, { timeoutMs: 5000 }, forever);
      expect(result).toMatchObject({
        outcome: 'changed-hands',
        now: expect.stringMatching(words) as string,
      });
      const after = [
        await stage.raw.lrange(queue, 0, -1),
        await stage.raw.zrange(times, '0', '-1'),
      ];
      expect(after).toEqual(before);
    } finally {
      await backend.close();
    }
  });
});

test('returns expired permits to the semaphore count', async () => {
  const later = Date.now() + 600_000;
  await stage.raw.set('pool', '0');
  await stage.raw.zadd('{pool}:timeout', 1000, Buffer.alloc(16, 0xc3), later, Buffer.alloc(16, 2));
  const done = await clean(...(await consent('pool')));
  expect(done.stdout).toMatch(/^cleaned +pool +1 entry/);
  expect(await stage.raw.get('pool')).toBe('1');
  expect(await stage.raw.zcard('{pool}:timeout')).toBe(1);
});

test('notifies blocked waiters of a free lock and removes nothing', async () => {
  const asleep = rawRedis(stage.lab.target);
  let heard = '';
  asleep.on('message', (_channel: string, message: string) => (heard = message));
  await asleep.subscribe('redisson_lock__channel:{order:9}');
  const done = await clean(...(await consent('order:9')));
  expect(done.stdout).toMatch(/^cleaned +order:9 +nothing removed/);
  await until('it is woken', () => heard === '0');
  asleep.disconnect();
});

describe('with nothing to clean', () => {
  test('leaves a semaphore with untracked holders unchanged', async () => {
    await stage.raw.set('lock:counter', '0');
    const { stderr, code } = await clean('lock:counter', '--convention', 'redisson-semaphore');
    expect(code).toBe(6);
    expect(stderr).toContain('nothing is left to clean');
    expect(await stage.raw.get('lock:counter')).toBe('0');
  });

  test.each([
    ['etcd', /removes a waiter's key when its lease expires/],
    [
      'zk',
      /ZooKeeper leaves no expired entries, because it removes a waiter's node when its session ends/,
    ],
    ['redlock', /each Redlock server has its own expired entries/],
  ])('%s is refused at once, with the reason', async (scheme, reason) => {
    const target = `${scheme}://127.0.0.1:${deadPort}`;
    const three = scheme === 'redlock' ? `${target},127.0.0.1:1,127.0.0.1:2` : target;
    const { stderr, code } = await clean('x', '--target', three);
    expect(code).toBe(5);
    expect(stderr).toMatch(reason);
  });
});
