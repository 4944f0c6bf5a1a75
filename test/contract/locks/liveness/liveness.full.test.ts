/** A holder is reported as dead only if a renewal is overdue, and as alive only if it renewed. */
import { describe, expect, onTestFinished, test } from 'vitest';
import { parseText } from '../../../../src/base/domain/text.ts';
import { fencepost, startFencepost } from '../../../helpers/fencepost.ts';
import { redisDo, redisPort } from '../../../helpers/redis.ts';
import { useLab } from '../../../helpers/servers.ts';
import { gate } from '../../../helpers/tcp.ts';
import { until } from '../../../helpers/until.ts';
import { elapsed } from '../backend/subject.ts';
import { enter, grantLease, rawEtcd } from '../../systems/etcd/etcd-seeder.ts';
import { nodeClient, useClients } from '../real-clients/client-program.ts';
import { rawRedis } from '../../systems/redis/redis-seeder.ts';
import { observe } from './observe.ts';
import { queryRedis } from '../../../../src/systems/redis/lab/query.ts';

const redis = useLab({ system: 'redis' });
const etcd = useLab({ system: 'etcd' });
const start = useClients();
const token = 'b005bbf745c0021cd4492fa2205a3c7e';
const thread = '6e1c2d34-0a1b-4c5d-8e9f-a0b1c2d3e4f5:1';
const undecided = { verdict: 'undecided', outcome: 'not-renewed', guard: 'unknown' };
const expired = { verdict: 'undecided', outcome: 'gone', guard: 'refused' };
const dead = { verdict: 'likely-dead', outcome: 'not-renewed', guard: 'ok' };
const alive = { verdict: 'alive', outcome: 'renewed', guard: 'refused' };
const extended = { ...alive, verdict: 'undecided' };

test('the default renewals of real libraries are seen', async () => {
  const holders = [
    ['redlock5', redis, 'locks:payout', {}],
    ['bullmq', redis, 'bull:mail:first:lock', {}],
    ['etcd3', etcd, '/locks/report', { convention: 'etcd3-lock' }],
  ] as const;
  const observed = holders.map(async ([library, { lab }, name, options]) => {
    const port = String(lab.servers[0]?.port);
    await start(nodeClient('default-holder.mjs', [library, port, name])).says('holds');
    return observe(lab.target, name, options);
  });
  // The token of node-redlock does not identify the library.
  expect(await Promise.all(observed)).toEqual([extended, alive, alive]);
});

test('a missing renewal is evidence only if the renewal schedule is known', async () => {
  const raw = rawEtcd(etcd.target);
  await raw
    .put('/locks/homemade')
    .value('w1')
    .lease(await grantLease(raw, 9));
  await enter(raw, parseText('/locks/queue'), 'w1', 9);
  raw.close();
  await redisDo(
    redis,
    ['SET', 'lock:homemade', token, 'PX', '9000'],
    ['SET', 'bull:mail:9:lock', thread, 'PX', '9000'],
    ['HSET', 'watchdog', thread, '1'],
    ['PEXPIRE', 'watchdog', '9000'],
  );
  const observed = await Promise.all([
    observe(redis.target, 'lock:homemade'),
    observe(etcd.target, '/locks/homemade'),
    observe(redis.target, 'watchdog'),
    observe(redis.target, 'bull:mail:9:lock'),
    observe(etcd.target, '/locks/queue'),
  ]);
  // Redisson does not renew a fixed lease, and some clients of etcd's Lock call never renew.
  expect(observed).toEqual([expired, expired, undecided, dead, undecided]);
});

describe('Redis', () => {
  test('a renewal between the first read and the first poll counts', async () => {
    const name = 'bull:mail:7:lock';
    await redisDo(redis, ['SET', name, token, 'PX', '15000']);
    const afterInspect = () => redisDo(redis, ['PEXPIRE', name, '30000']);
    expect(await observe(redis.target, name, { afterInspect })).toEqual(alive);
  });

  test('a renewal at 80% of the TTL is seen', async () => {
    const name = 'mutex:late';
    await redisDo(redis, ['SET', name, token, 'PX', '6000']);
    const renewed = elapsed(4800).then(() => redisDo(redis, ['PEXPIRE', name, '6000']));
    const [observed] = await Promise.all([observe(redis.target, name), renewed]);
    expect(observed).toEqual(extended);
  });

  test('a long idle time is not evidence', async () => {
    const raw = rawRedis(redis.target);
    await raw.set('source', token);
    await raw.call('RESTORE', 'lock:idle', 0, await raw.dumpBuffer('source'), 'IDLETIME', 3600);
    raw.disconnect();
    expect(await observe(redis.target, 'lock:idle')).toMatchObject({ verdict: 'undecided' });
  });

  test('no window is long enough for a Redisson lock with an explicit lease', async () => {
    await redisDo(redis, ['HSET', 'explicit', thread, '1'], ['PEXPIRE', 'explicit', '600000']);
    const flags = ['--observe', '100ms', '-o', 'json', '--target', redis.target];
    const { stdout } = await fencepost(['show', 'explicit', ...flags]);
    expect(JSON.parse(stdout)).toMatchObject({ sample: { neededMs: { kind: 'unknown' } } });
  });
});

test.each([redis, etcd])(
  'show still prints the lock when the connection to $system drops',
  async ({ lab, system }) => {
    await redisDo(redis, ['SET', 'lock:cut', token, 'PX', '600000']);
    const raw = rawEtcd(etcd.target);
    await raw
      .put('lock:cut')
      .value(token)
      .lease(await grantLease(raw, 600));
    raw.close();
    const way = await gate(lab.servers[0]?.port ?? 0);
    onTestFinished(() => way.stop());
    const target = `${system}://127.0.0.1:${way.port}`;
    const { child, ended } = startFencepost(['show', 'lock:cut', '-o', 'json', '--target', target]);
    // The first line on stderr announces the observation.
    child.stderr?.once('data', () => {
      way.shut();
    });
    const { stdout, stderr, code } = await ended;
    expect(stderr).toContain('watching the lease for a renewal, up to 5s; --observe off skips it');
    expect(code).toBe(0);
    expect(JSON.parse(stdout)).toMatchObject({
      holders: { value: [{ owner: token }] },
      liveness: { verdict: 'undecided' },
      sample: { outcome: 'discarded' },
    });
  },
);

describe('etcd', () => {
  test('a renewal between the first read and the first poll counts', async () => {
    const raw = rawEtcd(etcd.target);
    const lease = raw.lease(60, { autoKeepAlive: false });
    await lease.put('/locks/early').value('w1');
    await elapsed(3200);
    const afterInspect = () => lease.keepaliveOnce();
    const observed = await observe(etcd.target, '/locks/early', { afterInspect });
    raw.close();
    expect(observed).toEqual(alive);
  });

  test('a holder that renewed and then stopped is likely dead', async () => {
    const raw = rawEtcd(etcd.target);
    const lease = raw.lease(20, { autoKeepAlive: false });
    await lease.put(`/locks/stopped/${BigInt(await lease.grant()).toString(16)}`).value('');
    await elapsed(3200);
    const afterInspect = () => lease.keepaliveOnce();
    const observed = await observe(etcd.target, '/locks/stopped', { afterInspect, forMs: 16_000 });
    raw.close();
    expect(observed).toEqual(dead);
  });

  test('neither show nor watch treats a TTL reset by a restart as a renewal', async () => {
    const raw = rawEtcd(etcd.target);
    await enter(raw, parseText('/locks/restart'), 'w1', 600);
    raw.close();
    const watch = startFencepost([
      'watch',
      '/locks/restart',
      '-o',
      'jsonl',
      '--target',
      etcd.target,
    ]);
    onTestFinished(() => void watch.child.kill());
    let events = '';
    watch.child.stdout?.on('data', (chunk) => (events += String(chunk)));
    await until('watch has read the lock', () => events.includes('"seen"'));
    await elapsed(2000);
    const member = etcd.lab.servers[0]?.name ?? '';
    const afterInspect = () => etcd.lab.kill(member).then(() => etcd.lab.start(member));
    const observed = await observe(etcd.target, '/locks/restart', { afterInspect, forMs: 3000 });
    const waiter = rawEtcd(etcd.target);
    await enter(waiter, parseText('/locks/restart'), 'w2', 600);
    waiter.close();
    await until('watch has read the lock again', () => events.includes('"queue'), 30_000);
    expect(events).not.toContain('"renewed"');
    expect(observed).toEqual({ ...undecided, outcome: 'discarded' });
  });
});

describe('several Redis servers', () => {
  const redlock = useLab({ system: 'redlock', members: 3 });
  const on = (index: number, ...command: string[]) =>
    queryRedis(redlock.lab.servers[index]?.port ?? 0, [command]);
  const take = (name: string) =>
    Promise.all(
      [0, 1, 2].map((index) => on(index, 'SET', name, token, 'EX', `${60 + index * 10}`)),
    );

  test('a renewal on a minority of Redlock servers is seen', async () => {
    await take('lock:a');
    const afterInspect = () => on(2, 'EXPIRE', 'lock:a', '600');
    expect(await observe(redlock.target, 'lock:a', { afterInspect, forMs: 200 })).toEqual(extended);
  });

  test('one lost copy is not reported as gone, and differing TTLs are not a renewal', async () => {
    await take('lock:b');
    const afterInspect = () => on(0, 'DEL', 'lock:b');
    expect(await observe(redlock.target, 'lock:b', { afterInspect, forMs: 200 })).toEqual(
      undecided,
    );
  });

  test('a missing renewal on a disconnected replica is not evidence', async () => {
    const primary = await gate(redisPort(redis));
    onTestFinished(() => primary.stop());
    primary.shut();
    await on(0, 'HSET', 'stale', thread, '1');
    await on(0, 'PEXPIRE', 'stale', '5000');
    await on(0, 'REPLICAOF', '127.0.0.1', String(primary.port));
    expect(await observe(`redis://127.0.0.1:${redisPort(redlock)}`, 'stale')).toEqual(undecided);
  });
});
