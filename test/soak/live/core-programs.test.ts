/** `run core` with a faulty and a fixed program, on each kind of cluster. */
import { expect, test } from 'vitest';
import { mailerOn } from '../../e2e/app/topology-apps.ts';
import { tableRow } from '../../helpers/app-harness.ts';
import { describeConcurrently } from '../../helpers/concurrent-suites.ts';
import { appFile, expectOn, payoutJob, payoutSteps, useStaging } from '../../helpers/live-runs.ts';
import { cellsWith, fewPairs, isFullSoak } from '../size.ts';

const consent = ['--allow-writes', 'lock'];
const allowAll = ['--allow', 'lose-replica,lose-primary,change-leader', ...consent];

/** Most losses of the primary take place on temporary servers, and the others were announced. */
function expectFewKills({ trials = [], kills, stderr }: Awaited<ReturnType<typeof expectOn>>) {
  const losses = trials.filter(({ fault }) => fault === 'lose-primary');
  const onCluster = losses.filter(({ isInLab }) => isInLab !== true);
  const announced = [...stderr.matchAll(/(\d+) kills? \(about/g)].map(([, count]) => Number(count));
  expect(onCluster.length).toBeLessThan(losses.length);
  expect(kills).toBeGreaterThan(onCluster.length);
  expect(kills).toBeLessThanOrEqual(announced.reduce((sum, count) => sum + count, 0));
}

for (const kind of ['sentinel', 'cluster'] as const) {
  describeConcurrently(kind, () => {
    const staging = useStaging(kind, { aof: true });

    test.each([
      ['faulty', 1, 'VIOLATED'],
      ['fixed', 0, 'held'],
    ] as const)('the %s payout exits %i', async (version, exitCode, underPrimaryLoss) => {
      const file = payoutJob(staging(), version);
      const limits = kind === 'sentinel' && version === 'faulty' ? [] : fewPairs;
      const result = await expectOn(
        staging(),
        exitCode,
        'run',
        'core',
        file,
        ...allowAll,
        ...limits,
      );
      const { stdout, trials = [] } = result;
      const row = tableRow(stdout, 'balance-matches-ledger');
      expect(row).toEqual(cellsWith(limits, ['held', 'held', underPrimaryLoss]));
      expect(trials.filter(({ takeover }) => !takeover)).toEqual([]);
      expectFewKills(result);
    });

    // The rest does not depend on the topology.
    if (kind === 'cluster' && !isFullSoak) return;

    test('compares the trials on temporary servers with serial runs on the cluster', async () => {
      const file = payoutJob(staging(), 'fixed', {
        setup: [],
        prepare: payoutSteps,
        invariants: [{ serial: { name: 'same-as-serial', ignore: ['wallet.fence', 'fence:*'] } }],
      });
      const few = ['--max-points', '2', '--max-pairs', '1'];
      expectFewKills(await expectOn(staging(), 0, 'run', 'core', file, ...allowAll, ...few));
    });

    test.each([[['run', 'core']], [['test']]])(
      '%j does not pass without permission for the server faults',
      async (command) => {
        const file = payoutJob(staging(), 'faulty', { faults: undefined });
        const { stdout, kills } = await expectOn(
          staging(),
          3,
          ...command,
          file,
          ...consent,
          '--max-points',
          '1',
          '--max-pairs',
          '0',
        );
        const row = tableRow(stdout, 'balance-matches-ledger').slice(0, 3);
        expect([row, kills]).toEqual([
          [expect.stringMatching(/^held/), 'not permitted', 'not permitted'],
          0,
        ]);
      },
    );
  });
}

for (const kind of ['etcd', 'zookeeper'] as const) {
  describeConcurrently(kind, () => {
    const staging = useStaging(kind);

    test.each([
      ['no-key', 1, 'VIOLATED'],
      ['', 0, 'held'],
    ])('the mailer %j exits %i', async (variant, exitCode, cell) => {
      const file = appFile(staging().folder, mailerOn(kind, variant));
      const { stdout } = await expectOn(
        staging(),
        exitCode,
        'run',
        'core',
        file,
        ...allowAll,
        ...fewPairs,
      );
      expect(tableRow(stdout, 'one-mail')).toEqual(cellsWith(fewPairs, [cell, cell, cell]));
    });
  });
}
