/** An audit with password authentication. FENCEPOST_LAB_ETCD selects the etcd version. */
import { beforeAll, expect, test } from 'vitest';
import { enableUsers, rawEtcd } from '../../contract/systems/etcd/etcd-seeder.ts';
import { statusGate } from '../../contract/systems/etcd/status-gate.ts';
import { fencepost } from '../../helpers/fencepost.ts';
import { useLab } from '../../helpers/servers.ts';

const lab = useLab({ system: 'etcd', options: { 'bcrypt-cost': '4' } });

beforeAll(async () => {
  const raw = rawEtcd(lab.target);
  await enableUsers(raw, 'pw');
  raw.close();
});

test.each([
  ['directly', (url: string) => Promise.resolve(url)],
  ['when Status requires a token', statusGate],
])('root has permission for every check %s', async (_, route) => {
  const target = await route(lab.target.replace('//', '//root:pw@'));
  const { stdout } = await fencepost(['audit', '--target', target, '-o', 'json']);
  const { checks } = JSON.parse(stdout) as { checks: { id: string; state: string }[] };
  expect(checks.find(({ id }) => id === 'E12')).toMatchObject({ state: 'pass' });
  expect(JSON.stringify(checks.filter(({ state }) => state === 'unknown'))).not.toMatch(
    /root role|this account cannot read member status/,
  );
});
