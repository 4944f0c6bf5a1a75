/** The script, which runs first, convicts a faulty program. The group `background` asserts that of its programs too. */
import { expect, it } from 'vitest';
import { expectExit, fixture } from '../../helpers/app-harness.ts';

it.each([
  'verdicts/mysql-unchanged-row/paused',
  'reports/ttl-too-long/faulty',
  'timing/run-claim-token/faulty',
])('%s', async (program) => {
  const file = fixture(`${program}.yaml`);
  const { trials } = await expectExit(1, file, '--fault', 'pause', '--fail-fast');
  expect(trials.filter(({ variant }) => variant === 'real-pause')).toEqual([]);
});
