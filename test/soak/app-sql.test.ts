import { expect, it } from 'vitest';
import { example, expectExit } from '../e2e/app/harness.ts';
import { payer } from '../e2e/app/sql-apps.ts';

it.each([
  ['a PostgreSQL lease row', payer('postgres'), payer('postgres', 'fixed'), 'paid-once'],
  ['a MySQL lease row', example('billing-job/faulty'), example('billing-job/fixed'), 'billed-once'],
  ['a MySQL dependency', payer('mysql', 'redis'), payer('mysql', 'redis', 'fixed'), 'paid-once'],
])('with %s, only the fixed program passes', async (_, faulty, fixed, invariant) => {
  const { findings } = await expectExit(1, faulty, '--fail-fast');
  expect(findings).toMatchObject([{ invariant, confirmed: true }]);
  await expectExit(0, fixed, '--max-pairs', '4');
});

it('finds a release that does not check the owner', async () => {
  const { findings } = await expectExit(1, payer('postgres', 'fixed', 'any-owner'), '--fail-fast');
  expect(findings).toMatchObject([{ invariant: 'no-foreign-release', confirmed: true }]);
});

it('passes a correct program under the other faults', async () => {
  await expectExit(
    0,
    payer('postgres', 'fixed'),
    '--fault',
    'crash,lose-reply,cut',
    '--max-pairs',
    '1',
  );
});
