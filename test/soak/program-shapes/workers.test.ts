/** Programs without a trigger. The soak group `engine` has more of their variants. */
import { expect, it } from 'vitest';
import { expectExit, service } from '../../helpers/app-harness.ts';

it('finds the built key of a queue, and waits until B recovers the job', async () => {
  const spec = service('queue-worker.js', 'no-key');
  const { lock, findings, confirmations } = await expectExit(1, spec, '--fail-fast');
  expect(lock.names).toEqual(['jobs:job7:lock']);
  expect(findings).toMatchObject([{ invariant: 'one-mail', expiry: 'natural' }]);
  expect(confirmations).toEqual([]);
});

it('runs a leader until its first renewal, in spite of heartbeats at its start', async () => {
  const spec = service('leader.js', 'blind-renewal', { app: { timeout: '8s' } });
  const { findings, points } = await expectExit(1, spec, '--fail-fast');
  expect(points.map(({ request }) => request)).toContain('INCR terms');
  expect(findings).toMatchObject([{ invariant: 'no-foreign-renewal' }]);
});
