/** The members of an etcd or ZooKeeper ensemble as faults see them: each asked directly, about itself. */
import type { Endpoint, Target } from '../../domain/target.ts';
import type { DeploymentServers } from '../drivers/driver.ts';
import { requestTimeoutMs } from '../run/timing.ts';
import type { ServerFaultContext, FaultPlace } from './fault.ts';
import { notApplied } from './not-applied.ts';
import type { MemberAccess, MemberRole } from './system-traits.ts';

export interface Member {
  readonly name: string;
  readonly endpoint: Endpoint;
}

export const minMembers = 3;

/** Why no fault can act on the members of an ensemble there; undefined: one can. */
export function withoutMembers({ support }: FaultPlace): string | undefined {
  if (support.members !== undefined) return undefined;
  return 'only etcd and ZooKeeper elect a leader';
}

export interface Ensemble {
  readonly access: MemberAccess;
  readonly target: Target;
  readonly servers: DeploymentServers;
  readonly members: readonly Member[];
  /** By name; asked of each member itself. */
  roles(): Promise<ReadonlyMap<string, MemberRole>>;
}

/** @throws {FaultNotApplied} unless the servers may be acted on, and are enough to lose one */
export function openEnsemble({ servers, support, target }: ServerFaultContext): Ensemble {
  const access = support.members;
  const members = servers?.all ?? [];
  if (servers === undefined || access === undefined || members.length < minMembers) {
    throw notApplied(
      `this fault requires a cluster of ${minMembers} members`,
      'list every member in the target, or use --lab',
    );
  }
  return {
    access,
    target,
    servers,
    members,
    async roles() {
      const roles = await Promise.all(
        members.map(({ endpoint }) => access.role(target, endpoint, requestTimeoutMs)),
      );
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
