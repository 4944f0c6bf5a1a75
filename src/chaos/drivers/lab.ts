/** Driver of throwaway servers: one lab for each cell, gone with it. */
import type { TargetKind } from '../../domain/target.ts';
import type { Lab, LabTopology } from '../../lab/lab.ts';
import { defaultMembers } from '../../lab/lab-spec.ts';
import { startLab } from '../../lab/start-lab.ts';
import type { Driver, DeploymentServers } from './driver.ts';
import { moveAddress, type MovedAddress } from './moved-address.ts';
import { parseTarget } from '../../systems/registry.ts';

/** What the lab starts, by kind of target. Sentinel and Cluster always come with replicas. */
const topologies: Readonly<Record<TargetKind, LabTopology>> = {
  redis: 'redis',
  'redis-sentinel': 'redis-sentinel',
  'redis-cluster': 'redis-cluster',
  redlock: 'redlock',
  etcd: 'etcd',
  zookeeper: 'zookeeper',
};

/** @param env tells where servers and records are */
export function labDriver(env: Readonly<Record<string, string | undefined>>): Driver {
  return {
    async open(kind, min, signal) {
      const system = topologies[kind] ?? 'redis';
      const members = Math.max(defaultMembers(system), min);
      const lab = await startLab({ system, members, tls: false, options: {} }, { env, signal });
      const moved: MovedAddress[] = [];
      return {
        target: parseTarget(lab.target),
        throwaway: true,
        logs: lab.servers.map(({ name, logFile }) => ({ name, file: logFile })),
        servers: labServers(lab, moved),
        adopt: (group) => {
          lab.adopt(group);
        },
        close: async () => {
          await Promise.all(moved.splice(0).map((one) => one.close()));
          await lab.stop();
        },
      };
    },
  };
}

/** The servers of a lab as faults see them. @param moved takes the addresses that were moved */
export function labServers(lab: Lab, moved: MovedAddress[]): DeploymentServers {
  return {
    all: lab.servers.map(({ name, host, port }) => ({ name, endpoint: { host, port } })),
    shared: false,
    kill: (name) => lab.kill(name),
    start: (name, how) => lab.start(name, how),
    moveAddress: async (from, to) => {
      moved.push(await moveAddress(from, to));
    },
  };
}
