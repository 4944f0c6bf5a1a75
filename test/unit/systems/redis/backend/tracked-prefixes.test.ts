import { expect, test } from 'vitest';
import { parseText } from '../../../../../src/base/domain/text.ts';
import { everyLock } from '../../../../../src/locks/backend.ts';
import { selectConventions } from '../../../../../src/locks/conventions/convention-set.ts';
import { TrackedPrefixes } from '../../../../../src/systems/redis/backend/tracking/prefixes.ts';
import { redisConventions } from '../../../../../src/systems/redis/conventions/built-in.ts';

function tracked(pattern: string, ...found: readonly string[]): readonly string[] {
  const query = { ...everyLock, pattern: parseText(pattern) };
  const prefixes = new TrackedPrefixes(query, selectConventions(redisConventions, {}));
  for (const name of found.map(parseText)) prefixes.include(name, name);
  return prefixes.keys.map((key) => key.toString('latin1'));
}

test('takes the literal start of a pattern, also for derived keys', () => {
  expect(tracked('jobs:*:a')).toEqual(expect.arrayContaining(['jobs:', 'fencepost:{jobs:']));
  expect(tracked('\\xac\\xed*')).toContain('\xac\xed');
});

test.each(['*', '**', '?*', '[a-z]*', '*:lock'])(
  '%s never tracks the whole keyspace',
  (pattern) => {
    expect(tracked(pattern, '', '42')).not.toContain('');
  },
);

test.each([
  ['orders:42:lock', 'orders:'],
  ['app:locks:mail:daily', 'app:locks:'],
  ['/jobs/nightly', '/jobs/'],
  ['rebuild', 'rebuild'],
])('learns from %s the prefix %s', (name, prefix) => {
  expect(tracked('?*', name)).toContain(prefix);
});

test('keeps at most 16 prefixes, which do not overlap', () => {
  expect(tracked('?*', 'a:b:c', 'a:1').filter((one) => one.startsWith('a'))).toEqual(['a:']);
  expect(tracked('?*', ...Array.from({ length: 50 }, (_, at) => `t${at}:x`))).toHaveLength(16);
});
