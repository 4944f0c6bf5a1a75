/** Why detection got no answer from a service. */
import { expect, it } from 'vitest';
import { startFailure } from '../../../src/app-test/detect/probe.ts';
import type { Instance } from '../../../src/app-test/instance/instance.ts';
import { partial } from '../../helpers/partial.ts';

it.each([
  ['is still starting', false, false, '--deadline'],
  ['is slow to answer', true, false, '--deadline'],
  ['has exited', false, true, '--trigger'],
])('does not blame the port of a service that %s', (_, isReady, closed, flag) => {
  const { hint } = startFailure(
    partial<Instance>({
      ...{ summary: '', isReady, program: { closed, pids: () => [] } },
      process: { testbed: { file: { app: { timeout: 180_000 } } } },
    }),
  ).problem;
  expect(hint).toContain(flag);
  expect(hint).not.toContain('PORT');
});
