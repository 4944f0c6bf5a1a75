/** The first example of the manual. The soak group `verdicts` runs the others. */
import { expect, it } from 'vitest';
import { example, exampleViolations, expectExit } from '../../e2e/app/harness.ts';

it('fails the order service, and passes its fixed version', async () => {
  const pause = ['--fault', 'pause', '--max-pairs', '0'];
  const { findings } = await expectExit(
    1,
    example('order-service/faulty'),
    ...pause,
    '--fail-fast',
  );
  expect(findings.map(({ invariant }) => invariant)).toEqual(exampleViolations['order-service']);
  await expectExit(0, example('order-service/fixed'), ...pause, '--max-points', '3');
});
