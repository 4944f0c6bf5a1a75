/** What is skipped or cut short to save time must hide no violation. */
import { describe, expect, it } from 'vitest';
import { carts, sawBothTouches } from '../../e2e/app/carts.ts';
import { expectExit } from '../../helpers/app-harness.ts';

describe.each([
  ['postgres', ''],
  ['postgres', 'binds'],
  ['mysql', ''],
  ['mysql', 'binds'],
] as const)('%s %s', (type, variant) => {
  it('skips the pairs of two customers who use only their own rows', async () => {
    const { trials, equivalent } = await expectExit(0, carts(type, variant));
    const pairs = trials.filter(({ pair }) => pair).length;
    expect(pairs).toBeLessThan(5);
    expect(equivalent?.count).toBeGreaterThan(3 * pairs);
  });

  it('runs the pair in which a read differs only by a time', async () => {
    const { findings } = await expectExit(1, carts(type, `peeks ${variant}`, sawBothTouches));
    expect(findings[0]?.trial).toContain('+');
  });
});

it('skips pairs whose reads return the same, but not one that reads a later time', async () => {
  const spec = carts('postgres', 'peeks', sawBothTouches);
  const { findings, trials, equivalent } = await expectExit(1, spec);
  expect(findings[0]?.trial).toContain('+');
  expect(equivalent?.count).toBeGreaterThan(trials.filter(({ pair }) => pair).length);
});

it('sees a late write that only a value in a reply causes', async () => {
  const { trials } = await expectExit(1, carts('postgres', 'reports-late', 'SELECT 1 FROM seen'));
  const singles = trials.filter(({ pair, variant }) => !pair && !variant);
  const between = singles.filter(({ point }) => point.request.includes(' AS '));
  expect(new Set(between.map(({ outcome }) => outcome))).toEqual(new Set(['violated']));
});

it('starts the processes of a serial run in turn, if they load what the work writes', async () => {
  const { findings } = await expectExit(1, carts('postgres', 'loads'), '--fail-fast');
  expect(findings.map(({ invariant }) => invariant)).toEqual(['same-as-serial']);
});

it('does not end the turn of a request that repeats a query a few times', async () => {
  const { trials } = await expectExit(0, carts('postgres', 'rereads'), '--max-pairs', '0');
  expect(new Set(trials.map(({ blocked }) => blocked))).toEqual(new Set([undefined]));
});
