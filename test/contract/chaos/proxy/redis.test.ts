import { Redis } from 'ioredis';
import { expect, it, onTestFinished } from 'vitest';
import { openProxy } from '../../../../src/systems/redis/app/wire.ts';
import { useLab } from '../../../helpers/servers.ts';
import { injectedError, proxyTo } from './fake-valve.ts';

const lab = useLab({ system: 'redis' });

async function connect(protocol: 2 | 3 = 2) {
  const { valve, url } = await proxyTo(lab.target, openProxy);
  const redis = new Redis(url, { protocol, retryStrategy: () => null });
  onTestFinished(() => {
    redis.disconnect();
  });
  await redis.flushall();
  valve.exchanges.length = 0;
  return { valve, redis };
}

it('fails one command of a pipeline', async () => {
  const { valve, redis } = await connect();
  valve.failNext('SET b');
  expect(await redis.pipeline().set('a', 1).set('b', 2).mget('a', 'b').exec()).toMatchObject([
    [null, 'OK'],
    [{ message: 'ERR fencepost injected this error' }],
    [null, ['1', null]],
  ]);
  expect(valve.injected).toEqual(['SET b']);
});

it('discards the queue and the watched keys of a failed EXEC', async () => {
  const { valve, redis } = await connect();
  valve.failNext('EXEC');
  await redis.watch('n');
  await expect(redis.multi().incr('n').exec()).rejects.toThrow(injectedError);
  expect(await redis.incr('n')).toBe(1);
  expect(await redis.multi().incr('n').exec()).toEqual([[null, 2]]);
});

it('reads from the reply to SET with GET whether the key was set', async () => {
  const { valve, redis } = await connect();
  for (const args of [
    'a nx GET',
    'b v XX GET',
    'b v NX GET',
    'b v NX GET',
    'b v XX GET',
    'a nx GET',
  ])
    await redis.call('SET', ...args.split(' '));
  expect(valve.exchanges.map(({ reply }) => reply?.status === 'accepted')).toEqual([
    true,
    false,
    true,
    false,
    true,
    true,
  ]);
});

it.each([2, 3] as const)('delivers a RESP%i reply that looks like a message', async (protocol) => {
  const { valve, redis } = await connect(protocol);
  await redis.rpush('list', 'message', 'news', 'hi');
  await redis.subscribe('news', 'sport');
  await redis.psubscribe('n*');
  await redis.ping();
  await redis.punsubscribe('n*');
  await redis.unsubscribe();
  expect(await redis.lrange('list', 0, -1)).toEqual(['message', 'news', 'hi']);
  expect(valve.exchanges.at(-1)).toMatchObject({
    request: { text: 'LRANGE list' },
    reply: { text: 'ok' },
  });
});

it('marks reads of the configuration as setup', async () => {
  const { valve, redis } = await connect();
  await redis.config('GET', 'maxmemory');
  await redis.config('SET', 'maxmemory', '0');
  await redis.get('get');
  expect(valve.exchanges.map(({ request }) => request.setup)).toEqual([true, false, false]);
});
