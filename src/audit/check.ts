/** What a check is: a pure judgement over facts that were read before, with its remedy. */
import type { CheckDescription, Judgement } from '../domain/audit/audit-report.ts';
import type { Known } from '../domain/known.ts';
import type { LockSnapshot } from '../domain/lock/lock.ts';
import type { LockGroup, Threshold } from '../domain/audit/profile.ts';
import type { EtcdFacts } from '../systems/etcd/audit/facts.ts';
import type { RedisFacts } from '../systems/redis/audit/facts.ts';
import type {
  ClusterFacts,
  RedlockFacts,
  SentinelFacts,
} from '../systems/redis/audit/group-facts.ts';
import type { ServerFacts, SingleFacts } from '../domain/audit/server-facts.ts';
import type { Text } from '../domain/text.ts';
import type { ZooKeeperFacts } from '../systems/zookeeper/audit/facts.ts';

/** A bounded sample of the locks of the target. */
export interface LockSample {
  readonly locks: readonly LockSnapshot[];
  /** Keys that were read to find them. */
  readonly read: number;
  /** Of those, how many are no locks, and belong to none. */
  readonly others: number;
  /** Names of some records that are named like locks, and are in no known layout. */
  readonly alike: readonly Text[];
  /** Whether there is nothing beyond the sample. */
  readonly complete: boolean;
  /** Set if the sample covers only these key ranges, because the account may read no others. */
  readonly ranges?: readonly string[] | undefined;
}

/** All that checks may look at. */
export interface AuditFacts<S extends ServerFacts = ServerFacts> {
  readonly server: S;
  readonly locks: Known<LockSample>;
}

/** What latencies and lock lives are measured against, and what the profile says of the locks. */
export interface Limits {
  /** Lease that the locks are taken with: a pause of a tenth of it is too long. */
  readonly leaseMs: number;
  /** Who said so: `--lease`, a profile by its file; undefined: nobody, it is the usual one. */
  readonly leaseFrom?: string;
  /** Thresholds that the profile moves. */
  readonly overrides?: ReadonlyMap<Threshold, number>;
  /** What the profile declares of the locks; none where there is no profile. */
  readonly groups?: readonly LockGroup[];
}

/** Where to say how long the leases are, or who said so. */
export function leaseSource({ leaseFrom }: Limits): string {
  return leaseFrom ?? 'the usual one; --lease or `lease:` of a profile tells yours';
}

/** A threshold as the profile wants it, else its default. */
export function limit({ overrides }: Limits, threshold: Threshold): number {
  return overrides?.get(threshold) ?? threshold.value;
}

/** A check of one kind of service, or with the default of every kind. */
export interface Check<S extends ServerFacts = SingleFacts> extends CheckDescription {
  /** No I/O, no clock; the same facts give the same judgement. */
  judge(facts: AuditFacts<S>, limits: Limits): Judgement;
}

export type RedisCheck = Check<RedisFacts>;
export type SentinelCheck = Check<SentinelFacts>;
export type ClusterCheck = Check<ClusterFacts>;
export type RedlockCheck = Check<RedlockFacts>;
export type EtcdCheck = Check<EtcdFacts>;
export type ZooKeeperCheck = Check<ZooKeeperFacts>;
