/** The release race with WATCH/MULTI, and a real twemproxy. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { reservePorts } from '../../../src/lab/ports.ts';
import { queryRedis } from '../../../src/systems/redis/lab/query.ts';
import { openRedisArena } from '../../contract/inspect/release/arenas/redis-arenas.ts';
import { client } from '../../contract/inspect/release/outcomes/operator.ts';
import { shortRace } from '../../contract/inspect/release/race-rounds.ts';
import { describeReleaseRace } from '../../contract/inspect/release/race.contract.ts';
import { rawRedis } from '../../contract/systems/redis/redis-seeder.ts';
import { redisLayouts } from '../../contract/systems/redis/redis-topology-races.ts';
import { transactionsOnly, useRedis } from '../../contract/systems/redis/restricted/server.ts';
import { fencepost } from '../../helpers/fencepost.ts';
import { redisPort } from '../../helpers/redis.ts';

const server = useRedis();

for (const [name, layout] of redisLayouts) {
  describeReleaseRace(
    `${name} by transaction`,
    async () =>
      openRedisArena(await server.account(transactionsOnly), layout, () =>
        rawRedis(server.lab.target),
      ),
    shortRace,
  );
}

test('twemproxy (Debian package nutcracker): show works, and other commands name the proxy', async () => {
  const { folder } = server.lab.lab;
  const [[port], [statsPort]] = [await reservePorts(folder, []), await reservePorts(folder, [])];
  const config = join(folder, 'nutcracker.yml');
  writeFileSync(
    config,
    `locks:\n  listen: 127.0.0.1:${port}\n  redis: true\n  servers:\n    - 127.0.0.1:${redisPort(server.lab)}:1\n`,
  );
  const proxy = spawn('nutcracker', ['-c', config, '-a', '127.0.0.1', '-s', String(statsPort)], {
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
  expect([shown.code, shown.stdout], shown.stderr).toEqual([0, expect.stringContaining(client(1))]);
  const listed = await fencepost(['ls', ...target]);
  expect([listed.code, listed.stderr]).toEqual([4, expect.stringContaining('proxy')]);
  const planned = await fencepost(['release', 'order', ...target]);
  expect([planned.code, planned.stdout]).toEqual([5, expect.stringContaining('proxy')]);
});
