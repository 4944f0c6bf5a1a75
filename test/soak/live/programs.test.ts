/** Every server fault of `test` on Redis 8, etcd 3.6 and ZooKeeper. */
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { mailerOn } from '../../e2e/app/topology-apps.ts';
import { describeConcurrently } from '../../helpers/concurrent-suites.ts';
import { inShell } from '../../helpers/fencepost.ts';
import {
  appFile,
  documentedAccount,
  expectOn,
  payoutJob,
  useStaging,
} from '../../helpers/live-runs.ts';

/** The program leaves its keys on the cluster, so each later test requires consent. */
const consent = ['--allow-writes', 'lock'];
const only = (fault: string) => [
  '--fault',
  fault,
  '--allow',
  fault,
  '--max-pairs',
  '0',
  ...consent,
];

/** A trial that shortens the lease is repeated with a real pause. */
function passedAtOnePoint(fault: string) {
  const trial = { fault, outcome: 'passed' };
  const shortensLease = ['lose-replica', 'change-leader'].includes(fault);
  return shortensLease ? [trial, { ...trial, variant: 'real-pause' }] : [trial];
}

for (const kind of ['sentinel', 'cluster', 'moving'] as const) {
  describeConcurrently(kind, () => {
    const account = documentedAccount(kind);
    const rules = `${account.rules ?? ''} +@read -keys ~*{payout}`;
    const staging = useStaging(kind, { ...account, rules, newer: true, aof: kind === 'cluster' });

    test('lose-primary finds a lost update', async () => {
      const file = payoutJob(staging(), 'faulty');
      const { findings } = await expectOn(
        staging(),
        1,
        'test',
        file,
        ...only('lose-primary'),
        '--fail-fast',
      );
      expect(findings).toMatchObject([
        { fault: 'lose-primary', invariant: 'balance-matches-ledger' },
      ]);
    });

    test('lose-primary passes its fix, with the announced kills, and the checklist takes that', async () => {
      // In the folder of the servers, their own writes would make the test stale.
      const file = payoutJob({ folder: mkdtempSync(join(staging().folder, 'app-')) }, 'fixed');
      const { stderr, kills, cluster, out } = await expectOn(
        staging(),
        0,
        'test',
        file,
        ...only('lose-primary'),
      );
      expect(stderr).toContain(`lose-primary: ${kills} kills`);
      expect(cluster).toMatchObject({ kills, problems: [] });
      const { stdout } = await inShell(
        `cd ${out}; fencepost checklist init --service payout >&2; fencepost checklist --runs . -o json`,
      );
      const { points } = JSON.parse(stdout) as { points: { id: string; sources: object[] }[] };
      expect(points.find(({ id }) => id === 'fault-tests')?.sources).toContainEqual(
        expect.objectContaining({ source: 'test payout-job (lose-primary)', state: 'ok' }),
      );
    });

    // scenarios.test.ts has each of these faults on each topology.
    const others = {
      sentinel: ['failover'],
      cluster: ['crash-primary', 'freeze-primary'],
      moving: ['lose-replica'],
    }[kind];
    test.each(others)('%s passes the fix', async (fault) => {
      const file = payoutJob(staging(), 'fixed');
      const { trials } = await expectOn(
        staging(),
        0,
        'test',
        file,
        ...only(fault),
        '--max-points',
        '1',
      );
      expect(trials).toMatchObject(passedAtOnePoint(fault));
      expect(trials?.[0]?.point.writes).toBe(true);
    });
  });
}

for (const kind of ['etcd', 'zookeeper'] as const) {
  describeConcurrently(kind, () => {
    const staging = useStaging(kind, { newer: true });

    // A replica stays down between trials.
    test.each([
      ['lose-replica', 1],
      ['change-leader', 2],
    ])('%s passes a correct program', async (fault, killCount) => {
      const file = appFile(staging().folder, mailerOn(kind));
      const { trials, kills } = await expectOn(
        staging(),
        0,
        'test',
        file,
        ...only(fault),
        '--max-points',
        '1',
      );
      expect([kills, trials]).toMatchObject([killCount, passedAtOnePoint(fault)]);
    });
  });
}
