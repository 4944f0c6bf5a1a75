import { expect, test } from 'vitest';
import { shortArguments } from '../../../../src/systems/redis/backend/jobs/short-arguments.ts';

test.each([
  [[42, true, null], '42, true, null'],
  [['alice.smith@example.com'], '"alice.sm…"'],
  [[4_111_111_111_111_111], '41111111…'],
  [{ id: 7, password: 'hunter2' }, 'id: 7, password: ***'],
  [[{ apiKey: 'abc', user: { name: 'Alice' } }], '{apiKey: ***, user: {…}}'],
  [['\u001b[2J\n'], '"\\x1b[2J\\n"'],
  [[1, 2, 3, 4, 5, 6, 7], '1, 2, 3, 4, 5, 6, …'],
  [[], ''],
])('the arguments %j are shown as %s', (given, shown) => {
  expect(shortArguments(given)).toBe(shown);
});

test('arguments of any size and depth take at most 40 characters', () => {
  const deep: unknown = JSON.parse('['.repeat(100_000) + ']'.repeat(100_000));
  const wide = Array<string>(1000).fill('x'.repeat(1000));
  for (const given of [deep, wide]) expect(shortArguments(given)?.length).toBeLessThanOrEqual(40);
});
