/** The script, which runs first, convicts each faulty program of the corpora that any `pause` trial convicts. */
import { expect, it } from 'vitest';
import { fixture, runTest } from '../../helpers/app-harness.ts';
import { fileOf } from '../background/run.ts';

async function expectScriptConvicts(file: string) {
  const { code, report } = await runTest(file, '--fault', 'pause', '--fail-fast');
  const isLate = report.trials.some(({ variant }) => variant === 'real-pause');
  expect({ code, isLate }).toEqual({ code: 1, isLate: false });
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
