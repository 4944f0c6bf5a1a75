/**
 * Decides whether a whole cluster goes on serving locks without some of its servers. Plans for a
 * context or a Compose file ask in advance, and the server driver asks again before each command.
 */
import { amount } from '../../base/domain/amount.ts';
import { valueOf } from '../../base/domain/known.ts';
import type { ClusterHealth, ReplicaSet } from './cluster-access.ts';

/** Why a cluster would not survive, or why that is unknown. */
export interface Hazard {
  readonly kind: 'no-quorum' | 'no-failover' | 'loses-data' | 'unknown';
  readonly reason: string;
  readonly remedy: string;
}

/** A server that is killed, frozen, isolated or under a custom fault. */
export interface AbsentServer {
  readonly name: string;
  readonly isKilled: boolean;
}

export function isMajority(count: number, total: number): boolean {
  return 2 * count > total;
}

export function replicaSetsOf({ shards, replicaSet }: ClusterHealth): readonly ReplicaSet[] {
  return shards ?? (replicaSet === undefined ? [] : [replicaSet]);
}

export interface FailoverMeans {
  readonly canFreeze: boolean;
  readonly canPromote: boolean;
  /** The context does not accept the loss of all data. */
  readonly protectsData: boolean;
}

/** Empty if the cluster survives. */
export function hazardsWithout(
  health: ClusterHealth,
  absent: readonly AbsentServer[],
): readonly Hazard[] {
  const names = absent.map(({ name }) => name);
  // Replicas are frozen only to delay replication, and count for writes until their lag shows.
  const killed = absent.filter(({ isKilled }) => isKilled).map(({ name }) => name);
  return [
    electionHazard(health, names),
    ...replicaSetsOf(health).map((set) =>
      names.includes(set.primary) ? failoverHazard(set) : writeHazard(set, killed),
    ),
  ].filter((hazard) => hazard !== undefined);
}

/** Why this primary can restart before it is replaced. It may then be empty, whatever it reports now. */
export function restartRisk(
  { replicas }: Pick<ReplicaSet, 'replicas'>,
  { canFreeze, canPromote }: FailoverMeans,
): Omit<Hazard, 'kind'> | undefined {
  if (replicas.length === 0)
    return { reason: 'it has no known replica', remedy: 'add a replica to `servers`' };
  if (!canPromote)
    return { reason: 'nothing promotes a replica', remedy: 'give each server a `promote` command' };
  if (canFreeze) return undefined;
  return {
    reason: 'a supervisor may restart it before the failover',
    remedy: 'give each server `freeze` and `thaw` commands',
  };
}

/**
 * Whether a primary with asynchronous replicas stays frozen until it has a successor, and is killed only then.
 * The plan and the fault both follow this.
 */
export function isKilledAfterFailover(
  set: Pick<ReplicaSet, 'replicas'>,
  means: FailoverMeans,
): boolean {
  return restartRisk(set, means) === undefined;
}

/** A destructive context accepts the risk of a restart, but not a loss that is certain. */
export function dataHazard(set: ReplicaSet, means: FailoverMeans): Hazard | undefined {
  const { primary, asynchronous } = set;
  const risk = restartRisk(set, means);
  if (risk === undefined || asynchronous === undefined) return undefined;
  const reason = `the kill of ${primary} can lose all data, because ${risk.reason}`;
  if (means.protectsData)
    return { kind: 'loses-data', reason, remedy: `${risk.remedy}, or set \`chaos: destructive\`` };
  const { hasLog, haveReplicasLogs } = asynchronous;
  if (hasLog && (haveReplicasLogs || !means.canPromote)) return undefined;
  const server = hasLog ? 'its successor' : 'it';
  return {
    ...risk,
    kind: 'loses-data',
    reason: `${reason}, and ${server} has no append-only file`,
  };
}

function electionHazard(health: ClusterHealth, absent: readonly string[]): Hazard | undefined {
  const voters = valueOf(health.voters) ?? [];
  const lost = voters.filter((name) => absent.includes(name));
  const left = voters.length - lost.length;
  if (lost.length === 0) return undefined;
  if (!isMajority(left, voters.length)) {
    return {
      kind: 'no-quorum',
      reason: `without ${lost.join(' and ')}, ${left} of ${amount(voters.length, 'voter')} would remain, which is no majority`,
      remedy: 'add a voting member; learners, observers and replicas do not vote',
    };
  }
  if (health.otherQuorumRule === undefined) return undefined;
  return {
    kind: 'unknown',
    reason: `the quorum is not a simple majority (${health.otherQuorumRule}), so the loss of one voter may stop the cluster`,
    remedy: 'check that a quorum remains without any one member',
  };
}

function failoverHazard({ primary, whyNoFailover }: ReplicaSet): Hazard | undefined {
  if (whyNoFailover === undefined) return undefined;
  return {
    kind: 'no-failover',
    reason: `no server can replace the primary ${primary}, because ${whyNoFailover}`,
    remedy: 'configure the servers so that a replica can be promoted',
  };
}

function writeHazard(
  { primary, replicas, spareReplicas }: ReplicaSet,
  killed: readonly string[],
): Hazard | undefined {
  const lost = replicas.filter((name) => killed.includes(name));
  if (lost.length === 0 || spareReplicas === undefined) return undefined;
  if (spareReplicas.kind !== 'known') {
    const { reason, remedy = 'check how many replicas a write requires' } = spareReplicas;
    return { kind: 'unknown', reason, remedy };
  }
  if (lost.length <= spareReplicas.value) return undefined;
  return {
    kind: 'no-quorum',
    reason: `without ${lost.join(' and ')}, ${primary} would have too few replicas to accept writes`,
    remedy: 'add a replica, or lower the number of replicas that a write requires',
  };
}
