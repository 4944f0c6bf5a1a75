/** Benchmarks `ls` on a cluster whose first member is stopped with SIGSTOP, against a whole one. */
import type { Lab, LabServer } from '../../src/chaos/lab/lab.ts';
import { untilTrue } from '../../src/base/platform/until-true.ts';
import { etcdRole } from '../../src/systems/etcd/protocols/members.ts';
import { queryRedis } from '../../src/systems/redis/lab/query.ts';
import { parseTarget } from '../../src/systems/registry.ts';
import { queryZooKeeper } from '../../src/systems/zookeeper/lab/plan.ts';
import { startTestLab } from '../helpers/lab.ts';
import {
  compare,
  type Bench,
  type BenchOptions,
  type Build,
  type Row,
  type Sample,
} from './bench.ts';
import { fencepost, measure } from './child.ts';

/** The default of `--connect-timeout`. */
const connectTimeoutMs = 1500;

interface Topology {
  readonly system: string;
  readonly members: number;
  url(hosts: string): string;
  /** Whether the cluster needs no election when this server is silent. */
  isSpare(server: LabServer, lab: Lab): Promise<boolean>;
}

const topologies: readonly Topology[] = [
  {
    system: 'redis-sentinel',
    members: 6,
    url: (hosts) => `redis+sentinel://${hosts}/mymaster`,
    isSpare: ({ name }) => Promise.resolve(name.startsWith('sentinel')),
  },
  {
    system: 'redis-cluster',
    members: 6,
    url: (hosts) => `redis+cluster://${hosts}`,
    isSpare: async ({ port }) => (await queryRedis(port, [['ROLE']])).includes('slave'),
  },
  {
    system: 'etcd',
    members: 3,
    url: (hosts) => `etcd://${hosts}`,
    isSpare: async (server, { target }) =>
      (await etcdRole(parseTarget(target), server, connectTimeoutMs)) === 'follower',
  },
  {
    system: 'zookeeper',
    members: 3,
    url: (hosts) => `zk://${hosts}?admin=off`,
    isSpare: async ({ port }) => (await queryZooKeeper(port, 'srvr')).includes('Mode: follower'),
  },
];

export const silentMember: Bench = {
  name: 'silent-member',
  about: 'ls with one silent member of three, beside ls with none, on each kind of cluster',
  async run(options) {
    const rows: Row[] = [];
    for (const topology of topologies) {
      const { system, members } = topology;
      const lab = await startTestLab({ system, members, tls: false, options: {} });
      try {
        rows.push(...(await compareOn(lab, topology, options)));
      } finally {
        await lab.stop();
      }
    }
    return rows;
  },
};

function compareOn(lab: Lab, topology: Topology, options: BenchOptions): Promise<readonly Row[]> {
  const list = async (build: Build, isSilent: boolean): Promise<Sample> => {
    const listed = (await sparesFirst(lab, topology)).slice(0, 3);
    const url = topology.url(listed.map(({ host, port }) => `${host}:${port}`).join(','));
    const silent = listed.slice(0, isSilent ? 1 : 0);
    for (const { name } of silent) await lab.signal(name, 'SIGSTOP');
    const sample = await measure(fencepost(build, ['ls', '--target', url]));
    for (const { name } of silent) await lab.signal(name, 'SIGCONT');
    return sample;
  };
  return compare(
    'silent-member',
    { name: 'ls, all members answer', measure: (build) => list(build, false) },
    [
      {
        name: `ls on ${topology.system}`,
        goal: { addedMs: connectTimeoutMs },
        measure: (build) => list(build, true),
      },
    ],
    options,
  );
}

/** Waits until the member that was silent has rejoined. */
async function sparesFirst(lab: Lab, topology: Topology): Promise<readonly LabServer[]> {
  const { servers } = lab;
  let spares: readonly LabServer[] = [];
  const hasSpares = async (): Promise<boolean> => {
    const answers = await Promise.all(servers.map((server) => topology.isSpare(server, lab)));
    spares = servers.filter((_, index) => answers[index]);
    return spares.length >= 2;
  };
  if (!(await untilTrue(hasSpares, 30_000))) throw new Error(`${topology.system} did not recover`);
  return [...new Set([...spares, ...servers])];
}
