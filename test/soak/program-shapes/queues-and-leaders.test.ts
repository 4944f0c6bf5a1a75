/** Queues, leaders and long leases, with small programs. The survey `public-software` has real ones. */
import { describe, expect, it } from 'vitest';
import { expectExit, mailer, service, trialBefore } from '../../helpers/app-harness.ts';
import { fewPairs } from '../size.ts';

describe('a queue', () => {
  it('has its built key found, and B is awaited although it looks at the job first', async () => {
    const spec = service('queue-worker.js', 'no-key peek');
    const { lock, findings, confirmations } = await expectExit(1, spec, '--fail-fast');
    expect(lock.names).toEqual(['jobs:job7:lock']);
    expect(findings).toMatchObject([{ invariant: 'one-mail', expiry: 'natural' }]);
    expect(confirmations).toEqual([]);
  });

  it('lets B run other jobs before it recovers that of A', async () => {
    const { trials } = await expectExit(
      0,
      service('queue-worker.js', 'two-jobs'),
      '--max-pairs',
      '0',
    );
    expect(trials.map(({ takeover }) => takeover)).toEqual([true, true, true, true]);
  });

  it('passes with an idempotent job', async () => {
    await expectExit(0, service('queue-worker.js'), '--fault', 'overlap,pause,crash', ...fewPairs);
  });

  it('is not blamed for a list of active jobs that has no expiry', async () => {
    const { lock, verdicts, trials } = await expectExit(0, service('queue-worker.js', 'no-lease'));
    expect(lock.names).toEqual(['jobs:active']);
    expect(trials[0]).toMatchObject({ outcome: 'passed', takeover: true });
    expect(verdicts).toContainEqual(
      expect.objectContaining({ invariant: 'lock-expires', verdict: 'not-exercised' }),
    );
  });

  it('violates lock-expires only if the lock is certain and B does not get the work', async () => {
    const stuck = service('queue-worker.js', 'no-lease no-recovery', { app: { takeover: '3s' } });
    expect((await expectExit(3, stuck)).codes).toEqual(['no-takeover']);
    const named = { ...stuck, lock: { system: 'redis', name: 'jobs:active' } };
    const { findings } = await expectExit(1, named, '--fail-fast');
    expect(findings).toMatchObject([{ invariant: 'lock-expires' }]);
  });
});

describe('a leader', () => {
  const app = { unit: 'term', period: '1s' };

  it('passes at-most-once with periodic requests that differ', async () => {
    const { verdicts } = await expectExit(0, service('leader.js', '', { app }), '--max-pairs', '0');
    expect(verdicts[0]).toMatchObject({ invariant: 'one-mail', verdict: 'held' });
  });

  it('runs until its first renewal, in spite of heartbeats at its start', async () => {
    const spec = service('leader.js', 'blind-renewal', { app });
    const { findings, points } = await expectExit(1, spec, '--fail-fast');
    expect(points.map(({ request }) => request)).toContain('INCR terms');
    expect(findings).toMatchObject([{ invariant: 'no-foreign-renewal' }]);
  });

  it('is watched only for a few periods if the file gives one, and has the same points', async () => {
    const pointsWith = async (keys: object) =>
      (await expectExit(0, service('leader.js', '', { app: keys }), '--list')).points;
    const usual = await pointsWith({ timeout: '8s' });
    const short = await pointsWith({ ...app, timeout: '1h' });
    expect(usual).not.toEqual([]);
    expect(short).toEqual(usual);
  });

  it('is not convicted because it has counted for longer than in a serial run', async () => {
    const serial = { name: 'same-as-serial', ignore: ['terms', 'workers:*', 'POST /send'] };
    const spec = service('leader.js', 'counts', { app, invariants: [{ serial }] });
    const { findings, problems } = await expectExit(
      3,
      spec,
      '--max-points',
      '1',
      '--max-pairs',
      '0',
    );
    expect(findings).toEqual([]);
    expect(problems[0]?.message).toMatch(/how often its work runs: .*ticks/);
  });

  it('exits 3 if a job is rarer than the period in the file', async () => {
    const keys = { unit: 'term', period: '100ms' };
    const { codes } = await expectExit(3, service('leader.js', 'rare-report', { app: keys }));
    expect(codes).toEqual(['unit-differs']);
  });
});

describe('a long lease', () => {
  it.each([
    ['long-lease', 3_600_000, []],
    ['deadline', 100_000, ['--deadline', '90s']],
  ])('is not awaited (%s)', async (unrepeated, LEASE_MS, options) => {
    const spec = mailer('flag no-key deadline', { env: { LEASE_MS } });
    const listed = await expectExit(0, spec, '--list');
    const only = (text: string) => ['--only', trialBefore(listed, text), ...options];
    const sent = await expectExit(1, spec, ...only('POST /send'));
    expect(sent.findings).toMatchObject([{ expiry: 'shortened', confirmed: true, unrepeated }]);
    const checked = await expectExit(3, spec, ...only('GET template'));
    expect(checked.findings).toMatchObject([{ confirmed: false, unrepeated }]);
    expect(checked.codes).toEqual(['shortened-lease-only']);
  });

  it('checks the data before A resumes, because A then writes again', async () => {
    const value = { name: 'once', run: 'redis-cli -u ${lock.url} GET busy:42:fence', value: 1 };
    const spec = mailer('check-first counter flag', {
      env: { LEASE_MS: 3_600_000 },
      invariants: [{ command: value }],
    });
    const trial = trialBefore(await expectExit(0, spec, '--list'), 'INCR');
    const { findings } = await expectExit(1, spec, '--only', trial);
    expect(findings).toMatchObject([{ alreadySent: true, unrepeated: 'long-lease' }]);
  });
});
