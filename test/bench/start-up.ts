/** Benchmarks the shortest real command against a minimal script with the same client library. */
import { compare, type Bench } from './bench.ts';
import { fencepost, floor, measure } from './child.ts';
import { withLab } from './lab.ts';
import { command, fill, hex } from './redis-fill.ts';

/** A run takes about 100 ms, so a stable median requires many. */
const repeat = 7;

export const startUp: Bench = {
  name: 'start-up',
  about: 'ls of one Redis lock, beside a script that sends PING with ioredis',
  run: (options) =>
    withLab('redis', async ({ target }, port) => {
      options.tell('start-up');
      await fill(port, 1, () => command('SET', 'lock:order', hex(1) + hex(2), 'EX', '86400'));
      return compare(
        'start-up',
        { name: 'ioredis PING', measure: () => measure(floor('redis-ping', [String(port)], 1)) },
        [
          {
            name: 'ls, one lock',
            goal: { ratio: 1.5 },
            measure: (build) => measure(fencepost(build, ['ls', '--target', target], 2)),
          },
        ],
        { ...options, runs: options.runs * repeat, tell: () => undefined },
      );
    }),
};
