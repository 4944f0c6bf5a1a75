/** Minimal accounts, services that restrict scripts, and proxies. */
import { describe, expect, test } from 'vitest';
import { lockRef } from '../../../../../src/on-call/commands/common/lock-ref.ts';
import { forever } from '../../../locks/backend/subject.ts';
import { client, open, release, token } from '../../../on-call/release/outcomes/operator.ts';
import { testTransactionsMatchScripts } from './scriptless.contract.ts';
import { lockNames, useRedis } from './server.ts';

const server = useRedis();

async function inspect(url: string, name: string) {
  const backend = await open(url);
  const lock = await backend.inspect(lockRef(name, {}), forever);
  if (lock === undefined) throw new Error(`${name} was not found`);
  return { lock, backend };
}

testTransactionsMatchScripts(server);

test.each([
  'ERR Lua scripts without any input keys are not supported.',
  'ERR script tried accessing undeclared key',
])('lists, checks and releases despite "%s"', async (error) => {
  await server.raw.set('job:lock', token(1));
  const url = await server.proxy(([name = '', , keys]) =>
    /^eval/i.test(name) && keys === '0' ? error : undefined,
  );
  expect(await lockNames(url)).toEqual(['job:lock']);
  const { lock, backend } = await inspect(url, 'job:lock');
  expect(await backend.preflight(lock, {}, forever)).toEqual({ result: 'ok' });
  expect(await release(backend, 'job:lock')).toBe('released');
});

test('a proxy that disconnects on CLIENT can show a lock, and is named when listing fails', async () => {
  await server.raw.hset('order', client(1), 1);
  const url = await server.proxy(([name = '']) =>
    /^(client|info|role|time|scan|pubsub|object|memory|hello|eval_ro)$/i.test(name)
      ? 'disconnect'
      : undefined,
  );
  expect((await inspect(url, 'order')).lock.holders).toMatchObject({
    value: [{ owner: client(1) }],
  });
  await expect(lockNames(url)).rejects.toThrow(/SCAN .* proxy/);
});

test('a missing CLIENT command is not reported as a missing permission', async () => {
  await server.raw.set('job:lock', token(1));
  const url = await server.proxy(([name = '']) =>
    /^client$/i.test(name) ? 'ERR unknown command CLIENT' : undefined,
  );
  const { evidence } = (await inspect(url, 'job:lock')).lock;
  expect(evidence.at(-1)?.finding).toEqual({
    kind: 'unknown',
    reason: expect.stringContaining('the server has no CLIENT LIST command') as unknown,
  });
});

test.each(['+get +hgetall', '+get +strlen +hscan'])(
  'reads with only %s for content',
  async (rules) => {
    await server.raw.mset('job:lock', token(1), 'page', 'x'.repeat(10_000));
    await server.raw.hset('order', client(1), 1);
    await server.raw.zadd('scores', 1, 'a');
    await server.raw.sadd('tags', 'a');
    const url = await server.account(
      `+scan +type +pttl +zcount +zrangebyscore +scard +sscan ${rules}`,
    );
    expect(await lockNames(url)).toEqual(['job:lock', 'order']);
    for (const name of ['job:lock', 'page', 'scores', 'tags']) {
      expect((await inspect(url, name)).lock.facts).toEqual(
        (await inspect(server.lab.target, name)).lock.facts,
      );
    }
  },
);

test.each(['+eval', '-eval', '-eval -multi'])(
  'a plan names all missing permissions and writes nothing (%s)',
  async (rules) => {
    await server.raw.hset('order', client(1), 1);
    await server.raw.set('redisson_lock_token:{order}', 4);
    const { lock, backend } = await inspect(
      await server.account(`+@all -del -publish ${rules}`),
      'order',
    );
    expect(await backend.preflight(lock, {}, forever)).toMatchObject({
      result: 'denied',
      remedy: expect.stringMatching(/\+del.* \+publish/) as unknown,
    });
    expect(await server.raw.get('redisson_lock_token:{order}')).toBe('4');
  },
);

describe('a transaction', () => {
  test.each(['watch', 'multi', 'exec', 'incr'])(
    'changes nothing if %s is refused',
    async (command) => {
      await server.raw.hset('order', client(1), 1);
      await server.raw.set('redisson_lock_token:{order}', 4);
      const { lock, backend } = await inspect(
        await server.account(`+@all -eval -${command}`),
        'order',
      );
      expect((await backend.release(lock, { timeoutMs: 5_000 }, forever)).outcome).toBe('refused');
      expect(await server.raw.exists('order')).toBe(1);
    },
  );

  test.each([
    { event: 'a takeover', owner: token(2), times: 1, outcome: 'changed-hands', left: token(2) },
    { event: 'a renewal', owner: token(1), times: 1, outcome: 'released', left: null },
    {
      event: 'constant renewal',
      owner: token(1),
      times: Infinity,
      outcome: 'refused',
      left: token(1),
    },
  ])('is $outcome after $event just before EXEC', async ({ owner, times, outcome, left }) => {
    await server.raw.set('job:lock', token(1));
    let commits = 0;
    const url = await server.proxy(async ([name = '']) => {
      if (/^exec$/i.test(name) && (commits += 1) <= times) await server.raw.set('job:lock', owner);
      return /^(eval|delex|delifeq)/i.test(name) ? 'ERR unknown command' : undefined;
    });
    const { lock, backend } = await inspect(url, 'job:lock');
    expect((await backend.release(lock, { timeoutMs: 5_000 }, forever)).outcome).toBe(outcome);
    expect(await server.raw.get('job:lock')).toBe(left);
  });
});

test('the queue of a Redisson lock named {tenant7} is not an orphan of tenant7', async () => {
  await server.raw.hset('{tenant7}', client(1), 1);
  await server.raw.rpush('redisson_lock_queue:{tenant7}', client(2));
  expect(await lockNames(server.lab.target)).toEqual(['{tenant7}']);
  await server.raw.del('{tenant7}');
  expect(await lockNames(server.lab.target)).toEqual(['tenant7']);
});
