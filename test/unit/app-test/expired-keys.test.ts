import { expect, test } from 'vitest';
import { tester, trialMs, type Program } from './serial-tester.ts';

const deposits: Program = (count) => ({
  tables: { balance: [{ value: 10 * count }], attempts: count > 0 ? [{ value: count }] : [] },
});
const usual = { exit: 0, writes: ['balance', 'attempts'] };
const { judge, resultOf } = tester(deposits, usual);

test.each([
  ['the server reported its expiry', 20, 'attempts', false, 'passed'],
  ['another key expired', 20, 'cache', false, 'violated'],
  ['it came back without a TTL', 20, 'attempts', true, 'violated'],
  ['other data is damaged too', 10, 'attempts', false, 'violated'],
])('judges a counter that began again if %s', (_, value, name, persists, outcome) => {
  const tables = { balance: [{ value }], attempts: [{ value: 1 }] };
  const { changes, ...rest } = resultOf(tables, [usual, usual], trialMs);
  const result = {
    ...rest,
    changes: changes.map((table) => ({ ...table, persists })),
    expired: [{ channel: 'db', name }],
  };
  expect(judge(tables, usual, usual, { result }).outcome).toBe(outcome);
});
