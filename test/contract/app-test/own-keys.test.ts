import { describe, expect, it } from 'vitest';
import { LockDiscovery } from '../../../src/app-test/lock/discovery.ts';
import { LockTracker } from '../../../src/app-test/lock/tracker.ts';
import { Trace } from '../../../src/app-test/traffic/trace.ts';
import { requestOf } from '../../../src/systems/etcd/app/wire.ts';
import { useLab } from '../../helpers/servers.ts';
import { until } from '../../helpers/until.ts';
import { beginTest, clientAt, describeOwnKeys, redisAt } from './own-keys.contract.ts';

describe('Redis', () => {
  const lab = useLab({ system: 'redis' });
  describeOwnKeys(lab);

  async function begin() {
    const test = await beginTest(lab);
    const { target, proxies } = test;
    const connect = () => redisAt(target, proxies);
    const other = redisAt(target, target.endpoints);
    await other.flushall();
    return { ...test, connect, own: connect(), other };
  }

  it('restores every type, binary content and the time to live', async () => {
    const { keys, own, other } = await begin();
    await own.set('string', Buffer.of(0, 255, 10), 'PX', 600_000);
    await own.multi().hset('hash', 'a', 'b').rpush('list', 'b', 'a').sadd('set', 'a').exec();
    await own.multi().zadd('zset', 1, 'a').xadd('stream', '*', 'a', 'b').exec();
    const names = ['string', 'hash', 'list', 'set', 'zset', 'stream'];
    const dumps = () => Promise.all(names.map((name) => other.dumpBuffer(name)));
    const [before, restore] = [await dumps(), await keys.snapshot()];
    await own.multi().del(names.slice(1)).pexpire('string', 5000).exec();
    expect(await restore?.()).toBe(true);
    expect(await dumps()).toEqual(before);
    expect(await other.pttl('string')).toBeGreaterThan(500_000);
  });

  it('leaves a lock with a constant value that another client has taken since', async () => {
    const { own, other, end } = await begin();
    await own.set('lock', '1', 'PX', 60_000, 'NX');
    await other.multi().del('lock').set('lock', '1', 'PX', 61_000).exec();
    await end();
    expect(await other.exists('lock')).toBe(1);
  });

  it('keeps a lock whose lease fencepost has prolonged among its own', async () => {
    const { own, other, lock, end } = await begin();
    await own.set('lock', 'token', 'PX', 60_000, 'NX');
    await lock.store.prolong?.('0:lock', await lock.store.read('0:lock'), 90_000);
    await end();
    expect(await other.exists('lock')).toBe(0);
  });

  it('deletes the keys that a script names, and none that it builds', async () => {
    const { own, other, end } = await begin();
    await own.eval(`redis.call('MSET', KEYS[1], 'a', KEYS[1] .. ':built', 'b')`, 1, 'named');
    await end();
    expect(await other.keys('*')).toEqual(['named:built']);
  });

  it('leaves the tasks that another client adds during a blocking read', async () => {
    const { own, connect, other, end } = await begin();
    const taking = [own.blpop('theirs', 0), connect().brpoplpush('ours', 'active', 0)];
    await until('both block', async () => (await other.info()).includes('blocked_clients:2'));
    await Promise.all([other.rpush('theirs', 'a', 'b'), connect().rpush('ours', 'a', 'b')]);
    await Promise.all(taking);
    await end();
    expect(await other.keys('*')).toEqual(['theirs']);
  });

  it('keeps a counter once the program has written a key of others', async () => {
    const { own, other, end } = await begin();
    await other.set('last-token', '0');
    await own.set('last-token', await own.incr('fence'));
    await end();
    expect(await other.mget('fence', 'last-token')).toEqual(['1', '1']);
  });
});

describe('etcd', () => {
  const lab = useLab({ system: 'etcd' });
  describeOwnKeys(lab);

  it('accepts data under the name of a queue, and refuses a contender of another client', async () => {
    const { lock, target, proxies } = await beginTest(lab);
    const [own, other] = [
      await clientAt(target, proxies),
      await clientAt(target, target.endpoints),
    ];
    const begin = () => new LockDiscovery(lock.store, ['tf/default']).initialScope(true);
    await own.set('tf/default', 'state');
    expect(await begin()).toMatchObject({ provisional: true });
    await own.set('tf/default/2290a2f8fa711d22', '');
    expect(await begin()).toMatchObject({ provisional: true });
    await other.set('tf/default/2290a2f8fa711d39', '');
    await expect(begin()).rejects.toMatchObject({ code: 'lock-in-use' });
  });

  it('lets the program write earlier data under the name of a queue only after it has held the queue', async () => {
    const { lock, target, proxies, end } = await beginTest(lab);
    const own = await clientAt(target, proxies);
    const other = await clientAt(target, target.endpoints);
    await other.set('tf/staging', 'old state');
    const scope = await new LockDiscovery(lock.store, ['tf/staging']).initialScope(true);
    const tracker = new LockTracker(lock.store, scope, true);
    const trace = new Trace();
    const send = (method: string, key: string, request: () => Promise<unknown>) =>
      tracker.observe(trace.add('A', 'lock', requestOf(method, [key]), true), async () => {
        await request();
      });
    const put = (key: string, value: string) => send('Put', key, () => own.set(key, value));

    await send('Range', 'tf/staging', () => own.get('tf/staging'));
    await expect(put('tf/staging', 'early')).rejects.toMatchObject({ code: 'lock-in-use' });
    expect(await other.get('tf/staging')).toBe('old state');

    await put('tf/staging/2290a2f8fa711d22', '');
    await put('tf/staging', 'new state');
    expect(tracker.grants.map(({ record }) => record)).toEqual(['tf/staging/']);
    await end();
    expect(await other.get('tf/staging/2290a2f8fa711d22')).toBeUndefined();
    expect(await other.get('tf/staging')).toBe('new state');
  });
});
