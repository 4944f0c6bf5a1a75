/** Every check, in the order of the output, and finding them by id. */
import { UsageError } from '../domain/errors.ts';
import { nearestName } from '../domain/nearest.ts';
import type { CheckDescription, Judgement } from '../domain/audit/audit-report.ts';
import type { RedisGroupFacts } from '../systems/redis/audit/group-facts.ts';
import type { FactsOf, ServerKind, SingleFacts } from '../domain/audit/server-facts.ts';
import type {
  AuditFacts,
  Check,
  ClusterCheck,
  EtcdCheck,
  Limits,
  RedisCheck,
  RedlockCheck,
  SentinelCheck,
  ZooKeeperCheck,
} from './check.ts';
import { knownLayouts, readOnlyAccount } from './any.ts';
import { etcdApplication, redisApplication, zooKeeperApplication } from './application.ts';
import { checkedFences } from './declared.ts';
import { fenceInUse, openCluster, wideRoles } from '../systems/etcd/audit/access.ts';
import { immortalKeys, leaseLength, sharedLeases } from '../systems/etcd/audit/leases.ts';
import {
  clusterSize,
  leaderChanges,
  leaseLists,
  oneLeader,
  supportedVersions,
} from '../systems/etcd/audit/members.ts';
import {
  alarms,
  applyLag,
  databaseSize,
  diskLatency,
  keptHistory,
} from '../systems/etcd/audit/storage.ts';
import { openAccess } from '../systems/redis/audit/access.ts';
import { persistence, replicasToWrite } from '../systems/redis/audit/durability.ts';
import { immortalLocks, longTtl } from '../systems/redis/audit/locks.ts';
import {
  evictedKeys,
  evictionPolicy,
  memoryHeadroom,
  sharedInstance,
} from '../systems/redis/audit/memory.ts';
import { fenced, leftovers, ownersNamed, tokens } from '../systems/redis/audit/owners.ts';
import { forkTime, idleConnections, slowCommands } from '../systems/redis/audit/pauses.ts';
import { boundedNames, fineLocks, holdsInLease, scoped, spreadTags, tagsTogether } from './keys.ts';
import {
  allSlots,
  noReadsWhenDown,
  oneSlot,
  replicated,
  restingSlots,
} from '../systems/redis/audit/cluster.ts';
import { shortTtl, steadyClock } from '../systems/redis/audit/clock.ts';
import { lastingFences } from '../systems/redis/audit/fence-keys.ts';
import { judgeEveryNode } from '../systems/redis/audit/group.ts';
import {
  clocksTogether,
  independent,
  majority,
  remembered,
  spread,
  wholeLocks,
} from '../systems/redis/audit/redlock.ts';
import {
  failoverInLease,
  failoverPossible,
  onePrimary,
  quorumMajority,
  sentinelCount,
} from '../systems/redis/audit/sentinels.ts';
import { dangerousRights } from '../systems/redis/audit/users.ts';
import { lockRole, supportedVersion } from '../systems/redis/audit/server.ts';
import { openParents, operatorAccess, securePort } from '../systems/zookeeper/audit/access.ts';
import {
  emptyParents,
  ephemeralLocks,
  ownerInData,
  sequenceRoom,
  strandedWaiters,
} from '../systems/zookeeper/audit/locks.ts';
import { ensembleSize, everyMemberServes, synced } from '../systems/zookeeper/audit/members.ts';
import {
  clampedTimeouts,
  connectionRoom,
  latency,
  sessionLength,
} from '../systems/zookeeper/audit/sessions.ts';

/** A check with the kinds of service that it is about. */
export interface RegisteredCheck extends CheckDescription {
  /** Set of those that only `--keys` or `--as` asks for. */
  readonly requested?: 'keys' | 'as';
  readonly kinds: readonly ServerKind[];
  /** Undefined: is not about this kind of service. */
  judge(facts: AuditFacts, limits: Limits): Judgement | undefined;
}

/** Kinds of several Redis servers: what is checked of one is checked of each. */
const groupKinds = ['redis-sentinel', 'redis-cluster', 'redlock'] as const;
const kinds: readonly ServerKind[] = ['redis', ...groupKinds, 'etcd', 'zookeeper'];

/** Ids are never reused. */
const redisChecks: readonly RedisCheck[] = [
  immortalLocks,
  longTtl,
  shortTtl,
  evictionPolicy,
  memoryHeadroom,
  evictedKeys,
  tokens,
  ownersNamed,
  lockRole,
  replicasToWrite,
  persistence,
  steadyClock,
  slowCommands,
  forkTime,
  dangerousRights,
  openAccess,
  fenced,
  lastingFences,
  leftovers,
  idleConnections,
  supportedVersion,
  sharedInstance,
];

const sentinelChecks: readonly SentinelCheck[] = [
  sentinelCount,
  quorumMajority,
  failoverInLease,
  failoverPossible,
  onePrimary,
];

const clusterChecks: readonly ClusterCheck[] = [
  allSlots,
  oneSlot,
  replicated,
  noReadsWhenDown,
  restingSlots,
];

const redlockChecks: readonly RedlockCheck[] = [
  majority,
  independent,
  spread,
  remembered,
  wholeLocks,
  clocksTogether,
];

const etcdChecks: readonly EtcdCheck[] = [
  clusterSize,
  oneLeader,
  leaderChanges,
  diskLatency,
  databaseSize,
  alarms,
  immortalKeys,
  leaseLength,
  sharedLeases,
  leaseLists,
  openCluster,
  wideRoles,
  applyLag,
  supportedVersions,
  keptHistory,
  fenceInUse,
];

const zookeeperChecks: readonly ZooKeeperCheck[] = [
  ensembleSize,
  everyMemberServes,
  ephemeralLocks,
  sessionLength,
  clampedTimeouts,
  latency,
  strandedWaiters,
  emptyParents,
  openParents,
  ownerInData,
  operatorAccess,
  connectionRoom,
  synced,
  sequenceRoom,
  securePort,
];

const anyChecks: readonly Check[] = [checkedFences, knownLayouts, readOnlyAccount];

/** In the order of the output. */
export const allChecks: readonly RegisteredCheck[] = [
  ...redisChecks.map(ofRedis),
  requestedAs(ofRedis(redisApplication)),
  ...about('redis-sentinel', sentinelChecks),
  ...about('redis-cluster', clusterChecks),
  ...about('redlock', redlockChecks),
  ...about('etcd', etcdChecks),
  ...about('etcd', [etcdApplication]).map(requestedAs),
  ...about('zookeeper', zookeeperChecks),
  ...about('zookeeper', [zooKeeperApplication]).map(requestedAs),
  ...anyChecks.map(ofEveryKind),
  ...[scoped, boundedNames].map((check) => ({ ...ofEveryKind(check), requested: 'keys' as const })),
  ...[spreadTags, tagsTogether].map((check) => ({ ...ofRedis(check), requested: 'keys' as const })),
  ...[fineLocks, holdsInLease].map((check) => ({
    ...ofEveryKind(check),
    requested: 'keys' as const,
  })),
];

/** Those that an audit of this kind of service runs by itself. */
export function checksOf(kind: ServerKind): readonly RegisteredCheck[] {
  return allChecks.filter((check) => check.kinds.includes(kind) && check.requested === undefined);
}

function requestedAs(check: RegisteredCheck): RegisteredCheck {
  return { ...check, requested: 'as' };
}

/** One server, or each of several. */
function ofRedis(check: RedisCheck): RegisteredCheck {
  return {
    ...check,
    kinds: ['redis', ...groupKinds],
    judge: (facts, limits) => {
      if (isGroup(facts)) return judgeEveryNode(check, facts, limits);
      return isOf(facts, 'redis') ? check.judge(facts, limits) : undefined;
    },
  };
}

function ofEveryKind(check: Check): RegisteredCheck {
  return {
    ...check,
    kinds,
    judge: (facts, limits) => {
      if (isGroup(facts)) return judgeEveryNode(check, facts, limits);
      return isSingle(facts) ? check.judge(facts, limits) : undefined;
    },
  };
}

function about<K extends ServerKind>(
  kind: K,
  checks: readonly Check<FactsOf<K>>[],
): readonly RegisteredCheck[] {
  return checks.map((check) => ({
    ...check,
    kinds: [kind],
    judge: (facts, limits) => (isOf(facts, kind) ? check.judge(facts, limits) : undefined),
  }));
}

function isOf<K extends ServerKind>(facts: AuditFacts, kind: K): facts is AuditFacts<FactsOf<K>> {
  return facts.server.kind === kind;
}

function isGroup(facts: AuditFacts): facts is AuditFacts<RedisGroupFacts> {
  return 'nodes' in facts.server;
}

function isSingle(facts: AuditFacts): facts is AuditFacts<SingleFacts> {
  return !isGroup(facts);
}

/** @throws {UsageError} `unknown-check` */
export function findCheck(id: string): RegisteredCheck {
  const found = allChecks.find((check) => check.id === id.toUpperCase());
  if (found !== undefined) return found;
  const near = nearestName(
    id,
    allChecks.map((check) => check.id),
  );
  throw new UsageError(`there is no check "${id}"`, {
    code: 'unknown-check',
    hint: `${near === undefined ? '' : `did you mean ${near}? `}\`fencepost audit --list\` lists them`,
    definite: true,
  });
}

/**
 * The checks to run, in the order of the registry. Who names an account of an `application` hears of it,
 * whatever else is chosen.
 * @throws {UsageError} an unknown id, or nothing left to check
 */
export function selectChecks(
  wanted: readonly string[] | undefined,
  skipped: readonly string[],
  unnamed: 'server' | 'keys' | 'all' = 'server',
  application = false,
): readonly RegisteredCheck[] {
  const [only, without] = [wanted?.map(findCheck), skipped.map(findCheck)];
  const usual = ({ requested }: RegisteredCheck): boolean => {
    if (unnamed === 'all') return true;
    return requested === (unnamed === 'keys' ? 'keys' : undefined);
  };
  const isWanted = ({ requested }: RegisteredCheck): boolean => application && requested === 'as';
  const chosen = allChecks.filter(
    (check) =>
      (isWanted(check) || (only?.includes(check) ?? usual(check))) && !without.includes(check),
  );
  if (chosen.length > 0) return chosen;
  throw new UsageError('no check is left', {
    code: 'no-checks',
    hint: 'skip fewer of them',
    definite: true,
  });
}
