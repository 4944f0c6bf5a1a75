/** Checks whether a Redis deployment is whole, as each server and each sentinel sees it. */
import type {
  ClusterHealth,
  HealthProblem,
  Member,
  ReplicaSet,
} from '../../../chaos/protocol/cluster-access.ts';
import { displayEndpoint, type Endpoint, type Target } from '../../../base/domain/target.ts';
import { untilTrue } from '../../../base/platform/until-true.ts';
import { factsAt, factsOf, ownersOfSlot, replyText, withMembers } from './redis-servers.ts';
import { settingOf } from '../client/setting.ts';
import { addressIn, sentinelFields } from './sentinels.ts';
import { known, unknown } from '../../../base/domain/known.ts';
import { openSlotsIn } from './cluster-nodes.ts';
import { readElections, type Elections, type Server } from './elections.ts';

/** On a busy primary, a replica is always a little behind. */
const catchUpMs = 1000;

const strayText =
  'is a replica, but a server that `servers` omits follows it: make that one follow the primary, or list it';

export function readHealth(
  target: Target,
  members: readonly Member[],
  lock?: string,
): Promise<ClusterHealth> {
  return withMembers(target, members, async (all) => {
    const primaries = all.filter(({ role }) => role === 'master');
    const problems: HealthProblem[] = [];
    for (const server of all) {
      const text = await problemOf(server, primaries, target);
      if (text !== undefined) problems.push({ subject: server.name, text });
    }
    if (problems.length === 0) problems.push(...(await entryProblems(target, all)));
    const owners = lock === undefined ? primaries : await ownersOfSlot(lock, primaries);
    const elections = await readElections(target, all);
    const shards = await Promise.all(primaries.map((one) => replicaSetOf(one, all, elections)));
    const sets = shards.filter(({ primary }) => owners.some(({ name }) => name === primary));
    const links = primaries.flatMap((primary) => primary.links ?? []).length;
    const followers = all.filter(({ linkUp }) => linkUp).length;
    const hiddenReplicas = Math.max(0, links - followers);
    const relays = all.filter((one) => one.role === 'slave' && Boolean(one.links?.length));
    const hasStrays = all.flatMap((one) => one.links ?? []).length > followers + hiddenReplicas;
    return {
      problems: problems.length > 0 ? problems : elections.problems,
      voters: elections.voters,
      shards,
      replicaSet: sets.toSorted((a, b) => b.replicas.length - a.replicas.length)[0],
      hiddenReplicas,
      strays: (hasStrays ? relays : []).map(({ name }) => ({ subject: name, text: strayText })),
    };
  });
}

async function replicaSetOf(
  primary: Server,
  all: readonly Server[],
  { whyNoFailover }: Elections,
): Promise<ReplicaSet> {
  const replicas = all.filter(
    (one) => one !== primary && one.replicationId === primary.replicationId,
  );
  // A deployment without any replica recovers by a restart, and no fault waits for its failover.
  const isReplicated = all.some(({ role }) => role === 'slave');
  return {
    primary: primary.name,
    replicas: replicas.map(({ name }) => name),
    whyNoFailover: isReplicated ? whyNoFailover?.(replicas) : undefined,
    spareReplicas: await spareReplicasOf(primary),
    asynchronous: {
      lagMs: catchUpMs,
      hasLog: primary.hasLog,
      haveReplicasLogs: replicas.every(({ hasLog }) => hasLog),
    },
  };
}

async function spareReplicasOf(primary: Server): Promise<ReplicaSet['spareReplicas']> {
  const { name, connection, needsReplicasToWrite, links = [] } = primary;
  if (!needsReplicasToWrite) return undefined;
  if (links.length <= 1) return known(0);
  const required = await settingOf(connection, 'min-replicas-to-write');
  return required === undefined
    ? unknown(
        `${name} has \`min-replicas-to-write\`, but does not report its value`,
        'grant +config|get',
      )
    : known(links.length - Number(required));
}

async function problemOf(
  server: Server,
  primaries: readonly Server[],
  { kind }: Target,
): Promise<string | undefined> {
  if (server.role === undefined) return `is down (${server.failure ?? 'no role in INFO'})`;
  if (server.isLoading) return 'is loading its data';
  if (kind === 'redis-cluster') {
    const info = await replyText(server.connection, 'CLUSTER', 'INFO');
    if (!info.includes('cluster_state:ok')) return 'reports that the Cluster is down';
  }
  if (server.role !== 'master') return replicaProblem(server, primaries);
  if (primaries.length > 1 && ['redis', 'redis-sentinel'].includes(kind))
    return `is one of ${primaries.length} primaries`;
  if (server.links?.some(({ isOnline }) => !isOnline) === true)
    return 'is still synchronizing a replica';
  return undefined;
}

async function replicaProblem(
  replica: Server,
  primaries: readonly Server[],
): Promise<string | undefined> {
  const primary = primaries.find(({ replicationId }) => replicationId === replica.replicationId);
  if (primary?.offset === undefined || !replica.linkUp) return 'is not connected to a primary';
  const { offset } = primary;
  const hasCaughtUp = async (): Promise<boolean> =>
    ((await factsOf(replica.connection)).offset ?? -1n) >= offset;
  return (await untilTrue(hasCaughtUp, catchUpMs)) ? undefined : `is behind ${primary.name}`;
}

/** Whether the addresses in the target lead clients to the primary, and the next failover can work. */
async function entryProblems(
  target: Target,
  all: readonly Server[],
): Promise<readonly HealthProblem[]> {
  if (target.kind === 'redis-cluster') return gossipProblems(all);
  if (target.kind === 'redlock') return [];
  const { runId } = all.find(({ role }) => role === 'master') ?? {};
  const isPrimary = async (endpoint: Endpoint): Promise<boolean> =>
    (await factsAt(target, endpoint)).runId === runId;
  if (target.kind === 'redis')
    return (await isPrimary(target.endpoints[0]))
      ? []
      : [{ subject: "the target's address", text: 'does not lead to the primary' }];
  const problemAt = async (sentinel: Endpoint): Promise<string | undefined> => {
    const [view] = await sentinelFields(target, sentinel, 'MASTER');
    if (view === undefined) return 'is down';
    if (view.get('flags') !== 'master') return `flags the primary as ${view.get('flags') ?? ''}`;
    const named = addressIn(target, view);
    if (!(await isPrimary(named))) return `names ${displayEndpoint(named)} as the primary`;
    const replicas = await sentinelFields(target, sentinel, 'REPLICAS');
    const count = replicas.filter((one) => one.get('flags') === 'slave').length;
    return count < all.length - 1 ? `reaches ${count} of ${all.length - 1} replicas` : undefined;
  };
  const problems = target.endpoints.map(async (sentinel) => {
    const text = await problemAt(sentinel);
    return text === undefined ? [] : [{ subject: `sentinel ${displayEndpoint(sentinel)}`, text }];
  });
  return (await Promise.all(problems)).flat();
}

/** A node votes only for a replica that it knows as one. An account without CLUSTER NODES skips this. */
async function gossipProblems(all: readonly Server[]): Promise<readonly HealthProblem[]> {
  const replicas = all.filter(({ role }) => role === 'slave').length;
  const problems = all.map(async ({ name, connection }) => {
    const nodes = await replyText(connection, 'CLUSTER', 'NODES');
    const text = nodes === '' ? undefined : gossipProblem(nodes, all.length, replicas);
    const open = openSlotsIn(nodes).map(({ slot }) => ({
      subject: name,
      text: `has not finished the migration of slot ${slot}`,
      isOpenSlot: true,
    }));
    return text === undefined ? open : [{ subject: name, text }, ...open];
  });
  return (await Promise.all(problems)).flat();
}

/** @param nodes the reply to CLUSTER NODES. It may also list a node that was removed but not forgotten. */
export function gossipProblem(
  nodes: string,
  members: number,
  replicas: number,
): string | undefined {
  const healthy = [...nodes.matchAll(/[ ,](master|slave)(?:,nofailover)?(?: \S+){4} connected/g)];
  const count = healthy.filter(([, role]) => role === 'slave').length;
  if (count !== replicas) return `knows ${count} healthy replicas, not ${replicas}`;
  return healthy.length < members ? `reaches ${healthy.length} of ${members} nodes` : undefined;
}
