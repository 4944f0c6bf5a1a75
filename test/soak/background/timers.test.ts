/** `test` gives the known verdict and cause for scheduled jobs: a batch, counters, two jobs in one service, ShedLock and ElasticJob. */
import { describe, expect, it } from 'vitest';
import { fewTrialsOf, isFullSoak } from '../size.ts';
import { run } from './run.ts';

const oneTrial = ['--max-points', '1', '--max-pairs', '0'];

describe('a timer', { timeout: 30 * 60_000 }, () => {
  it.each([
    ['batch/faulty', 'renewed-once'],
    ['batch/faulty-own-rule', 'renewed-once'],
    ['two-jobs/faulty', 'paid-once'],
    ['two-jobs/faulty-every-10s', 'paid-once'],
    ['two-jobs/faulty-named', 'paid-once'],
    ['two-jobs/faulty-as-advised', 'paid-once'],
    ['elasticjob/faulty', 'stock-returned-once'],
  ])('%s violates %s after a lost lease', async (program, invariant) => {
    const { findings, stdout, gapTexts, trials } = await run(1, program, '--fail-fast');
    expect(
      findings.find((one) => one.invariant === invariant),
      stdout,
    ).toMatchObject({ cause: { code: 'write-after-lease' } });
    // The script comes first, and is enough.
    expect(trials.filter(({ variant }) => variant === 'real-pause')).toEqual([]);
    expect(stdout).not.toContain('ignore:');
    // ElasticJob's flags are persistent nodes. It creates these ephemeral ones after a lost session.
    const lateLocks = gapTexts.filter((text) => text.includes('like a lock in a trial'));
    expect(lateLocks.filter((text) => !/\/instances\/|\/\d+\/failover /.test(text))).toEqual([]);
  });

  it.each(['faulty', 'faulty-scheduled'])(
    'lapsing-claim/%s is convicted, because the tick of B begins after the real pause',
    async (file) => {
      const options = ['--fault', 'pause', '--jobs', '1', ...oneTrial];
      const { findings } = await run(1, `lapsing-claim/${file}`, ...options);
      expect(findings).toMatchObject([
        { invariant: 'paid-once', trial: expect.stringMatching(/:real-pause$/) as string },
      ]);
    },
  );

  it('a set of servers whose first trial loses the primary has the random IDs of the baselines', async () => {
    const options = ['--fault', 'lose-primary', '--jobs', '2', '--max-points', '2'];
    const { stderr, trials } = await run(0, 'lapsing-claim/fixed', ...options, '--max-pairs', '0');
    expect(trials.map(({ outcome }) => outcome)).toEqual(Array(4).fill('passed'));
    expect(stderr).not.toContain('repeating');
  });

  it('batch/fixed passes, with points in its third row', async () => {
    const { findings, points } = await run(0, 'batch/fixed', ...fewTrialsOf('pause'));
    expect(findings).toEqual([]);
    expect(points.map(({ request }) => request).join()).toContain('SET bonus');
  });

  it('tick-backoff/fixed passes, because a later tick pays what a stale one left', async () => {
    const { findings } = await run(
      0,
      'tick-backoff/fixed',
      ...(isFullSoak ? [] : ['--fault', 'pause']),
    );
    expect(findings).toEqual([]);
  });

  it('tick-counters/fixed passes with the counters that detection lists', async () => {
    const { findings, gapTexts } = await run(
      0,
      'tick-counters/fixed',
      ...fewTrialsOf('overlap,pause'),
    );
    expect(findings).toEqual([]);
    expect(gapTexts.join('\n')).toMatch(/ignores .*stats:bonus\.skipped/);
  });

  it.each(['fixed', 'fixed-unique-owner'])('orders/%s passes in kept JVMs', async (file) => {
    const { findings, trials } = await run(
      0,
      `orders/${file}`,
      '--jobs',
      '1',
      ...fewTrialsOf('overlap,pause'),
    );
    expect(findings).toEqual([]);
    // B starts after a real pause.
    const started = trials
      .filter(({ variant }) => variant !== 'real-pause')
      .flatMap(({ instances }) => instances.filter(({ reused }) => !reused));
    expect(started.length).toBeLessThanOrEqual(3);
  });
});
