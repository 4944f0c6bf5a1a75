/**
 * Audit data for a ZooKeeper ensemble: the status of each member in the target, and the sampled
 * locks. Denied or disabled queries produce unknown values.
 */
import type { Check, CommonFacts } from '../../../locks/audit/check.ts';
import type { Known } from '../../../base/domain/known.ts';
import type { Text } from '../../../base/domain/text.ts';

/** The state that a member reports. `member` is its `host:port`. */
export interface ZooKeeperMemberFacts {
  readonly member: string;
  /** `leader`, `follower`, `observer`, `standalone`, `read-only`. */
  readonly role: Known<string>;
  /** Set if the member is unreachable or not serving requests. */
  readonly trouble: string | undefined;
  /** `mntr` metrics without the `zk_` prefix, such as `outstanding_requests`. */
  readonly monitor: Known<ReadonlyMap<string, number>>;
  /** `conf` settings, such as `tickTime`. */
  readonly settings: Known<ReadonlyMap<string, Text>>;
  /** System properties without the `zookeeper.` prefix. Only the AdminServer reports them. */
  readonly properties: Known<ReadonlyMap<string, Text>>;
  /** The number of outstanding requests: the lower of two polls, half a second apart. */
  readonly outstanding: Known<number>;
  /** The monitoring interfaces that answered. */
  readonly interfaces: readonly ('AdminServer' | 'four-letter words')[];
  /** The target turns AdminServer requests off, so `interfaces` may be incomplete. */
  readonly adminSkipped?: boolean;
}

/** A session that holds or contends for a sampled lock. */
export interface SampledSession {
  /** `0x…` hex. */
  readonly id: Text;
  readonly timeoutMs: number;
}

/** The parent of a lock's contenders. Its ACL controls their deletion. */
export interface LockParent {
  readonly path: Text;
  /** The permissions of `world:anyone`, as a subset of `cdrwa`. */
  readonly anyone: string;
}

/** A node with lock parents below it. */
export interface LockFolder {
  readonly path: Text;
  readonly children: number;
  /** The number of children read, of which `empty` were empty. Small folders are not sampled. */
  readonly sampled: number;
  readonly empty: number;
}

/** A queue with waiters. `stranded` lists those that had no watch in two consecutive polls. */
export interface LockQueue {
  readonly lock: Text;
  readonly stranded: readonly string[];
}

export type ZooKeeperCheck = Check<ZooKeeperFacts>;

export interface ZooKeeperFacts extends CommonFacts {
  readonly kind: 'zookeeper';
  /** Whether the target has only loopback addresses, which other hosts cannot reach. */
  readonly local: boolean;
  /** The configured voting members. Empty for a standalone server. */
  readonly voters: Known<readonly string[]>;
  readonly members: readonly ZooKeeperMemberFacts[];
  /** Number of client connections by `ADDRESS at MEMBER`, of the members that reported. */
  readonly connections: Known<ReadonlyMap<string, number>>;
  readonly sessions: Known<readonly SampledSession[]>;
  readonly queues: Known<readonly LockQueue[]>;
  readonly parents: Known<readonly LockParent[]>;
  readonly folders: Known<readonly LockFolder[]>;
}
