/** `checklist --collect` and `run` on a cluster, without the opt-ins for its servers. */
import { expect, test } from 'vitest';
import { useStaging } from '../helpers/live-runs.ts';
import { walletGate } from '../helpers/release-gate.ts';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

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
