/** The audit facts of Sentinel, Cluster and Redlock deployments. */
import type { Known } from '../../../base/domain/known.ts';
import type { RedisFacts } from './facts.ts';
import type { Text } from '../../../base/domain/text.ts';
import type { Check, TargetFacts } from '../../../locks/audit/check.ts';

/** One of the servers. */
export interface RedisNode {
  /** `host:port`, as reached from here. */
  readonly endpoint: string;
  readonly facts: Known<RedisFacts>;
}

/** One sentinel's view of the primary. */
export interface SentinelStatus {
  /** `host:port`, as announced. */
  readonly primary: Text;
  readonly quorum: number;
  /** The number of other sentinels that this one knows. */
  readonly others: number;
  /** The sentinel's `down-after-milliseconds`. */
  readonly downAfterMs: number;
  /** The CKQUORUM reply: `OK …`, or why a failover is impossible. */
  readonly ckquorum: Known<Text>;
}

export interface SentinelFacts extends TargetFacts {
  readonly kind: 'redis-sentinel';
  /** The primary. */
  readonly nodes: readonly RedisNode[];
  /** The replicas that can become the primary. */
  readonly standbys?: readonly RedisNode[];
  readonly sentinels: readonly {
    readonly sentinel: string;
    readonly word: Known<SentinelStatus>;
  }[];
}

/** One line of CLUSTER NODES. */
export interface ClusterLine {
  readonly id: string;
  readonly flags: readonly string[];
  /** The ID of its primary. Undefined for a primary. */
  readonly replicaOf: string | undefined;
  /** Migrating or importing slots, as `[93->-ID]`. A node reports only its own. */
  readonly moving: readonly string[];
}

export interface ClusterNodeFacts extends RedisNode {
  /** Fields of CLUSTER INFO. */
  readonly info: Known<ReadonlyMap<string, Text>>;
  readonly lines: Known<readonly ClusterLine[]>;
}

export interface ClusterFacts extends TargetFacts {
  readonly kind: 'redis-cluster';
  /** The primaries. */
  readonly nodes: readonly ClusterNodeFacts[];
  /** The replicas. */
  readonly standbys?: readonly RedisNode[];
}

export interface RedlockFacts extends TargetFacts {
  readonly kind: 'redlock';
  readonly nodes: readonly RedisNode[];
}

export type RedisGroupFacts = SentinelFacts | ClusterFacts | RedlockFacts;
export type TopologyFacts = RedisFacts | RedisGroupFacts;

export type SentinelCheck = Check<SentinelFacts>;
export type ClusterCheck = Check<ClusterFacts>;
export type RedlockCheck = Check<RedlockFacts>;
