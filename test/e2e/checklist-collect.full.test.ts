/** `checklist --collect` and `run` on a cluster, without the opt-ins for its servers. */
import { expect, onTestFinished, test } from 'vitest';
import { payoutJob, useStaging } from '../helpers/live-runs.ts';
import { walletGate } from '../helpers/release-gate.ts';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pointIds } from '../../src/domain/audit/point-ids.ts';

const staging = useStaging('sentinel');
const collect = '--collect --context staging';

test('collects once, again after a change, and never passes without a failover', async () => {
  const { checklist, expectExit, saved, fix, folder } = await walletGate(staging(), 'expiry');
  await expectExit(2, 'checklist --context staging');
  await expectExit(
    2,
    `checklist --collect --target ${staging()
      .target.replace(/^[^:]+/, 'etcd')
      .replace(/\/\w+$/, '')}`,
  );
  const report = await checklist(3, collect);
  expect(report.points.filter(({ state }) => state !== 'answered')).toMatchObject([{ number: 12 }]);
  expect(report.coverage).toMatchObject([{ results: { expiry: 'held', failover: 'not-tested' } }]);
  expect(report.servers.join()).toMatch(/^redis\+sentinel:.*\(Redis \d/);
  const before = saved();
  await checklist(3, collect);
  expect(saved()).toEqual(before);
  fix();
  expect((await checklist(3)).coverage).toEqual([]);
  expect((await checklist(3, collect)).coverage).toEqual(report.coverage);
  writeFileSync(join(folder, 'typo.yaml'), 'version: 1\nname: typo\nap: {}\ninvariants: []\n');
  await checklist(2, collect);
  await expectExit(2, 'checklist --collect --context unknown');
  expect(readFileSync(join(folder, 'fencepost-runs/checklist.html'), 'utf8')).toContain(
    '<h1>No decision',
  );
  expect(staging().actions()).toEqual([]);
});

test('what the user named cannot be left out of a pass', async () => {
  const { expectExit } = await walletGate(staging(), 'expiry, lose-replica');
  const stdout = await expectExit(
    3,
    'run wallet.yaml replica-lost leader-changed --context staging -o json',
  );
  const { notApplicable } = JSON.parse(stdout) as {
    notApplicable: { scenario: string; requested?: true }[];
  };
  expect(notApplicable.map(({ scenario, requested }) => [scenario, requested])).toEqual([
    ['replica-lost', true],
    ['leader-changed', undefined],
    ['wallet.lose-replica', true],
  ]);
});

test('the audit reads the replicas that can be promoted, with the waivers beside the checklist', async () => {
  const { expectExit, checklist, folder } = await walletGate(staging(), 'expiry');
  const configure = (settings: string) =>
    staging().admin(['CONFIG', 'SET', ...settings.split(' ')], 'r3');
  const audit = 'audit --context staging --check R04';
  onTestFinished(async () => {
    await configure('maxmemory 0 replica-priority 100');
  });
  await configure('maxmemory 100mb maxmemory-policy allkeys-lru');
  await expectExit(1, audit);
  const expires = new Date(Date.now() + 86_400_000).toISOString().slice(0, 10);
  const waiver = { id: 'R04', scope: '*', reason: 'see OPS-88', owner: 'Storage', expires };
  writeFileSync(
    join(folder, 'fencepost.waivers.yaml'),
    JSON.stringify({ version: 1, waivers: [waiver] }),
  );
  expect(await checklist(3, `${collect} --deadline 1ms`)).toMatchObject({
    acceptedRisks: expect.arrayContaining([expect.stringContaining('R04')]) as string[],
    tested: [],
    remedy: `fencepost checklist ${collect}`,
  });
  await configure('replica-priority 0');
  await expectExit(0, audit);
});

test('a program is explored in the lab, and the cluster loses one replica', async () => {
  const { checklist, expectExit, folder } = await walletGate(staging(), 'expiry');
  rmSync(join(folder, 'wallet.yaml'));
  const file = payoutJob({ folder }, 'fixed');
  writeFileSync(file, readFileSync(file, 'utf8').replace('lose-primary', 'lose-replica'));
  // With every point signed, no other fault is required.
  const answers = pointIds.map((id) => `--answer ${id}=reviewed`).join(' ');
  await expectExit(
    0,
    `checklist init --force --service pay --context staging --who Payments --expires 2099-01-01 ${answers}`,
  );
  const { tested, points } = await checklist(0, `${collect} --allow lose-replica`);
  expect(tested).toMatchObject([
    { isSample: true, faults: ['lose-replica'] },
    { isSample: false, faults: ['lose-replica'] },
  ]);
  expect(points[0]?.observed).toEqual([expect.stringContaining('lock:{payout}')]);
  expect(
    staging()
      .actions()
      .filter((one) => one.startsWith('kill')),
  ).toHaveLength(1);
});
