/** test/soak/safe-shortcuts/reuse-and-snapshots.test.ts has more kinds of state, and the other servers. */
import { expect, it } from 'vitest';
import { expectExit } from '../../helpers/app-harness.ts';
import { slots, wallet } from '../../e2e/app/wallet.ts';

it('runs a correct service in two sandboxes, without starting it for each trial', async () => {
  const { spec, starts, alive } = wallet('');
  const report = await expectExit(0, spec, '--fault', 'pause', '--max-pairs', '8', '--jobs', '2');
  expect(report.trials.filter(({ variant }) => variant !== 'real-pause')).toHaveLength(15);
  expect(report.speedHints).toEqual([]);
  expect(report.verdicts[0]).toMatchObject({ invariant: 'same-as-serial', verdict: 'held' });
  // The baselines start it four times, and the second sandbox twice.
  expect(starts()).toBeLessThan(report.trials.length);
  expect(await alive()).toEqual([]);
});

it('keeps a process that leaves its usual path only because its acquire has failed', async () => {
  const { spec } = wallet('always-releases');
  const { trials } = await expectExit(0, spec, '--fault', 'lock-request', '--jobs', '1');
  const failed = trials.filter(({ id, delivered }) => id.includes(':holder-error') && !delivered);
  expect(failed).toMatchObject([{ instances: [{ reused: true }, { reused: true }] }]);
});

it('runs no more trials for a poll whose reply takes time', async () => {
  const trialsOf = async (variants: string) =>
    (await expectExit(0, slots(variants).spec)).trials.map(({ id }) => id);
  const plain = await trialsOf('');
  expect(plain).toHaveLength(6);
  expect(await trialsOf('slow-poll')).toEqual(plain);
});

it('tests only the distinct schedules of the work, in processes with caches and loops', async () => {
  const { spec, starts } = slots('loops caches');
  const { trials, planned, equivalent, gapTexts, scope, stdout } = await expectExit(0, spec);
  const requests = planned
    .filter(({ variant, point }) => !variant && !point.isCommit)
    .map(({ point }) => point.request);
  expect(requests).toEqual([
    'SELECT * FROM banner',
    'SELECT * FROM footer',
    'UPDATE slot SET taken = taken + ? WHERE taken < ?',
  ]);
  // Only the updates conflict, so B either overtakes the update of A or does not.
  expect(trials.filter(({ variant, point }) => !variant && !point.isCommit)).toHaveLength(1);
  expect(equivalent?.points).toHaveLength(2);
  expect(stdout).not.toContain('not run');
  expect(scope).toMatchObject({ callers: 'one', ignored: [] });
  expect(gapTexts).toContainEqual(expect.stringContaining('SELECT * FROM site'));
  expect(starts()).toBeLessThanOrEqual(5);
});
