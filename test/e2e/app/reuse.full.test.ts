/** test/soak/engine/app-reuse.test.ts has more kinds of state, and the other servers. */
import { expect, it } from 'vitest';
import { carts, sawBothTouches } from './carts.ts';
import { expectExit } from './harness.ts';
import { lastTen, slots, wallet } from './wallet.ts';

it('runs a correct service in two sandboxes, without starting it for each trial', async () => {
  const { spec, starts, alive } = wallet('');
  const report = await expectExit(0, spec, '--fault', 'pause', '--max-pairs', '8', '--jobs', '2');
  expect(report.trials).toHaveLength(15);
  expect(report.speedHints).toEqual([]);
  expect(report.verdicts?.[0]).toMatchObject({ invariant: 'same-as-serial', verdict: 'held' });
  // The baselines start it four times, and the second sandbox twice.
  expect(starts()).toBeLessThan(report.trials.length);
  expect(await alive()).toEqual([]);
});

it('finds the same bug in a service with a cache, with and without reuse', async () => {
  const results = [];
  for (const reuse of [true, false]) {
    const { spec } = wallet('unchecked remembers-empty', { app: { reuse }, ...lastTen });
    const args = ['--fault', 'pause', '--max-pairs', '0', '--max-points', '4'];
    const { trials, confirmations, findings } = await expectExit(1, spec, ...args);
    const evidence = confirmations.find(({ id }) => id === findings[0]?.trial);
    expect(evidence?.instances.filter(({ reused }) => reused)).toEqual([]);
    expect(trials.some(({ shared }) => shared)).toBe(reuse);
    results.push(trials.map(({ id, outcome }) => [id, outcome]));
  }
  expect(results[0]).toEqual(results[1]);
});

it('tests only the distinct schedules of the work, in processes with caches and loops', async () => {
  const { spec, starts } = slots('loops caches');
  const { trials, planned, equivalent, notCovered, scope, stdout } = await expectExit(0, spec);
  const requests = planned.filter(({ variant }) => !variant).map(({ point }) => point.request);
  expect(requests).toEqual([
    'SELECT * FROM banner',
    'SELECT * FROM footer',
    'UPDATE slot SET taken = taken + ? WHERE taken < ?',
  ]);
  // Only the updates conflict, so B either overtakes the update of A or does not.
  expect(trials.filter(({ variant }) => !variant)).toHaveLength(1);
  expect(equivalent?.points).toHaveLength(2);
  expect(stdout).not.toContain('not run');
  expect(scope).toMatchObject({ callers: 'one', ignored: [] });
  expect(stdout).toMatch(/^Covered:$/m);
  expect(notCovered).toContainEqual(expect.stringContaining('SELECT * FROM site'));
  expect(starts()).toBeLessThanOrEqual(5);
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

it('skips pairs whose reads return the same, but not one that reads a later time', async () => {
  const spec = carts('postgres', 'peeks', sawBothTouches);
  const { findings, trials, equivalent } = await expectExit(1, spec);
  expect(findings[0]?.trial).toContain('+');
  expect(equivalent?.count).toBeGreaterThan(trials.filter(({ pair }) => pair).length);
});
