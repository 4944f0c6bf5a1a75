import { expect, it } from 'vitest';
import { expectExit } from '../../helpers/app-harness.ts';
import { lastTen, slots, wallet } from '../../e2e/app/wallet.ts';

it('finds the same bug in a service with a cache, with and without reuse', async () => {
  const results = [];
  for (const reuse of [true, false]) {
    const { spec } = wallet('unchecked remembers-empty', { app: { reuse }, ...lastTen });
    const args = ['--fault', 'pause', '--max-pairs', '0', '--max-points', '4', '--jobs', '1'];
    const { trials, confirmations, findings } = await expectExit(1, spec, ...args);
    const evidence = [...confirmations, ...trials].find(({ id }) => id === findings[0]?.trial);
    expect(evidence?.instances.filter(({ reused }) => reused)).toEqual([]);
    expect(trials.some(({ shared }) => shared)).toBe(reuse);
    results.push(trials.map(({ id, outcome }) => [id, outcome]));
  }
  expect(results[0]).toEqual(results[1]);
});

it('finds a race in work that follows the answer, and then keeps its processes', async () => {
  const { spec } = slots('answers-first racy');
  const { trials, findings } = await expectExit(1, spec, '--max-pairs', '0');
  expect(findings.map(({ invariant }) => invariant)).toEqual(['same-as-serial']);
  const outcomes = trials
    .filter(({ pair, variant }) => !pair && variant === 'same-process')
    .map(({ point, outcome }) => [point.request, outcome]);
  expect(Object.fromEntries(outcomes)).toEqual({
    'SELECT * FROM banner': 'passed',
    'SELECT free FROM vacancy': 'passed',
    'SELECT * FROM footer': 'violated',
    'UPDATE slot SET taken = taken + ?': 'violated',
  });
  expect(trials.filter(({ shared }) => shared).length).toBeGreaterThan(trials.length / 2);
});
