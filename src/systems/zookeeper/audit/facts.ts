/**
 * What an audit reads of a ZooKeeper ensemble: the status of every member that the target names, and what
 * the tree reports about the sampled locks. What was refused or is switched off is unknown.
 */
import type { Check, CommonFacts } from '../../../audit/check.ts';
import type { Known } from '../../../domain/known.ts';
import type { Text } from '../../../domain/text.ts';

/** A member's own view, by `host:port`. */
export interface ZooKeeperMemberFacts {
  readonly member: string;
  /** `leader`, `follower`, `observer`, `standalone`, `read-only`. */
  readonly role: Known<string>;
  /** Set when the member does not serve, or does not answer. */
  readonly trouble: string | undefined;
  /** Numbers of `mntr` by name, without `zk_`: `outstanding_requests`. */
  readonly monitor: Known<ReadonlyMap<string, number>>;
  /** Lines of `conf` by name: `tickTime`, `secureClientPort`. */
  readonly settings: Known<ReadonlyMap<string, Text>>;
  /** System properties `zookeeper.*`, without that: `forceSync`. Only the AdminServer reports them. */
  readonly properties: Known<ReadonlyMap<string, Text>>;
  /** The number of outstanding requests: the lower of two polls, half a second apart. */
  readonly outstanding: Known<number>;
  /** The monitoring interfaces that answered. */
  readonly interfaces: readonly ('AdminServer' | 'four-letter words')[];
  /** The target turns AdminServer requests off, so `interfaces` may be incomplete. */
  readonly adminSkipped?: boolean;
}

/** A session that holds or contends for a sampled lock. */
export interface LockSession {
  /** `0x…` hex. */
  readonly id: Text;
  readonly timeoutMs: number;
}

/** The node that a lock's contenders lie in: its ACL says who may delete them. */
export interface LockParent {
  readonly path: Text;
  /** What `world:anyone` may do: letters of `cdrwa`. */
  readonly anyone: string;
}

/** A node with lock parents below it. */
export interface LockFolder {
  readonly path: Text;
  readonly children: number;
  /** How many of them were read (none where there are few), and how many of those are empty. */
  readonly sampled: number;
  readonly empty: number;
}

/** A queue with waiters; `stranded` are those that watched nothing in both of two polls. */
export interface LockQueue {
  readonly lock: Text;
  readonly stranded: readonly string[];
}

export type ZooKeeperCheck = Check<ZooKeeperFacts>;

export interface ZooKeeperFacts extends CommonFacts {
  readonly kind: 'zookeeper';
  /** Whether the target names loopback addresses only: nobody else reaches those. */
  readonly local: boolean;
  /** Members that vote, as the configuration lists them; empty for a server that stands alone. */
  readonly voters: Known<readonly string[]>;
  readonly members: readonly ZooKeeperMemberFacts[];
  /** Number of client connections by `ADDRESS at MEMBER`, of the members that reported. */
  readonly connections: Known<ReadonlyMap<string, number>>;
  readonly sessions: Known<readonly LockSession[]>;
  readonly queues: Known<readonly LockQueue[]>;
  readonly parents: Known<readonly LockParent[]>;
  readonly folders: Known<readonly LockFolder[]>;
}
