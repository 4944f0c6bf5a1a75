/** `ls` of one lock, and the search by word that follows if no lock has the name. */
import { connect } from 'node:net';
import { listen } from '../helpers/tcp.ts';
import { compare, type Bench, type Build, type Sample } from './bench.ts';
import { fencepost, measure } from './child.ts';
import { withLab } from './lab.ts';
import { cacheEntry } from './redis-cache.ts';
import { command, fill, hex } from './redis-fill.ts';

const name = 'lock:ScheduledJobManager';
/** One page of a scan holds them all, so that the number of requests does not depend on timing. */
const fewKeys = 100;

export const redisWord: Bench = {
  name: 'redis-word',
  about: 'ls of a word among a million keys, beside a plain ls',
  run: (options) =>
    withLab('redis', async (_lab, port) => {
      await seed(port, options.sizes.redisKeys);
      return compare(
        'redis-word',
        { name: 'ls', measure: (build) => list(build, port, []) },
        [
          {
            name: 'ls WORD',
            goal: { ratio: 1.2 },
            measure: (build) => list(build, port, ['Scheduled']),
          },
        ],
        options,
      );
    }),
};

export const redisOneLock: Bench = {
  name: 'redis-one',
  about: 'the requests of ls for one lock; use it with --against',
  run: (options) =>
    withLab('redis', async (_lab, port) => {
      await seed(port, fewKeys);
      return compare(
        'redis-one',
        { name: 'ls', measure: (build) => countedList(build, port, []) },
        [[name], [name, '-o', 'json']].map((args) => ({
          name: ['ls NAME', ...args.slice(1)].join(' '),
          measure: (build) => countedList(build, port, args),
        })),
        options,
      );
    }),
};

async function seed(port: number, keys: number): Promise<void> {
  await fill(port, keys, cacheEntry);
  await fill(port, 1, () => command('SET', name, hex(1) + hex(2), 'EX', '86400'));
}

function list(build: Build, port: number, args: readonly string[]): Promise<Sample> {
  return measure(fencepost(build, ['ls', ...args, '--target', `redis://127.0.0.1:${port}`], 2));
}

async function countedList(build: Build, port: number, args: readonly string[]): Promise<Sample> {
  let sent = '';
  const relay = await listen((client) => {
    const server = connect(port, '127.0.0.1');
    client.on('data', (bytes) => (sent += bytes.toString('latin1')));
    client.on('error', () => server.destroy());
    server.on('error', () => client.destroy());
    client.pipe(server).pipe(client);
  });
  try {
    const sample = await list(build, relay.port, args);
    // Each command is an array of strings.
    return { ...sample, requests: sent.match(/^\*\d+\r\n\$/gm)?.length ?? 0 };
  } finally {
    await relay.stop();
  }
}
