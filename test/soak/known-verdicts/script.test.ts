/** The script, which runs first, convicts each faulty program of the corpora that any `pause` trial convicts. */
import { expect, it } from 'vitest';
import { expectExit, fixture } from '../../helpers/app-harness.ts';
import { fileOf } from '../background/run.ts';

async function expectScriptConvicts(file: string) {
  const { trials } = await expectExit(1, file, '--fault', 'pause', '--fail-fast');
  expect(trials.filter(({ variant }) => variant === 'real-pause')).toEqual([]);
}

it.each([
  'verdicts/mysql-unchanged-row/paused',
  'reports/ttl-too-long/faulty',
  'timing/run-claim-token/faulty',
])('%s', async (program) => {
  await expectScriptConvicts(fixture(`${program}.yaml`));
});

it.each([
  'ack-with-credit/faulty',
  'batch/faulty',
  'batch/faulty-own-rule',
  'bonus/faulty',
  'elasticjob/faulty',
  'follow-up/faulty',
  'later-follow-up/faulty',
  'later-follow-up/faulty-no-delay',
  'menus/faulty',
  'menus/faulty-prefetch',
  'menus/faulty-two-tasks',
  'orders/faulty',
  'payouts/faulty',
  'reminders/faulty-once',
  'status-column/faulty',
  'status-column/faulty-own-rule',
  'two-jobs/faulty',
  'two-jobs/faulty-as-advised',
  'two-jobs/faulty-every-10s',
  'two-jobs/faulty-named',
])('%s', async (program) => {
  await expectScriptConvicts(await fileOf(program));
});
