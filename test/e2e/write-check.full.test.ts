/**
 * `run` and `test` look at what the user's server holds before the user's code writes to it.
 * The soak group `live-safety` has the cases for SQL databases.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster, Redis } from 'ioredis';
import { beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { stringify } from 'yaml';
import { openEtcdConnection } from '../../src/systems/etcd/client/connection.ts';
import { parseTarget } from '../../src/systems/registry.ts';
import { attach } from '../../src/systems/zookeeper/client/attach.ts';
import { neverAborted } from '../../src/base/domain/waiting.ts';
import { aclOf, RawZooKeeper } from '../contract/systems/zookeeper/zookeeper-seeder.ts';
import { scratchFolder } from '../helpers/app-harness.ts';
import { fencepost } from '../helpers/fencepost.ts';
import { useLab, usePatientLab } from '../helpers/servers.ts';
import { numbers, refused, started, testWith } from '../helpers/write-check.ts';

describe('Redis', () => {
  const server = useLab({ system: 'redis' });
  const cli = (...words: readonly string[]) => ({
    command: ['redis-cli', '-u', '${lock.url}', ...words],
  });
  const lock = { lock: { system: 'redis' } };
  let redis: Redis;
  beforeEach(async () => {
    redis = new Redis(server.target);
    await redis.flushall();
    await redis.mset(numbers(5000).flatMap((index) => [`cart:${index}`, 'x']));
    return () => redis.quit();
  });

  test('much data refuses the steps and the program, until --allow-writes names it', async () => {
    const flush = testWith(lock, [cli('FLUSHDB')]);
    const target = ['--target', server.target];
    expect(await flush(...target)).toMatchObject(refused('has 5,000 keys'));
    expect(await flush(...target, '--allow-writes', 'lock')).toMatchObject(refused('lock/0.'));
    expect(await testWith(lock, [])(...target)).toMatchObject(refused('5,000'));
    expect(await redis.dbsize()).toBe(5000);
    expect(await flush(...target, '--allow-writes', 'lock/0')).toMatchObject(started);
    expect(await redis.dbsize()).toBe(0);
  });

  test("one key requires consent, unless it is fencepost's", async () => {
    await redis.flushall();
    await redis.mset('fencepost-chaos-until', '2031-01-01', 'fencepost-run-witness', 'x');
    expect(await testWith(lock, [])('--target', server.target)).toMatchObject(started);
    await redis.set('cart', 'x');
    const flush = testWith(lock, [cli('FLUSHDB')]);
    expect(await flush('--target', server.target)).toMatchObject(refused('has 1 key'));
    expect(await flush('--target', server.target, '--allow-writes', 'lock')).toMatchObject(started);
  });

  test('a production name refuses an empty database, until the flag has that name', async () => {
    await redis.flushall();
    const config = join(scratchFolder(), 'config.yaml');
    const contexts = { production: { target: `${server.target}/1` } };
    writeFileSync(config, stringify({ version: 1, contexts }), { mode: 0o600 });
    const run = testWith(lock, []);
    const args = ['--config', config, '--context', 'production', '--allow-writes'];
    expect(await run(...args, 'lock,lock/1,lock/*')).toMatchObject(refused('lock/1@production'));
    expect(await run(...args, 'lock/1@production')).toMatchObject(started);
  });

  test('consent for one database does not cover another, whatever the step says', async () => {
    const args = ['--target', `${server.target}/1`, '--allow-writes'];
    for (const setup of [[], [cli('FLUSHALL')]])
      expect(await testWith(lock, setup)(...args, 'lock')).toMatchObject(refused('lock/0'));
    expect(await redis.dbsize()).toBe(5000);
    expect(await testWith(lock, [cli('FLUSHALL')])(...args, 'lock/0')).toMatchObject(started);
    expect(await redis.dbsize()).toBe(0);
  });

  test('a dependency is checked like the lock service, and has its own consent', async () => {
    const dependencies = { cache: { type: 'redis', url: `${server.target}/1` } };
    const step = { command: 'redis-cli -u ${cache.url} FLUSHALL' };
    const run = testWith({ ...lock, dependencies }, [step]);
    expect(await run('--lab', '--allow-writes', 'cache,lock/0')).toMatchObject(refused('cache/0'));
    expect(await redis.dbsize()).toBe(5000);
  });

  test('consent for a dependency counts for that database of the lock service', async () => {
    const dependencies = { cache: { type: 'redis', url: `${server.target}/0` } };
    const run = testWith({ ...lock, dependencies }, [{ command: 'true' }]);
    const args = ['--target', `${server.target}/1`, '--allow-writes', 'cache/0'];
    expect(await run(...args)).toMatchObject(started);
  });

  test('a database that the account cannot count is not empty', async () => {
    await redis.acl('SETUSER', 'blind', 'on', '>s3cret', '~*', '+@all', '-info', '-dbsize');
    const target = server.target.replace('//', '//blind:s3cret@');
    const ran = await testWith(lock, [cli('FLUSHDB')])('--target', target);
    expect(ran).toMatchObject(refused('could not be counted'));
    expect(ran.stderr).not.toContain('s3cret');
    expect(await redis.dbsize()).toBe(5000);
  });

  test('run checks a custom worker, but not the built-in ones', async () => {
    const args = ['--target', server.target, '--no-controls', '--out', scratchFolder()];
    for (const flags of [[], ['--dry-run']]) {
      const custom = await fencepost(['run', 'redis-py-paused-holder', ...args, ...flags]);
      expect([custom.code, custom.stderr]).toEqual([5, expect.stringContaining('5,000 keys')]);
    }
    expect((await fencepost(['run', 'check-then-delete', ...args])).code).toBe(3);
    expect(await redis.dbsize()).toBe(5000);
  });
});

describe('Redis Cluster', () => {
  const server = usePatientLab('redis-cluster');

  test('counts the keys of every primary', async () => {
    const cluster = new Cluster([...parseTarget(server.target).endpoints]);
    onTestFinished(() => {
      cluster.disconnect();
    });
    const run = testWith({ lock: { system: 'redis-cluster' } }, [{ command: 'true' }]);
    await Promise.all(numbers(1001).map((index) => cluster.set(`cart:${index}`, 'x')));
    expect(await run('--target', server.target)).toMatchObject(refused('has 1,001 keys'));
    await cluster.del('cart:0');
    expect(await run('--target', server.target, '--allow-writes', 'lock')).toMatchObject(started);
  });
});

describe('etcd', () => {
  const server = useLab({ system: 'etcd' });

  test('counts every key', async () => {
    const run = testWith({ lock: { system: 'etcd' } }, []);
    expect(await run('--target', server.target)).toMatchObject(started);
    const target = parseTarget(server.target);
    const etcd = await openEtcdConnection({ target, requestTimeoutMs: 30_000 });
    for (const index of numbers(1001)) {
      const put = { key: Buffer.from(`/cart/${index}`), value: Buffer.from('x') };
      await etcd.write((api, options) => api.kv.put(put, options), { signal: neverAborted() });
    }
    etcd.close();
    expect(
      await testWith({ lock: { system: 'etcd' } }, [])('--target', server.target),
    ).toMatchObject(refused('has 1,001 keys'));
  });
});

describe('ZooKeeper', () => {
  const server = useLab({ system: 'zookeeper' });

  test('nodes that an ACL hides are few only if the ensemble has few', async () => {
    const auth = 'owner:secret';
    const owner = await RawZooKeeper.open(server.target, { auth, acl: aclOf(auth, 'nobody') });
    onTestFinished(() => owner.close());
    const args = ['--target', server.target, '--allow-writes', 'lock'];
    const run = () => testWith({ lock: { system: 'zookeeper' } }, [])(...args);
    await owner.create('/hidden', '', 'persistent');
    await owner.create('/hidden/all', '', 'persistent');
    expect(await run()).toMatchObject(started);
    for (const index of numbers(1001)) await owner.create(`/hidden/all/${index}`, '', 'ephemeral');
    expect(await run()).toMatchObject(refused('could not be counted'));
  });
});

describe('ZooKeeper with a chroot', () => {
  const server = useLab({ system: 'zookeeper' });

  test('counts the chroot, and also the rest', async () => {
    const target = parseTarget(server.target);
    const zk = await attach({ target, requestedTimeoutMs: 30_000, requestTimeoutMs: 30_000 });
    const paths = [
      '/mine',
      '/shop',
      '/shop/carts',
      ...numbers(1500).map((n) => `/shop/carts/${n}`),
    ];
    for (const path of paths) await zk.create(path, Buffer.alloc(0), 'persistent');
    await zk.closeSession();
    const lock = { lock: { system: 'zookeeper' } };
    const inChroot = ['--target', server.target.replace(/\/?\?/, '/mine?')];
    expect(await testWith(lock, [])('--target', server.target)).toMatchObject(
      refused('1,503 nodes'),
    );
    const withStep = testWith(lock, [{ command: 'true' }]);
    expect(await withStep(...inChroot)).toMatchObject(refused('1,502 nodes'));
    expect(await withStep(...inChroot, '--allow-writes', 'lock/*')).toMatchObject(started);
  });
});
