import { expect, test } from 'vitest';
import { judgeTrial } from '../../../src/app-test/verdict/judge.ts';
import { Reference } from '../../../src/app-test/verdict/reference.ts';
import { trialFacts } from './fake-executor.ts';
import { tester, trialMs, type Program } from './serial-tester.ts';

const deposits: Program = (count) => ({
  tables: { balance: [{ value: 10 * count }], attempts: count > 0 ? [{ value: count }] : [] },
});
const usual = { exit: 0, writes: ['balance', 'attempts'] };
const { judge, resultOf, reference } = tester(deposits, usual);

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

test.each([
  ['left the same data', ['attempts'], 25, 'passed'],
  ['left the same data, but the key is no declared cooldown', ['attempts'], 25, 'inconclusive'],
  ['left other data', ['attempts'], 30, 'violated'],
  ['also outlasted another key', ['attempts', 'marker'], 25, 'violated'],
  ['saw no key expire', [], 25, 'violated'],
])('compares with a serial run that waited for an expiry, and %s', (_, names, value, outcome) => {
  const withBalance = (balance: number) =>
    resultOf({ balance: [{ value: balance }], attempts: [{ value: 1 }] }, [usual, usual], trialMs);
  const afterExpiryOf = names.map((name) => ({ channel: 'db', name }));
  const spacedRuns = [{ ...withBalance(value), order: 'AB', afterExpiryOf } as const];
  const result = { ...withBalance(25), expired: [{ channel: 'db', name: 'attempts' }] };
  const cooldowns = outcome === 'inconclusive' ? ['other'] : ['att*'];
  const serial = reference.baseline.serial.map((rule) => ({ ...rule, cooldowns }));
  const verdict = judgeTrial(
    trialFacts({ result }),
    new Reference({ ...reference.baseline, serial, spacedRuns }),
  );
  expect(verdict.outcome).toBe(outcome);
});
