/** What `run` and `test` find in a real partition, and what a script without fencepost finds. */
import { expect, test } from 'vitest';
import { mailerOn } from '../../e2e/app/topology-apps.ts';
import { appFile, payoutJob } from '../../helpers/live-runs.ts';
import { nsClusterForTest } from '../../helpers/nscluster-runs.ts';
import { scenarioFile } from '../../helpers/shipped-scenarios.ts';
import { sampleOf } from '../size.ts';

const trials = [
  '--fault',
  'partition',
  '--allow',
  'partition',
  '--max-pairs',
  '0',
  '--allow-writes',
  'lock',
];

test.each([
  ['sentinel', '', 'granted', 'violated'],
  ['sentinel', 'min-replicas-to-write 1', 'granted', 'violated'],
  ['cluster', '', 'granted', 'violated'],
  ['etcd', '', 'refused', 'held'],
  ['zk', '', 'refused', 'held'],
] as const)(
  'split-brain on %s %s agrees with a partition by hand',
  async (...[kind, redisConfig, a, verdict]) => {
    const { act, edit, expectExit } = await nsClusterForTest(kind, { redisConfig, newer: true });
    // The URL is only a way in.
    edit('config.yaml', (text) => text.replace(/(target: [^,\n]*)(?:,[\d.:]+)*/, '$1'));
    const { cells } = await expectExit(0, 'run', 'split-brain', '--allow', 'partition');
    expect(cells[0]?.main?.invariants).toMatchObject([{ verdict }, { verdict }]);
    expect(cells[0]?.main?.faults[0]?.isolation?.hasStopped).toBe(kind !== 'sentinel');
    expect(await act('x', 'split-by-hand')).toEqual({
      code: 0,
      output: `kept=busy A=${a} B=granted\n`,
    });
  },
);

const wallets = [
  ['sentinel', 1, 3],
  ['cluster', 1, 3],
  ['etcd', 0, 0],
  ['zk', 0, 0],
] as const;

test.each(sampleOf(wallets, 3))('the wallet on %s exits %i', async (kind, exitCode, violations) => {
  const outcomes = await (await nsClusterForTest(kind)).partitionWallet(exitCode);
  expect(outcomes.filter((one) => one !== 'passed')).toEqual(Array(violations).fill('failed'));
});

test('WAIT protects the lock', async () => {
  const { expectExit } = await nsClusterForTest('sentinel');
  const { cells } = await expectExit(
    0,
    'run',
    'split-brain',
    '--allow',
    'partition',
    '--matrix',
    'redis-wait-fenced',
  );
  expect(cells[0]?.main?.protection).toMatch(/^WAIT/);
});

test.each(['sentinel', 'cluster'] as const)(
  'a program on %s fails, and its fix passes',
  async (kind) => {
    const cluster = await nsClusterForTest(kind);
    const faulty = await cluster.expectExit(
      1,
      'test',
      payoutJob(cluster, 'faulty'),
      ...trials,
      '--fail-fast',
    );
    expect(faulty.findings).toMatchObject([
      { fault: 'partition', invariant: 'balance-matches-ledger' },
    ]);
    const fixed = await cluster.expectExit(
      0,
      'test',
      payoutJob(cluster, 'fixed'),
      ...trials,
      '--max-points',
      '2',
    );
    expect(fixed.trials[0]).toMatchObject({
      outcome: 'passed',
      takeover: true,
      isolation: { served: 'grants' },
    });
  },
);

test.each([
  ['etcd', 'etcd'],
  ['zk', 'zookeeper'],
] as const)(
  'a program on %s mails twice, unless it has an idempotency key',
  async (kind, system) => {
    const { folder, expectExit } = await nsClusterForTest(kind);
    for (const [variant, exitCode, outcome] of [
      ['no-key', 1, 'violated'],
      ['', 0, 'passed'],
    ] as const) {
      const report = await expectExit(
        exitCode,
        'test',
        appFile(folder, mailerOn(system, variant)),
        ...trials,
      );
      expect(report.trials).toContainEqual(expect.objectContaining({ outcome, takeover: true }));
    }
  },
);

test.each([
  ['3.4', 1, 'violated'],
  ['3.6', 0, 'held'],
])('a disk stall on etcd %s exits %i', async (version, exitCode, verdict) => {
  const { edit, expectExit } = await nsClusterForTest('etcd', { newer: version === '3.6' });
  const commands = ['begin', 'end', 'proof']
    .map((step) => `${step}: disk-stall ${step}`)
    .join(', ');
  edit('config.yaml', (text) => `${text}    faults: { disk-stall: { ${commands} } }\n`);
  const { cells } = await expectExit(
    exitCode,
    'run',
    scenarioFile('custom/stalled-leader'),
    '--allow',
    'disk-stall',
  );
  expect(cells[0]?.main?.invariants[0]).toMatchObject({ invariant: 'no-early-expiry', verdict });
});
