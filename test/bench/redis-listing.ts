/** Benchmarks `ls` on a Redis full of locks against a minimal reader of the same keys. */
import { compare, type Bench, type Contestant } from './bench.ts';
import { fencepost, floor, measure } from './child.ts';
import { withLab } from './lab.ts';
import { command, fill, hex } from './redis-fill.ts';

export const redisListing: Bench = {
  name: 'redis',
  about: 'ls over a million strings and 20,000 hashes, beside a bare pipelined reader',
  run: ({ sizes, ...options }) =>
    withLab('redis', async ({ target }, port) => {
      const keys = sizes.redisKeys + Math.ceil(sizes.redisKeys / 50);
      options.tell(`redis: writing ${keys} keys`);
      await fill(port, sizes.redisKeys, locks);
      const list = (args: readonly string[]): Contestant['measure'] => {
        return (build) => measure(fencepost(build, ['ls', '--target', target, ...args], keys));
      };
      const goal = { ratio: 1.5, peakMib: 150 };
      return compare(
        'redis',
        {
          name: 'bare reader',
          measure: () => measure(floor('redis', [String(port)], keys)),
        },
        [
          { name: 'ls -o name', goal, measure: list(['-o', 'name']) },
          { name: 'ls (table)', goal, measure: list([]) },
          { name: 'ls -o jsonl', goal: { peakMib: 150 }, measure: list(['-o', 'jsonl']) },
        ],
        options,
      );
    }),
};

export const redisStuck: Bench = {
  name: 'redis-stuck',
  about: 'ls --stuck over 10,000 locks, beside the same over one in a hundred of them',
  run: ({ sizes, ...options }) =>
    withLab('redis', async ({ target }, port) => {
      await fill(port, Math.ceil(sizes.redisKeys / 100), locks);
      const list = (...args: readonly string[]): Contestant['measure'] => {
        return (build) =>
          measure(fencepost(build, ['ls', '--stuck', '--target', target, ...args], 2));
      };
      return compare(
        'redis-stuck',
        { name: 'a hundredth', measure: list('lock:order:*00') },
        [{ name: 'ls --stuck', goal: { peakMib: 150 }, measure: list() }],
        options,
      );
    }),
};

/** Strings with a TTL as small libraries write them, and Redisson's hashes. */
function locks(n: number): string {
  const string = command('SET', `lock:order:${n}`, `${hex(n)}${hex(n + 1)}`, 'PX', '86400000');
  if (n % 50 !== 0) return string;
  const owner = `${hex(n)}-0000-4000-8000-${hex(n)}0000:1`;
  return (
    string + command('HSET', `job:${n}`, owner, '1') + command('PEXPIRE', `job:${n}`, '86400000')
  );
}
