/** Filtering on the server must not change the result of a listing. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { parseText } from '../../../../src/base/domain/text.ts';
import type { LockQuery } from '../../../../src/locks/backend.ts';
import { selectConventions } from '../../../../src/locks/conventions/convention-set.ts';
import { keysFor } from '../../../../src/systems/redis/backend/list.ts';
import { pageKeys } from '../../../../src/systems/redis/backend/scan/page-size.ts';
import { redisConventions } from '../../../../src/systems/redis/conventions/built-in.ts';
import { fencedKeys } from '../../../../src/systems/redis/conventions/fenced-layout.ts';
import { fencepost } from '../../../helpers/fencepost.ts';
import { collect, everyLock, forever } from '../../locks/backend/subject.ts';
import { open } from '../../on-call/release/outcomes/operator.ts';
import { transactionsOnly, useRedis } from './restricted/server.ts';

const redis = useRedis();

async function list(url: string, query: Partial<LockQuery> = {}) {
  const { locks, tally } = (await open(url)).list({ ...everyLock, ...query }, forever);
  const names = (await collect(locks)).map(({ ref }) => ref.name).sort();
  const { read, others, hidden, perhaps } = tally;
  return { names, read, others, hidden, perhaps: perhaps?.count };
}

async function fillCache(keys: number): Promise<void> {
  await redis.raw.eval(`for i = 1, ${keys} do redis.call('SET', 'cache:' .. i, '{}') end`, 0);
  await redis.raw.config('RESETSTAT');
}

async function calls(command: string): Promise<number> {
  const stats = await redis.raw.info('commandstats');
  return Number(new RegExp(`cmdstat_${command}:calls=(\\d+)`).exec(stats)?.[1] ?? 0);
}

const values = fc.oneof(
  fc.json(),
  fc.uuid(),
  fc.string({ maxLength: 70, size: 'max' }),
  fc.uint8Array({ minLength: 16, maxLength: 16 }).chain((array) => {
    const bytes = Buffer.from(array);
    const encoded = (['hex', 'base64', 'base64url'] as const).map((name) => bytes.toString(name));
    return fc.constantFrom<string | Buffer>(bytes, ...encoded, Buffer.from([91, ...array, 93]));
  }),
  ...[
    /^[a-z0-9]{9,14}$/,
    /^[a-zA-Z0-9]{16}$/,
    /^([a-f]{31,33}|\d{31,33})$/,
    /^[[{]?host_\d_[a-f0-9]{32}$/,
    /^\{"token":"[a-f0-9]{32}"\}$/,
    /^(true|worker-\d|fencepost-hold:a|ADDED:2024-01-01T10:00:00Z@a)$/,
  ].map((shape) => fc.stringMatching(shape)),
);

test('discarding data on the server changes neither the locks nor the counts', async () => {
  const prefixes = fc.constantFrom('a', 'app_cache:', 'qo_', '{hangfire}:', 'LOCK:', 'job:Leader:');
  const entries = fc.sample(fc.tuple(prefixes, values), { seed: 1, numRuns: 1000 });
  await Promise.all(
    entries.map(([prefix, value], n) => redis.raw.setex(`${prefix}${n}`, 900, value)),
  );
  await redis.raw.set(fencedKeys('a').fence, '7');
  await redis.raw.hset('order:9', '6e1c2d34-0a1b-4c5d-8e9f-a0b1c2d3e4f5:51', '1');
  await fillCache(1500);
  const filtered = await list(redis.lab.target);
  expect(await calls('pttl')).toBeLessThan(1500);
  expect(await redis.raw.info('errorstats')).not.toContain('WRONGTYPE');
  expect(filtered.names.length).toBeGreaterThan(200);
  expect(filtered).toEqual(await list(await redis.account(transactionsOnly)));
});

test('data is not discarded if the query can list it, or the account cannot read it', async () => {
  await fillCache(300);
  expect((await list(redis.lab.target, { all: true })).names).toHaveLength(300);
  expect((await list(redis.lab.target, { lockPatterns: ['cache:?'] })).names).toHaveLength(9);
  const limited = await redis.account('+@all resetkeys ~cache:?');
  expect(await list(limited)).toMatchObject({ others: 9, hidden: 291 });
});

test('data costs two calls for each key, and a page one round trip', async () => {
  const keys = 3000;
  await fillCache(keys);
  expect(await list(redis.lab.target)).toMatchObject({ others: keys });
  const stats = await redis.raw.info('commandstats');
  const commands = [...stats.matchAll(/cmdstat_(\S+):calls=(\d+)/g)];
  const perKey = commands.filter(([, , count]) => Number(count) > keys / 10);
  expect(perKey.map(([, name, count]) => `${name} ${count}`).sort()).toEqual([
    `getrange ${keys}`,
    `type ${keys}`,
  ]);
  // A busy server gets the smallest pages.
  const pages = (await calls('eval_ro')) + (await calls('eval'));
  expect(pages).toBeLessThanOrEqual(keys / pageKeys.min);
});

test('a pattern scans the keyspace once', async () => {
  await fillCache(20);
  await list(redis.lab.target, { pattern: parseText('lock:*') });
  expect(await calls('scan')).toBe(1);
});

test('a pattern reads the keys that Redis matches, with and without scripts', async () => {
  const text = (alphabet: string) =>
    fc.string({ unit: fc.constantFrom(...alphabet.split('')), minLength: 1, maxLength: 4 });
  const names = fc.sample(text('aab-^$%.]é\0'), { seed: 1, numRuns: 60 });
  await redis.raw.mset(names.flatMap((name) => [name, '1', `${name}.writer`, '1']));
  const backends = [
    await open(redis.lab.target),
    await open(await redis.account(transactionsOnly)),
  ];
  const conventions = selectConventions(redisConventions, {});
  const classes = ['[a-b]*', '[^a]*', '[b-a]', '*[\\]]*', '[]*', '*\\$', '[a', '*a*a*'];
  for (const glob of [...classes, ...fc.sample(text('a***?[]^$%.é'), { seed: 2, numRuns: 60 })]) {
    const pattern = parseText(glob);
    const matched = await Promise.all(
      keysFor(pattern, conventions).map((one) => redis.raw.keys(one.replaceAll('\\\\', '\\'))),
    );
    for (const backend of backends) {
      const { locks, tally } = backend.list({ ...everyLock, pattern }, forever);
      await collect(locks);
      expect(tally.read, glob).toBe(new Set(matched.flat()).size);
    }
  }
});

test('audit --sample-time limits the lock sample', async () => {
  await fillCache(5000);
  const audit = ['audit', '--target', redis.lab.target, '--check', 'R01', '--sample-time'];
  const limited = await fencepost([...audit, '1ms', '-o', 'json']);
  expect(limited.code).toBe(3);
  expect(limited.stdout).not.toContain('sawNoLock');
  await redis.raw.set('lock:order', '9f31c0aa55e2417d8b3c7e10d2f4a6b8', 'EX', 300);
  expect((await fencepost([...audit, '1m'])).code).toBe(0);
});
