import type { ServerLayout } from '../model/core.ts';
import type { Endpoint, Target, UrlScheme, TargetKind } from '../../base/domain/target.ts';
import type { ClusterAccess } from './cluster-access.ts';

/** What the common faults need to know about a lock system. */
export interface SystemTraits {
  /** Present if faults can act on its servers. */
  readonly cluster?: () => Promise<ClusterAccess>;
  /** Its topologies, if they differ in how they fail over. */
  readonly schemes?: readonly UrlScheme[];
  /** Present if the servers elect a leader. */
  readonly members?: MemberAccess;
  /** Clients keep their session alive on a dedicated connection, and may answer `renew` locally. */
  readonly renewsInBackground?: true;
  /** Topologies in which a client sends every operation to several independent servers. */
  readonly independentKinds?: readonly TargetKind[];
}

/** Undefined if the member does not answer or knows no leader. */
export type MemberRole = 'leader' | 'follower' | undefined;

export interface MemberAccess {
  role(target: Target, member: Endpoint, timeoutMs: number): Promise<MemberRole>;
  /** Transfers leadership without stopping a server. */
  moveLeader?(target: Target, from: Endpoint, to: Endpoint, timeoutMs: number): Promise<void>;
}

export function serverLayoutOf(support: SystemTraits, kind: TargetKind): ServerLayout {
  if (support.members !== undefined) return 'leader';
  return support.independentKinds?.includes(kind) === true ? 'independent' : 'primary';
}
