/** Database numbers, announced addresses and restricted accounts on Sentinel and Cluster, and twemproxy. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from 'ioredis';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { reservePorts } from '../../../src/chaos/lab/ports.ts';
import { connectToTarget } from '../../../src/systems/redis/client/routing.ts';
import { queryRedis } from '../../../src/systems/redis/lab/query.ts';
import { parseTarget } from '../../../src/systems/registry.ts';
import { fencepost } from '../../helpers/fencepost.ts';
import { redisPort } from '../../helpers/redis.ts';
import { usePatientLab } from '../../helpers/servers.ts';
import {
  client,
  numbers,
  open,
  release,
  token,
} from '../../contract/on-call/release/outcomes/operator.ts';
import {
  cleanProperty,
  releaseProperties,
} from '../../contract/on-call/release/outcomes/redis-subjects.ts';
import { testOptions } from '../../contract/systems/redis/redis-seeder.ts';
import { lockNames, useRedis } from '../../contract/systems/redis/restricted/server.ts';

describe('Sentinel', () => {
  const group = usePatientLab('redis-sentinel');

  test('workers, listing and release use the database in the URL', async () => {
    const url = `${group.target}/3`;
    const worker = await connectToTarget({ ...testOptions, target: parseTarget(url) });
    await worker.send('SET', 'job:lock', token(1));
    worker.close();
    expect((await fencepost(['ls', '--target', group.target])).stderr).toContain(`--target ${url}`);
    expect(await lockNames(url)).toEqual(['job:lock']);
    expect(await release(await open(url), 'job:lock')).toBe('released');
    await expect(lockNames(`${group.target}/99`)).rejects.toMatchObject({
      code: 'no-such-database',
    });
  });

  test('SENTINEL MASTERS replaces SENTINEL MASTER', async () => {
    for (const { port } of group.lab.servers) {
      const rules = group.target.includes(`:${port}`) ? '+sentinel|masters' : '+@all';
      await queryRedis(port, [['ACL', 'SETUSER', 'op', 'on', '>pw', '~*', rules]]);
    }
    expect(await lockNames(group.target.replace('//', '//op:pw@'))).toEqual([]);
  });

  test('an unreachable primary is named with the nat= option to add', async () => {
    await group.lab.kill('redis');
    await expect(lockNames(group.target)).rejects.toThrow(`nat=127.0.0.1:${redisPort(group)}~`);
  });
});

describe('Cluster', () => {
  const cluster = usePatientLab('redis-cluster');
  const restricted = (): string => cluster.target.replace('//', '//op:pw@');
  let raw: Cluster;
  beforeAll(async () => {
    raw = new Cluster([{ host: '127.0.0.1', port: redisPort(cluster) }]);
    for (const { port } of cluster.lab.servers) {
      await queryRedis(port, [
        'ACL SETUSER op on >pw ~* &* +@all -@scripting -cluster|slots'.split(' '),
      ]);
    }
  });
  afterAll(() => {
    raw.disconnect();
  });

  describe('without scripts or CLUSTER SLOTS', () => {
    releaseProperties(restricted, () => [raw]);
    cleanProperty(restricted, () => raw);
  });

  test('a database that the server rejects is a usage error', async () => {
    await expect(lockNames(`${cluster.target}/2`)).rejects.toMatchObject({
      code: 'bad-target',
      exitCode: 2,
    });
  });

  test('an audit of many Redisson locks prints no listener warning', async () => {
    for (const n of numbers(60)) await raw.hset(`order:${n}`, client(1), 1);
    const { stdout, stderr } = await fencepost(['audit', '--target', cluster.target]);
    expect(stdout).toContain('R01');
    expect(stderr).not.toContain('MaxListeners');
  });

  test('an unreachable node is named with the nat= option to add', async () => {
    const [seed, other] = raw.nodes('master').map(({ options }) => options.port);
    raw.disconnect();
    await cluster.lab.kill(cluster.lab.servers.find(({ port }) => port === other)?.name ?? '');
    const { stderr } = await fencepost(['ls', '--target', `redis+cluster://127.0.0.1:${seed}`]);
    expect(stderr).toContain(`nat=127.0.0.1:${other}~`);
  });
});

describe('twemproxy (Debian package nutcracker)', () => {
  const server = useRedis();

  test('show works, and other commands name the proxy', async () => {
    const { folder } = server.lab.lab;
    const [[port], [statsPort]] = [await reservePorts(folder, []), await reservePorts(folder, [])];
    const config = join(folder, 'nutcracker.yml');
    writeFileSync(
      config,
      `locks:\n  listen: 127.0.0.1:${port}\n  redis: true\n  servers:\n    - 127.0.0.1:${redisPort(server.lab)}:1\n`,
    );
    const files = ['-c', config, '-o', `${config}.log`, '-p', `${config}.pid`];
    const proxy = spawn('nutcracker', [...files, '-a', '127.0.0.1', '-s', String(statsPort)], {
      stdio: 'ignore',
      env: { PATH: `${process.env.PATH ?? ''}:/usr/sbin` },
    });
    await once(proxy, 'spawn');
    onTestFinished(() => {
      proxy.kill();
    });
    await expect.poll(() => queryRedis(port, [['PING']]), { timeout: 30_000 }).toContain('PONG');
    await server.raw.multi().hset('order', client(1), 1).pexpire('order', 600_000).exec();
    const target = ['--target', `redis://127.0.0.1:${port}`];
    const shown = await fencepost(['show', 'order', '--observe', '1s', ...target]);
    expect([shown.code, shown.stdout], shown.stderr).toEqual([
      0,
      expect.stringContaining(client(1)),
    ]);
    const listed = await fencepost(['ls', ...target]);
    expect([listed.code, listed.stderr]).toEqual([4, expect.stringContaining('proxy')]);
    const planned = await fencepost(['release', 'order', ...target]);
    expect([planned.code, planned.stdout]).toEqual([5, expect.stringContaining('proxy')]);
  });
});
