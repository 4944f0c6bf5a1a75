/** Deadlines other than the TTL of the lock's key. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { expectExit, fixture, renewingClient, pointId } from '../../helpers/app-harness.ts';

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
  const unpaused = trials.filter(({ variant }) => variant !== 'real-pause');
  expect(new Set(unpaused.map(({ expiry }) => expiry))).toEqual(new Set(['shortened']));
});

const firstPause = ['--fault', 'pause', '--fail-fast'];

it('waits for the lease if the fencing counter expires with it', async () => {
  const { findings } = await expectExit(1, scoredLock('counter-expires'), ...firstPause);
  expect(findings).toMatchObject([{ invariant: 'same-as-serial', fault: 'pause' }]);
  expect(findings[0]?.summary).toMatch(/tokens expired/);
});

it('asks whether work may be repeated once its marker has expired', async () => {
  const spec = scoredLock('marker-expires');
  const { problems } = await expectExit(3, spec, ...firstPause, '--max-pairs', '0');
  expect(problems.map(({ hint }) => hint).join()).toContain('cooldowns: ["granted"]');
});

it('finds that repeated work if an invariant forbids it', async () => {
  const run = 'test "$(redis-cli -u "$DATA_URL" GET balance)" != 20';
  const invariants = [{ command: { name: 'one-bonus', run } }];
  const { findings } = await expectExit(
    1,
    { ...scoredLock('marker-expires'), invariants },
    ...firstPause,
  );
  expect(findings).toMatchObject([{ invariant: 'one-bonus', fault: 'pause' }]);
});

function expiringKeys(variant: string) {
  const spec = scoredLock();
  const command = [process.execPath, fixture('expiring-keys.js'), ...variant.split(' ')];
  const invariants = spec.invariants.map(({ serial }) => ({
    serial: { ...serial, cooldowns: ['cooldown'] },
  }));
  return { ...spec, app: { ...spec.app, command }, invariants };
}

const afterLease = ['--fault', 'pause', '--fault', 'slow-holder', '--max-pairs', '0'];

it.each(['plain', 'counts', 'cooldown'])(
  'does not take an expired key for damage: %s',
  async (variant) => {
    const { trials } = await expectExit(0, expiringKeys(variant), ...afterLease);
    expect(trials.filter(({ warnings }) => warnings).map(({ fault }) => fault)).toEqual(
      expect.arrayContaining(['pause', 'slow-holder']),
    );
  },
);

const beforeAddition = ['--only', `pause:${pointId('INCRBY balance', 'data')}`];
const saved = (out: string, name = '') =>
  JSON.parse(readFileSync(join(out, 'latest', name), 'utf8')) as { baseline?: string };

it('saves a trial with the serial runs that explain it', async () => {
  const { out, trials } = await expectExit(0, expiringKeys('cooldown'), ...beforeAddition);
  const record = saved(out, trials[0]?.record);
  expect(record).toMatchObject({ outcome: 'passed', violations: [] });
  expect(saved(out, record.baseline)).toMatchObject({ spacedRuns: [{ order: 'AB' }] });
});

it('is inconclusive if the serial run with the same expiry does not finish', async () => {
  const report = await expectExit(3, expiringKeys('cooldown hangs-next-time'), ...beforeAddition);
  expect(report).toMatchObject({ codes: ['invariant-unchecked'], findings: [] });
  const record = saved(report.out, report.trials[0]?.record);
  expect(record).toMatchObject({ outcome: 'inconclusive', violations: [] });
});

it('does not take the expiry of a prepared key for damage', async () => {
  const prepare = [{ command: 'redis-cli -u "$DATA_URL" SET session 1 PX 3000' }];
  const { trials } = await expectExit(0, { ...expiringKeys('plain'), prepare }, ...afterLease);
  expect(trials.flatMap(({ warnings = [] }) => warnings).join()).toContain('session');
});

it.each(['lost-update', 'loses-ttl', 'racy-cooldown'])(
  'finds damage beside an expired key: %s',
  async (variant) => {
    const { findings } = await expectExit(1, expiringKeys(variant), ...afterLease, '--fail-fast');
    expect(new Set(findings.map(({ invariant }) => invariant))).toEqual(
      new Set(['same-as-serial']),
    );
  },
);

it('does not count a trial as compared if all its data has expired', async () => {
  const { trials } = await expectExit(0, expiringKeys('only-key'), ...afterLease);
  const isCompared = trials.map(({ exercised }) => exercised?.includes('same-as-serial'));
  expect(new Set(isCompared)).toEqual(new Set([true, false]));
  expect(isCompared).toEqual(trials.map(({ warnings }) => warnings === undefined));
});
