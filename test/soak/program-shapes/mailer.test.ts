import { createServer } from 'node:http';
import { describe, expect, it, onTestFinished } from 'vitest';
import { listenOnLoopback } from '../../../src/chaos/proxy/listen.ts';
import { expectExit, mailer, trialBefore } from '../../helpers/app-harness.ts';

/** For tests that never wait for the lease: a busy machine cannot make this one expire. */
const longLease = { env: { LEASE_MS: 60_000 } };

describe('lock bugs', () => {
  it.each([
    ['late-ttl', 'lock-expires'],
    ['blind-renewal', 'no-foreign-renewal'],
    ['constant-token', 'no-foreign-release'],
    ['getset blind-release', 'no-foreign-release'],
    ['flag no-key timestamp', 'one-mail'],
  ])('%s violates %s', async (variants, invariant) => {
    const report = await expectExit(1, mailer(variants), '--fail-fast');
    expect(report.findings).toMatchObject([{ invariant, confirmed: true }]);
  });

  it('is inconclusive if A and B have the same owner only because they share a host', async () => {
    const { problems } = await expectExit(3, mailer('host-token'));
    expect(problems.map(({ message }) => message).join()).toContain('share a host name');
    await expectExit(1, mailer('host-token blind-release'), '--fail-fast');
  });

  it('is inconclusive if a local deadline check fails only with a shortened lease', async () => {
    const spec = mailer('flag no-key deadline', { env: { LEASE_MS: 4000 } });
    const trial = trialBefore(await expectExit(0, spec, '--list'), 'GET template');
    const report = await expectExit(3, spec, '--only', trial);
    expect(report.codes).toEqual(['shortened-lease-only']);
    expect(report.confirmations).toMatchObject([{ outcome: 'passed', expiry: 'natural' }]);
  });

  it('does not convict for the data of such a check if the lease is too long to wait for', async () => {
    const invariants = [{ serial: { name: 'same-as-serial' } }];
    const env = { LEASE_MS: 3_600_000 };
    const spec = mailer('flag deadline tally', { env, invariants });
    const trial = trialBefore(await expectExit(0, spec, '--list'), 'GET template');
    const report = await expectExit(3, spec, '--only', trial);
    expect(report.codes).toEqual(['shortened-lease-only']);
  });
});

describe('services', () => {
  const url = 'http://127.0.0.1:${port}/';
  const kinds = {
    serve: { mode: 'service', ready: { http: url }, trigger: { http: url, method: 'POST' } },
    loop: { mode: 'service' },
  };

  it.each(Object.entries(kinds))(
    'tells a faulty service from a correct one: %s',
    async (variant, app) => {
      await expectExit(0, mailer(variant, { app }), '--max-pairs', '0');
      await expectExit(1, mailer(`${variant} flag no-key`, { app }), '--fail-fast');
    },
  );

  it('bounds a service that never releases its lock', async () => {
    const spec = mailer('leader', {
      app: { mode: 'service', timeout: '5s', maxPause: '100ms' },
      ...longLease,
    });
    const report = await expectExit(0, spec, '--max-pairs', '1');
    expect(report.points.map(({ occurrence }) => occurrence)).toEqual([1, 2]);
  });

  it('shows the error of an instance whose port is taken', async () => {
    const taken = await listenOnLoopback(createServer());
    onTestFinished(() => taken.close());
    const report = await expectExit(
      3,
      mailer('serve', { app: kinds.serve, env: { PORT: taken.endpoint.port } }),
      '--no-isolation',
    );
    expect(report.codes).toEqual(['program-crashed']);
    expect(report.stdout).toContain('EADDRINUSE');
  });
});
