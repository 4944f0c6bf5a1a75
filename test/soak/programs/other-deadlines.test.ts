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
    expect(findings[0]?.summary).toMatch(/(?:tokens|granted) expired/);
  },
);

function expiringKeys(variant: string) {
  const spec = scoredLock();
  const command = [process.execPath, fixture('expiring-keys.js'), variant];
  return { ...spec, app: { ...spec.app, command } };
}

const afterLease = ['--fault', 'pause', '--fault', 'slow-holder', '--max-pairs', '0'];

it.each(['plain', 'counts'])('does not take an expired key for damage: %s', async (variant) => {
  const { trials } = await expectExit(0, expiringKeys(variant), ...afterLease);
  expect(trials.filter(({ warnings }) => warnings).map(({ fault }) => fault)).toEqual(
    expect.arrayContaining(['pause', 'slow-holder']),
  );
});

it('does not take the expiry of a prepared key for damage', async () => {
  const prepare = [{ command: 'redis-cli -u "$DATA_URL" SET session 1 PX 3000' }];
  const { trials } = await expectExit(0, { ...expiringKeys('plain'), prepare }, ...afterLease);
  expect(trials.flatMap(({ warnings = [] }) => warnings).join()).toContain('session');
});

it.each(['lost-update', 'loses-ttl'])('finds damage beside an expired key: %s', async (variant) => {
  const { findings } = await expectExit(1, expiringKeys(variant), ...afterLease, '--fail-fast');
  expect(new Set(findings.map(({ invariant }) => invariant))).toEqual(new Set(['same-as-serial']));
});

it('does not count a trial as compared if all its data has expired', async () => {
  const { trials } = await expectExit(0, expiringKeys('only-key'), ...afterLease);
  const isCompared = trials.map(({ exercised }) => exercised?.includes('same-as-serial'));
  expect(new Set(isCompared)).toEqual(new Set([true, false]));
  expect(isCompared).toEqual(trials.map(({ warnings }) => warnings === undefined));
});
