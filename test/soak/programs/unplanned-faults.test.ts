/** Damage that a trial has seen fails the test, also if the trial left its plan. */
import { expect, it } from 'vitest';
import { expectExit, fixture, pointId } from '../../e2e/app/harness.ts';

it('finds a lost update although an unrelated write is repeated late', async () => {
  const spec = {
    version: 1,
    name: 'status-job',
    app: {
      command: [process.execPath, fixture('status-job.js')],
      env: { DATA_URL: '${data.url}' },
    },
    dependencies: { data: { type: 'redis' } },
    invariants: [{ serial: { name: 'same-as-serial', ignore: ['status'] } }],
  };
  const { findings } = await expectExit(
    1,
    spec,
    '--only',
    `overlap:${pointId('SET balance', 'data')}`,
  );
  expect(findings).toMatchObject([{ invariant: 'same-as-serial', need: 'no-fault' }]);
});
