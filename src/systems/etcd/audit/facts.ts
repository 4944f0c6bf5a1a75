/**
 * The facts that an audit reads from etcd: the status and metrics of each target member, and the
 * cluster's leases and users. A denied read leaves its fact unknown.
 */
import type { Check, CommonFacts } from '../../../locks/audit/check.ts';
import type { Known } from '../../../base/domain/known.ts';
import type { Text } from '../../../base/domain/text.ts';

/** An entry of the member list. */
export interface EtcdPeer {
  readonly learner: boolean;
}

/** The status that a member reports. */
export interface EtcdStatus {
  readonly version: Text;
  /** Hex. Undefined if the member sees no leader. */
  readonly leader: string | undefined;
  readonly dbSizeBytes: number;
  /** Raft entries that are committed, but not yet applied. */
  readonly behind: bigint;
}

/** One member of the target, by `host:port`. */
export interface EtcdMemberFacts {
  readonly member: string;
  readonly status: Known<EtcdStatus>;
  /** Samples of /metrics by name with labels: `etcd_server_has_leader`. */
  readonly metrics: Known<ReadonlyMap<string, number>>;
  /** This member's lease ids in hex, for each poll. A single member is polled only once. */
  readonly leases: Known<readonly (readonly string[])[]>;
}

export type EtcdCheck = Check<EtcdFacts>;

export interface EtcdFacts extends CommonFacts {
  readonly kind: 'etcd';
  /** Whether the audit's connection uses TLS, and a client certificate. */
  readonly encrypted: boolean;
  readonly certificate: boolean;
  readonly peers: Known<readonly EtcdPeer[]>;
  readonly members: readonly EtcdMemberFacts[];
  /** The active alarms, each with its member. */
  readonly alarms: Known<readonly string[]>;
  /** Whether unauthenticated requests succeed. */
  readonly openToAll: Known<boolean>;
  /** Keys on the leases of the sampled locks, by lease id in hex. */
  readonly leaseKeys: Known<ReadonlyMap<Text, readonly Text[]>>;
  /** Roles other than root that may write every key. */
  readonly wideRoles: Known<readonly Text[]>;
}
