import { describe, expect, it } from 'vitest';
import { expectExit, mailer, pointId, trialBefore } from '../../helpers/app-harness.ts';

/** These tests never wait for it, and a busy machine cannot make it expire. */
const longLease = { env: { LEASE_MS: 60_000 }, app: { maxPause: '100ms' } };

describe('pause points', () => {
  it('drops reads whose number varies, and keeps such writes', async () => {
    const env = { ...longLease.env, INSTANCE: '${instance}' };
    const listed = await expectExit(0, mailer('uneven', { env }), '--list');
    expect(listed.background).toEqual(['lock GET feature:flags']);
    expect(listed.points.map(({ request }) => request)).toContain('SET heartbeat');
  });

  it('lets a renewed lease expire', async () => {
    const spec = mailer('timers', { env: { LEASE_MS: 4000 } });
    const trial = `pause:${pointId('POST /send', 'mail')}`;
    const report = await expectExit(0, spec, '--natural-expiry', '--only', trial);
    expect(report.trials).toMatchObject([{ expiry: 'natural', takeover: true }]);
  });

  it('reaches concurrent requests in any order', async () => {
    const { trials } = await expectExit(0, mailer('concurrent', longLease), '--max-pairs', '2');
    // Four stops with and without a real pause, and two pairs.
    expect(trials.map(({ outcome }) => outcome)).toEqual(Array(4 + 4 + 2).fill('passed'));
  });

  it('has a point in every round of a loop', async () => {
    const { points } = await expectExit(0, mailer('batch', longLease), '--list');
    expect(points.filter(({ request }) => request === 'SET item:*')).toHaveLength(50);
  });

  it.each([{}, { name: '*:42*' }])(
    'takes no counter or cache entry for the lock, with %o',
    async (lock) => {
      const report = await expectExit(
        0,
        mailer('counter cache', { ...longLease, lock: { system: 'redis', ...lock } }),
        '--list',
      );
      expect(report.lock.names).toEqual(['busy:42']);
    },
  );

  it('reports the trials in which B finds the work done as not reached', async () => {
    const report = await expectExit(0, mailer('flag check-first', longLease), '--max-pairs', '1');
    const [release, send] = [trialBefore(report, 'EVAL'), trialBefore(report, 'POST')];
    expect(report.trials.find(({ id }) => id === release)).toMatchObject({
      outcome: 'not-reached',
      takeover: false,
    });
    const pair = await expectExit(
      3,
      mailer('flag', longLease),
      '--only',
      `${release}+${send.replace('pause:', '')}`,
    );
    expect([pair.codes, pair.trials]).toMatchObject([['not-as-planned'], [{ takeover: true }]]);
  });
});
