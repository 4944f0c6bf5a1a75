/** Properties of a target and the capabilities of this account. */
import type { Known } from '../../base/domain/known.ts';
import type { ServerView } from './lock.ts';

/** Whether an operation is possible. If not, the reason and the required permission or flag. */
export type Ability =
  | { readonly can: true }
  | { readonly can: false; readonly reason: string; readonly remedy?: string };

export interface Capabilities {
  /** Deleting locks with this account, on this server. */
  readonly release: Ability;
  /** Atomically replacing a record with the operator's. */
  readonly hold: Ability;
  /** Ending the owner's whole session or lease. */
  readonly endSession: Ability;
  /** A history kept by the server itself. */
  readonly history: Ability;
  /** Seeing client connections or sessions. */
  readonly clients: Ability;
  /** Seeing waiters, if the convention stores them. */
  readonly waiters: Ability;
}

export interface ServerInfo {
  /** Product and version, e.g. `Redis 7.0.15`. */
  readonly version: Known<string>;
  /** `standalone`, `primary with 2 replicas`, `ensemble of 3` … */
  readonly topology: Known<string>;
  /** Run id, etcd cluster id or ZooKeeper ensemble fingerprint: proves which cluster this is. */
  readonly clusterId: Known<string>;
  /** Set if a failover changes `clusterId`. See `Backend.lineage`. */
  readonly lineage?: readonly string[];
  /** The server that handles writes, and its role. */
  readonly server: ServerView;
  /** Whether writes go to the writable side (primary, quorum with a leader). */
  readonly writable: Ability;
  /** A leader is present and no failover is in progress. `can: false` gives the reason. */
  readonly healthy: Known<Ability>;
  /** Server wall clock minus ours. For display only: no decision uses it. */
  readonly clockOffsetMs: Known<number>;
  readonly capabilities: Capabilities;
}
