/** `ls` on a Redis that is mostly a cache, nearby and over a slow link. */
import { connect, type Socket } from 'node:net';
import { dirname, join } from 'node:path';
import { findRedis } from '../../src/systems/redis/lab/program.ts';
import { listen } from '../helpers/tcp.ts';
import { compare, type Bench, type Contestant } from './bench.ts';
import { fencepost, floor, measure } from './child.ts';
import { withLab } from './lab.ts';
import { command, fill, hex } from './redis-fill.ts';

const keysPerLock = 1000;
const roundTripMs = 80;

export const redisCache: Bench = {
  name: 'redis-cache',
  about: 'ls of 1,000 locks among a million JSON cache entries, beside redis-cli --scan',
  run: (options) =>
    withLab('redis', async (_lab, port) => {
      const keys = options.sizes.redisKeys;
      const server = findRedis(process.env);
      if (server === undefined) throw new Error('no redis-cli: run `fencepost lab install`');
      await fill(port, keys, cacheEntry);
      const scan = {
        file: join(dirname(server.file), 'redis-cli'),
        args: ['-p', String(port), '--scan', '--pattern', 'lock:*'],
        env: server.env,
        minLines: keys / keysPerLock,
      };
      return compare(
        'redis-cache',
        { name: 'redis-cli --scan --pattern', measure: () => measure(scan) },
        [listing(['ls', 'lock:*'], port, keys, 0.4), listing(['ls'], port, keys, 1.2)],
        options,
      );
    }),
};

export const redisDistant: Bench = {
  name: 'redis-far',
  about: 'ls of 100 locks among 100,000 keys with an 80 ms round trip, beside SCAN COUNT 1000',
  run: (options) =>
    withLab('redis', async (_lab, port) => {
      const keys = Math.ceil(options.sizes.redisKeys / 10);
      await fill(port, keys, cacheEntry);
      const link = await listen((client) => {
        const server = connect(port, '127.0.0.1');
        forwardDelayed(client, server);
        forwardDelayed(server, client);
      });
      const scan = floor('redis-scan', [String(link.port)], keys);
      try {
        return await compare(
          'redis-far',
          { name: 'SCAN COUNT 1000', measure: () => measure(scan) },
          [listing(['ls'], link.port, keys, 1.2)],
          options,
        );
      } finally {
        await link.stop();
      }
    }),
};

function listing(args: readonly string[], port: number, keys: number, ratio: number): Contestant {
  const words = [...args, '--target', `redis://127.0.0.1:${port}`];
  return {
    name: args.join(' '),
    goal: { ratio, peakMib: 150 },
    measure: (build) => measure(fencepost(build, words, 1 + keys / keysPerLock)),
  };
}

export function cacheEntry(n: number): string {
  const user = JSON.stringify({ id: n, name: `user ${hex(n)}`, email: `${hex(n)}@example.com` });
  const entry = command('SET', `cache:user:${n}`, user, 'EX', '86400');
  if (n % keysPerLock !== 0) return entry;
  return entry + command('SET', `lock:order:${n}`, hex(n) + hex(n + 1), 'EX', '86400');
}

function forwardDelayed(from: Socket, to: Socket): void {
  from.setNoDelay();
  from.on('data', (bytes) => setTimeout(() => to.write(bytes), roundTripMs / 2));
  from.on('error', () => to.destroy());
  from.on('close', () => to.destroy());
}
