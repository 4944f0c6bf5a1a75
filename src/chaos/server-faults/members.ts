/** Gives faults direct access to each member of an etcd or ZooKeeper ensemble. */
import { notApplied } from '../../base/domain/errors.ts';
import { requestTimeoutMs } from '../protocol/timing.ts';
import type { ServerFaultContext, FaultPlace } from './fault.ts';
import type { MemberAccess, MemberRole } from '../protocol/system-traits.ts';
import type { ServerDriver } from '../drivers/server-driver.ts';
import { wholeServers } from './effects.ts';
import { minServers } from '../fault-table/server-faults.ts';

/** Returns the reason why member faults cannot run on this target, if any. */
export function withoutMembers({ support }: FaultPlace): string | undefined {
  if (support.members !== undefined) return undefined;
  return 'this fault requires etcd or ZooKeeper, which elect a leader';
}

export interface Ensemble {
  readonly access: MemberAccess;
  readonly servers: ServerDriver;
  /** Queries each member for its role. Keyed by member name. */
  roles(): Promise<ReadonlyMap<string, MemberRole>>;
}

/** @throws {FaultNotApplied} if server faults are not allowed or there are too few members */
export async function openEnsemble(context: ServerFaultContext): Promise<Ensemble> {
  const access = context.support.members;
  const servers = await wholeServers(context);
  const { target, members } = servers.source;
  if (access === undefined || members.length < minServers) {
    throw notApplied(
      `this fault requires a cluster of ${minServers} members`,
      'add members to the cluster, or use --lab',
    );
  }
  return {
    access,
    servers,
    async roles() {
      const roles = await Promise.all(
        members.map(({ endpoint }) => access.role(target, endpoint, requestTimeoutMs)),
      );
      return new Map(members.map(({ name }, index) => [name, roles[index]]));
    },
  };
}

/** Returns the leader if there is exactly one, and at least one follower. */
export function leaderIn(roles: ReadonlyMap<string, MemberRole>): string | undefined {
  const having = (role: MemberRole): readonly string[] =>
    [...roles].filter(([, one]) => one === role).map(([name]) => name);
  const [leader, ...others] = having('leader');
  return others.length === 0 && having('follower').length > 0 ? leader : undefined;
}
