import { Etcd3 } from 'etcd3';
import { Redis } from 'ioredis';
import { expect, it, onTestFinished } from 'vitest';
import { attach } from '../../../src/systems/zookeeper/client/attach.ts';
import { appSystems, parseTarget } from '../../../src/systems/registry.ts';
import { parseTestSpec, startTestLab } from '../../helpers/lab.ts';
import { postgres } from './databases.ts';
import { changedRows, describeSqlChanges, describeSqlData } from './server-data.contract.ts';

describeSqlData(postgres);
describeSqlChanges(postgres, 5001);

async function open(system: string) {
  const lab = await startTestLab(parseTestSpec(system, undefined, []));
  onTestFinished(() => lab.stop());
  const target = parseTarget(lab.target);
  const server = await (await appSystems()).get(system)?.openLock(target);
  if (server?.data === undefined) throw new Error(system);
  onTestFinished(() => server.close());
  return { server, target, data: server.data };
}

it('restores and reads every type of Redis key, in every database', async () => {
  const { server, data } = await open('redis');
  const redis = new Redis(server.url());
  onTestFinished(() => {
    redis.disconnect();
  });
  const binary = Buffer.from([0, 255, 92]);
  await redis
    .pipeline()
    .set(binary, binary, 'PX', 600_000)
    .hset('h', 'f', 'v')
    .rpush('l', 'x', 'x')
    .sadd('s', 'x')
    .zadd('z', 2, 'x')
    .xadd('x', '*', 'f', 'v')
    .select(3)
    .set('other', '1')
    .exec();
  const read = async () =>
    Object.fromEntries(
      (await data.read?.(100, () => false))?.map(({ record = '', rows }) => [record, rows]) ?? [],
    );
  const before = await read();
  expect(before).toMatchObject({
    '0:h': [{ f: 'v' }],
    '0:l': [{ value: 'x' }, { value: 'x' }],
    '0:s': [{ value: 'x' }],
    '0:z': [{ value: 'x', score: '2' }],
    '0:x': [{ f: 'v' }],
    '3:other': [{ value: '1' }],
  });
  const restore = await data.snapshot();
  await redis.pipeline().incr('other').select(0).set('new', '1').del(binary).exec();
  expect(await restore?.()).toBe(true);
  expect(await read()).toEqual(before);
  expect(await redis.getBuffer(binary)).toEqual(binary);
  expect(await redis.pttl(binary)).toBeGreaterThan(0);

  const changes = async () => changedRows((await data.changes?.(100, () => false))?.tables);
  const script = "redis.call('RPOP', 'l') redis.call('RENAME', 's', 't')";
  await redis.pipeline().config('RESETSTAT').eval(script, 0).xgroup('CREATE', 'x', 'g', 0).exec();
  const started = ['+t x', '-l x', '-s x'];
  expect(await changes()).toEqual(started);
  expect(await redis.info('commandstats')).not.toMatch(/cmdstat_(?:scan|keys|hgetall|zrange):/);
  const restoreStarted = await data.snapshot();
  for (const unreported of ['SWAPDB 0 3', 'FLUSHDB', 'CLIENT KILL TYPE pubsub']) {
    const [command = '', ...args] = unreported.split(' ');
    await redis.pipeline().call(command, args).hset('h', 'f', 'w').exec();
    expect(await restoreStarted?.()).toBe(true);
    expect(await changes(), unreported).toEqual(started);
    expect(await restore?.()).toBe(true);
    expect(await read(), unreported).toEqual(before);
  }
  expect(await redis.xinfo('GROUPS', 'x')).toEqual([]);
});

it('restores etcd keys, unless one has a lease', async () => {
  const { server, data } = await open('etcd');
  const etcd = new Etcd3({ hosts: server.url() });
  onTestFinished(() => {
    etcd.close();
  });
  await etcd.put('stock').value('8');
  const restore = await data.snapshot();
  await etcd.put('stock').value('7');
  await etcd.lease(60, { autoKeepAlive: false }).put('lock').value('A');
  expect(await data.snapshot()).toBeUndefined();
  expect(await restore?.()).toBe(true);
  expect(await etcd.getAll().strings()).toEqual({ stock: '8' });
});

it('restores ZooKeeper nodes, unless one is ephemeral', async () => {
  const { target, data } = await open('zookeeper');
  const client = await attach({
    target,
    session: undefined,
    requestedTimeoutMs: 30_000,
    lastZxid: 0n,
    requestTimeoutMs: 10_000,
  });
  onTestFinished(() => {
    client.drop('the test ended');
  });
  await client.create('/shop', Buffer.alloc(0), 'persistent');
  await client.create('/shop/stock', Buffer.from('8'), 'persistent');
  const restore = await data.snapshot();
  await client.setData('/shop/stock', Buffer.from('7'), -1);
  await client.create('/shop/lock', Buffer.alloc(0), 'ephemeral');
  expect(await data.snapshot()).toBeUndefined();
  expect(await restore?.()).toBe(true);
  expect((await client.getChildren('/shop')).children).toEqual(['stock']);
  expect((await client.getData('/shop/stock')).data.toString()).toBe('8');
});
