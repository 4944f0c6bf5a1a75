import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Etcd3 } from 'etcd3';
import { describe, expect, it } from 'vitest';
import {
  example,
  expectExit,
  mailer,
  scratchFolder,
  startTest,
} from '../../helpers/app-harness.ts';
import { mailerOn } from '../../e2e/app/topology-apps.ts';
import { useLab } from '../../helpers/servers.ts';
import { fewTrials } from '../size.ts';

describe('lose-primary', () => {
  const fault = ['--fault', 'lose-primary', '--max-pairs', '1'];
  const env = { LEASE_MS: 600_000 };

  it('fails payout-job, and passes its fix', async () => {
    const { findings } = await expectExit(1, example('payout-job/faulty'), '--fail-fast');
    expect(findings).toMatchObject([
      { fault: 'lose-primary', invariant: 'balance-matches-ledger' },
    ]);
    await expectExit(0, example('payout-job/fixed'), ...fewTrials);
  });

  it('is required to find the payout-job bug, which a pause does not expose', async () => {
    await expectExit(0, example('payout-job/faulty'), '--fault', 'pause', '--max-pairs', '0');
  });

  it.each(['redis-sentinel', 'redis-cluster'])('follows the failover of %s', async (system) => {
    const { trials } = await expectExit(1, mailerOn(system, 'no-key', {}, env), ...fault);
    expect(trials.slice(0, 2)).toMatchObject([
      { outcome: 'violated', takeover: true },
      // A waits for the reply to its mail, so B sends another. The release of A reaches the promoted replica.
      { outcome: 'violated', takeover: true, delivered: true },
    ]);
  });

  it('passes a program that stops when WAIT fails', async () => {
    const { trials } = await expectExit(
      0,
      mailer('wait', { env, app: { maxPause: '1s' } }),
      ...fault,
    );
    expect(trials.find(({ point }) => point.channel === 'mail')?.outcome).toBe('not-reached');
  });
});

describe('change-leader', () => {
  const fault = ['--fault', 'change-leader'];

  it('passes a correct program on ZooKeeper', async () => {
    const { trials } = await expectExit(
      0,
      mailerOn('zookeeper'),
      ...fault,
      '--max-points',
      '1',
      '--max-pairs',
      '1',
    );
    expect(new Set(trials.map(({ outcome }) => outcome))).toEqual(new Set(['passed']));
  });

  describe('on a live target', () => {
    const servers = useLab({ system: 'etcd', members: 3 });

    it('requires the context, --allow and the permission key', async () => {
      const config = join(scratchFolder(), 'config.yaml');
      const contexts = { staging: { target: servers.target, chaos: 'allowed' } };
      writeFileSync(config, JSON.stringify({ version: 1, contexts }), { mode: 0o600 });
      const spec = mailerOn('etcd');
      const context = [...fault, '--config', config, '--context', 'staging', '--max-points', '1'];
      const allow = ['--allow', 'change-leader'];
      const exitOf = async (...args: string[]) => (await startTest(spec, ...args).ended).code;
      expect(await exitOf(...fault, ...allow, '--target', servers.target)).toBe(2);
      expect(await exitOf(...context)).toBe(2);
      expect(await exitOf(...context, ...allow)).toBe(5);
      const etcd = new Etcd3({
        hosts: servers.lab.servers.map(({ host, port }) => `${host}:${port}`),
      });
      await etcd.put('fencepost-chaos-until').value(new Date(Date.now() + 600_000).toISOString());
      etcd.close();
      const { out } = await expectExit(0, spec, ...context, ...allow);
      expect(existsSync(join(out, 'latest/permission.json'))).toBe(true);
    });
  });
});
