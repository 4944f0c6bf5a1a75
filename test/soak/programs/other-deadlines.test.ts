/** Deadlines other than the TTL of the lock's key. */
import { expect, it } from 'vitest';
import { expectExit, fixture, renewingClient, pointId } from '../../e2e/app/harness.ts';

function scoredLock(variant = '') {
  const spec = renewingClient();
  const command = [process.execPath, fixture('scored-lock.js'), variant];
  return { ...spec, app: { ...spec.app, command }, tolerate: [] };
}

it('takes the lease of a sorted set from its score, and keeps that alive for a waiter', async () => {
  const trial = `waiter:${pointId('ZREM mutex:bonus')}:long-wait`;
  const { trials } = await expectExit(0, scoredLock(), '--only', trial);
  expect(trials).toMatchObject([{ id: trial, outcome: 'passed' }]);
});

it('shortens the lease if no other key expires with it', async () => {
  const { trials } = await expectExit(0, scoredLock(), '--fault', 'pause', '--max-pairs', '0');
  expect(new Set(trials.map(({ expiry }) => expiry))).toEqual(new Set(['shortened']));
});

it.each(['counter-expires', 'marker-expires'])(
  'waits for the lease if another key expires with it: %s',
  async (variant) => {
    const { findings } = await expectExit(
      1,
      scoredLock(variant),
      '--fault',
      'pause',
      '--fail-fast',
    );
    expect(findings).toMatchObject([{ invariant: 'same-as-serial', fault: 'pause' }]);
  },
);
