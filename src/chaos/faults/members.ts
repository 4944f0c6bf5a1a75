/** The members of an etcd or ZooKeeper ensemble as faults see them: each asked directly, about itself. */
import { connect } from 'node:net';
import { FaultNotApplied } from '../../domain/errors.ts';
import type { Endpoint, Target } from '../../domain/target.ts';
import { etcdRole } from '../../systems/etcd/protocols/members.ts';
import type { DeploymentServers } from '../drivers/driver.ts';
import { requestTimeoutMs } from '../run/timing.ts';
import type { FaultContext, FaultPlace } from './fault.ts';

/** What one member says: it leads, it follows, or nothing (it is gone, or knows no leader). */
export type MemberRole = 'leader' | 'follower' | undefined;

export interface Member {
  readonly name: string;
  readonly endpoint: Endpoint;
}

type QueryRole = (target: Target, endpoint: Endpoint) => Promise<MemberRole>;

const askers: Readonly<Record<string, QueryRole>> = {
  etcd: (target, endpoint) => etcdRole(target, endpoint, requestTimeoutMs),
  zookeeper: queryZooKeeper,
};

export const minMembers = 3;

/** Why no fault can act on the members of an ensemble there; undefined: one can. */
export function withoutMembers({ protocol }: FaultPlace): string | undefined {
  if (askers[protocol.family] !== undefined) return undefined;
  return 'only etcd and ZooKeeper elect a leader';
}

export interface Ensemble {
  readonly target: Target;
  readonly servers: DeploymentServers;
  readonly members: readonly Member[];
  /** By name; asked of each member itself. */
  roles(): Promise<ReadonlyMap<string, MemberRole>>;
}

/** @throws {FaultNotApplied} unless the servers may be acted on, and are enough to lose one */
export function openEnsemble({ servers, protocol, target }: FaultContext): Ensemble {
  const request = askers[protocol.family];
  const members = servers?.all ?? [];
  if (servers === undefined || request === undefined || members.length < minMembers) {
    throw new FaultNotApplied(`there is no ensemble of ${minMembers} servers to act on`, {
      code: 'fault-not-applied',
      hint: 'name every member in the target, or run it on throwaway servers: --lab',
      definite: true,
    });
  }
  return {
    target,
    servers,
    members,
    async roles() {
      const roles = await Promise.all(members.map(({ endpoint }) => request(target, endpoint)));
      return new Map(members.map(({ name }, index) => [name, roles[index]]));
    },
  };
}

/** The one that leads and is followed by at least one other; undefined: nobody, or more than one. */
export function leaderIn(roles: ReadonlyMap<string, MemberRole>): string | undefined {
  const having = (role: MemberRole): readonly string[] =>
    [...roles].filter(([, one]) => one === role).map(([name]) => name);
  const [leader, ...others] = having('leader');
  return others.length === 0 && having('follower').length > 0 ? leader : undefined;
}

function queryZooKeeper(_: Target, { host, port }: Endpoint): Promise<MemberRole> {
  return new Promise((resolve) => {
    let text = '';
    const socket = connect({ host, port, timeout: requestTimeoutMs }, () => socket.write('srvr'));
    socket.setEncoding('utf8').on('data', (chunk: string) => (text += chunk));
    socket.on('timeout', () => socket.destroy());
    // The close that follows is what counts.
    socket.on('error', () => undefined);
    socket.once('close', () => {
      const mode = /^Mode: (\w+)/m.exec(text)?.[1];
      resolve(mode === 'leader' || mode === 'follower' ? mode : undefined);
    });
  });
}
