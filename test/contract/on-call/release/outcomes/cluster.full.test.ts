/** Outcomes and listings on a Redis Cluster, including one with a node down. */
import { once } from 'node:events';
import { connect, createServer, type AddressInfo } from 'node:net';
import { Cluster, type Redis } from 'ioredis';
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { fencepost } from '../../../../helpers/fencepost.ts';
import { usePatientLab } from '../../../../helpers/servers.ts';
import { collect, everyLock, forever } from '../../../locks/backend/subject.ts';
import { rawRedis } from '../../../systems/redis/redis-seeder.ts';
import { clean, client, numbers, open, release } from './operator.ts';
import { cleanProperty, releaseProperties } from './redis-subjects.ts';

const lab = usePatientLab('redis-cluster');
let raw: Cluster;
let primaries: readonly Redis[];
beforeAll(async () => {
  raw = new Cluster(lab.lab.servers.map(({ port }) => ({ host: '127.0.0.1', port })));
  raw.on('error', () => undefined);
  await raw.ping();
  primaries = raw.nodes('master');
});
beforeEach(async () => {
  await Promise.all(primaries.map((node) => node.flushall()));
});
afterAll(() => {
  raw.disconnect();
});

releaseProperties(
  () => lab.target,
  () => [raw],
);
cleanProperty(
  () => lab.target,
  () => raw,
);

/** Takes twelve locks, and returns those of the first primary and those of the others. */
async function takeLocks(): Promise<{ port: number; own: string[]; others: string[] }> {
  for (const n of numbers(12)) await raw.hset(`order:${n}`, client(1), 1);
  const [own = [], ...others] = await Promise.all(primaries.map((node) => node.keys('*')));
  return { port: primaries[0]?.options.port ?? 0, own, others: others.flat() };
}

test('clean counts a waiter that is subscribed on another node', async () => {
  const {
    port,
    others: [name = ''],
  } = await takeLocks();
  await raw.del(name);
  const waiter = rawRedis(`redis://127.0.0.1:${port}`);
  onTestFinished(() => {
    waiter.disconnect();
  });
  await waiter.subscribe(`redisson_lock__channel:{${name}}`);
  const message = once(waiter, 'message');
  expect(await clean(await open(lab.target), name)).toBe('cleaned');
  await message;
});

/** A relay that renames a field of INFO as Valkey 8 does. The replies keep their length. */
async function asValkey(port: number): Promise<number> {
  const relay = createServer((socket) => {
    const server = connect(port, '127.0.0.1').setEncoding('latin1');
    socket
      .on('error', () => server.destroy())
      .pipe(server)
      .on('error', () => socket.destroy());
    server.on('data', (text: string) =>
      socket.write(
        text.replaceAll('redis_mode:cluster\r\nos:', 'server_mode:cluster\r\no:'),
        'latin1',
      ),
    );
  });
  await once(relay.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    relay.close();
  });
  return (relay.address() as AddressInfo).port;
}

test.each(['Redis', 'Valkey'])(
  'a %s Cluster node is not mistaken for a standalone server',
  async (product) => {
    const { port, own } = await takeLocks();
    const target = `redis://127.0.0.1:${product === 'Redis' ? port : await asValkey(port)}`;
    const listed = await fencepost(['ls', '--target', target, '-o', 'json']);
    expect(listed.code).toBe(0);
    expect(listed.stderr).toContain('redis+cluster://');
    expect(JSON.parse(listed.stdout)).toMatchObject({
      summary: { locks: own.length, holes: [expect.any(String)] },
    });
    expect((await fencepost(['audit', '--target', target])).code).toBe(2);
  },
);

// Last, because the node stays down.
test('a dead primary does not hide the locks of the other nodes', async () => {
  const { port, own, others } = await takeLocks();
  await lab.lab.kill(lab.lab.servers.find((one) => one.port === port)?.name ?? '');
  const backend = await open(lab.target);
  const { locks, tally } = backend.list(everyLock, forever);
  const rows = await collect(locks);
  expect(rows.map(({ ref }) => ref.name).sort()).toEqual(others.sort());
  expect(rows.map(({ waiters }) => waiters.kind)).toEqual(others.map(() => 'unknown'));
  expect(tally.holes.join()).toContain(`:${port}`);
  for (const name of own) expect(await release(backend, name)).toBe('target-unreachable');
  for (const name of others) expect(await release(backend, name)).toBe('released');
  for (const node of primaries.slice(1)) expect(await node.dbsize()).toBe(0);
});
