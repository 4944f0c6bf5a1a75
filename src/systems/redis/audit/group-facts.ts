/** What an audit reads of Redis servers that belong together: behind sentinels, in a cluster, or for Redlock. */
import type { Known } from '../../../domain/known.ts';
import type { RedisFacts } from './facts.ts';
import type { Text } from '../../../domain/text.ts';
import type { Check, TargetFacts } from '../../../audit/check.ts';

/** One of the servers. */
export interface RedisNode {
  /** `host:port`, as reached from here. */
  readonly endpoint: string;
  readonly facts: Known<RedisFacts>;
}

/** What one sentinel says of the primary. */
export interface SentinelStatus {
  /** `host:port`, as announced. */
  readonly primary: Text;
  readonly quorum: number;
  /** Sentinels that this one knows besides itself. */
  readonly others: number;
  /** Silence after which it calls the primary down. */
  readonly downAfterMs: number;
  /** What CKQUORUM answered: `OK …`, or why no failover is possible. */
  readonly ckquorum: Known<Text>;
}

export interface SentinelFacts extends TargetFacts {
  readonly kind: 'redis-sentinel';
  /** The primary. */
  readonly nodes: readonly RedisNode[];
  readonly sentinels: readonly {
    readonly sentinel: string;
    readonly word: Known<SentinelStatus>;
  }[];
}

/** One line of CLUSTER NODES. */
export interface ClusterLine {
  readonly id: string;
  readonly flags: readonly string[];
  /** Id of its primary; undefined of a primary. */
  readonly replicaOf: string | undefined;
  /** Slots on their way to or from another node, as `[93->-ID]`. Reported by the node itself only. */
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
