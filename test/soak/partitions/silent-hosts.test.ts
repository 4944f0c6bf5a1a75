/** Hosts that drop packets, on clusters in network namespaces. Requires root and nftables. */
import { expect, test } from 'vitest';
import { nsClusterForTest } from '../../helpers/nscluster-runs.ts';
import { nsKinds, type NsKind } from '../../helpers/nscluster.ts';
import { withFaults } from '../../helpers/shipped-scenarios.ts';
import { until } from '../../helpers/until.ts';

const owner = 'a1'.repeat(16);
const password = 's3cret-pw';

/** The context's `kill` drops all packets of a host, and its `start` lets them through again. */
async function startCluster(kind: NsKind) {
  const cluster = await nsClusterForTest(kind);
  cluster.edit('config.yaml', (text) =>
    text
      .replaceAll('nscluster kill', 'nscluster unplug')
      .replaceAll('nscluster start', 'nscluster plug'),
  );
  return cluster;
}

test.each(['sentinel', 'cluster'] as const)('primary-frozen passes on %s', async (kind) => {
  const { fencepost } = await startCluster(kind);
  const { code, output } = await fencepost('run', 'primary-frozen', '--allow', 'freeze-primary');
  expect(code, output).toBe(0);
});

test.each<[NsKind, string]>([
  ['sentinel', 'lose-primary'],
  ['etcd', 'change-leader'],
  ['zk', 'change-leader'],
])('core passes on %s', async (kind, fault) => {
  const { fencepost } = await startCluster(kind);
  const { code, output } = await fencepost('run', 'core', '--allow', `lose-replica,${fault}`);
  expect(code, output).toBe(0);
});

test.each<[NsKind, string, number]>([
  ['sentinel', 'lose-primary', 1],
  ['etcd', 'change-leader', 0],
])('the wallet on %s under %s exits %i', async (kind, fault, expected) => {
  const { bare, edit, fencepost } = await startCluster(kind);
  await bare('run', 'init');
  edit('wallet.yaml', (text) => withFaults(text, fault));
  const { code, output } = await fencepost('run', 'wallet.yaml', '--allow', fault);
  expect(code, output).toBe(expected);
  expect(output).not.toContain('INCONCLUSIVE');
});

/** The slot of `{b}` belongs to n1. */
const redisLock = {
  name: 'lock:{b}',
  create: `redis-cli -c -a ${password} -h 10.77.0.11 <<< $'SET lock:{b} ${owner} PX 900000\\nWAIT 2 2000'`,
};
const etcdctl = `etcdctl --endpoints 10.77.0.11:2379 --user root:${password}`;
const locks = {
  sentinel: redisLock,
  cluster: redisLock,
  etcd: {
    name: '/locks/b',
    create: `id=$(${etcdctl} lease grant 900 | cut -d' ' -f2); ${etcdctl} put /locks/b/$(printf %x 0x$id) ${owner} --lease $id`,
  },
  zk: {
    name: '/locks/b',
    create: `printf '%s\\n' 'addauth digest chaos:${password}' 'create /locks' 'create /locks/b' 'create -s /locks/b/lock- ${owner}' quit |
      java -cp "$ZK_CLASSPATH" org.apache.zookeeper.ZooKeeperMain -server 10.77.0.11:2181`,
  },
};

test.each(nsKinds.flatMap((kind) => ['freeze', 'split'].map((cut) => [kind, cut] as const)))(
  'ls, show and release use the majority of %s after a %s of the leader',
  async (kind, cut) => {
    const { act, edit, fencepost } = await startCluster(kind);
    const { name, create } = locks[kind];
    expect(await act('x', 'bash', '-c', create)).toMatchObject({ code: 0 });
    // Nothing can be discovered through a silent seed.
    if (kind === 'cluster' && cut === 'freeze')
      edit('config.yaml', (text) => text.replace('//10.77.0.11:6379', '$&,10.77.0.12:6379'));
    const leaders = async () => (await act('leader')).output.split('\n').filter(Boolean);
    const before = await leaders();
    const [lost = ''] = before;
    await act(cut, lost);
    await until(
      'another leader is elected',
      async () => (await leaders()).some((one) => !before.includes(one)),
      90_000,
    );
    await until(
      'show reads another server',
      async () => {
        const { code, output } = await fencepost('show', name, '--observe', 'off');
        return (
          code === 0 &&
          /^ +server +10\.77\.0\.1(\d)/m.exec(output)?.[1]?.includes(lost.slice(1)) === false
        );
      },
      90_000,
    );
    expect(await fencepost('ls')).toMatchObject({
      code: 0,
      output: expect.stringContaining(owner) as string,
    });

    const release = ['release', name, '--observe', 'off', '--reason', 'the holder is gone'];
    const [grant = ''] = /(?<=add --expect )\S+/.exec((await fencepost(...release)).output) ?? [];
    const overrides = ['cluster-healthy', 'no-renewal', 'owner-connection'].flatMap((guard) => [
      '--override',
      `${guard}=the host is known to be lost`,
    ]);
    const released = await fencepost(
      ...release,
      ...overrides,
      '--expect',
      grant,
      '--confirm',
      name,
      '--execute',
    );
    expect(released.code, released.output).toBe(0);
    expect(await fencepost('ls')).toMatchObject({
      code: 0,
      output: expect.not.stringContaining(owner) as string,
    });
  },
);
