/** The changes that bring a Redis deployment back to one primary for each key, without losing its data. */
import { witnessKey, type Repair } from '../../../chaos/protocol/cluster-access.ts';
import { notApplied } from '../../../base/domain/errors.ts';
import type { Endpoint, Target } from '../../../base/domain/target.ts';
import { sentinelConnection } from '../client/routing.ts';
import { primaryNameOf } from '../target.ts';
import { openSlotsIn, ownIdIn } from './cluster-nodes.ts';
import type { Server } from './elections.ts';
import { electionMs, nodeTimeoutMs } from './failover-time.ts';
import { finishMigration } from './migrate-slot.ts';
import { keyExists } from './one-redis.ts';
import { announcedAddress, faultClient, order, withServer } from './redis-servers.ts';
import { sentinelDetectionMs } from './sentinels.ts';
import { evictionHazard } from './slot-keys.ts';
import type { RedisCommand } from '../client/outcomes.ts';

export interface Layout {
  /** The members that answer, and call themselves a primary. */
  readonly primaries: readonly Server[];
  /** The replicas whose history none of those primaries has. */
  readonly orphans: readonly Server[];
  readonly silent: readonly Server[];
  /** Clients are led to a running primary for every key. */
  readonly isServed: boolean;
  /** The member to which clients are led. Undefined in a Cluster. */
  readonly primary: Server | undefined;
  /** How many more servers the deployment knows than there are members. */
  readonly unlistedCount: number;
  /** The reply of each node of a Cluster to CLUSTER NODES. */
  readonly nodeLists: ReadonlyMap<Server, string>;
}

/** Sentinel repoints a server after about ten seconds. */
const repointMs = 20_000;
/** A failover that is in progress may be about to move the target's address. */
const moveAddressMs = 5000;

export async function repairsFor(target: Target, layout: Layout): Promise<readonly Repair[]> {
  if (target.kind === 'redis-cluster')
    return layout.isServed ? slotRepairs(target, layout) : clusterPromotions(target, layout);
  if (layout.primary !== undefined) return followRepairs(target, layout, layout.primary);
  if (layout.isServed) return [];
  return target.kind === 'redis' ? promotion(layout) : sentinelPromotion(target, layout);
}

/** An empty server is never promoted, because the old primary may have the data on disk. */
function mostCurrent(servers: readonly Server[]): Server | undefined {
  return servers
    .filter(({ isEmpty }) => !isEmpty)
    .toSorted((a, b) => Number((b.offset ?? 0n) - (a.offset ?? 0n)))[0];
}

function sendTo(
  target: Target,
  { name, endpoint }: Server,
  ...command: RedisCommand
): Promise<void> {
  return withServer(target, endpoint, (connection) => order({ name, connection }, ...command));
}

/** A server that is already a primary is preferred, because a `promote` command may have been interrupted. */
function promotion({ primaries, orphans, silent }: Layout): readonly Repair[] {
  const member = mostCurrent(primaries) ?? mostCurrent(orphans);
  if (member === undefined) return [];
  const { name } = member;
  return [
    {
      kind: 'promote',
      member,
      text: `promote ${name}`,
      byHand: `Run REPLICAOF NO ONE on ${name}, move the target's address to it, and make the other replicas follow it`,
      patienceMs: silent.length > 0 ? 0 : moveAddressMs,
      isPremature: member.hearsPrimary,
    },
  ];
}

async function sentinelPromotion(target: Target, layout: Layout): Promise<readonly Repair[]> {
  const member = mostCurrent(layout.orphans);
  if (member === undefined || layout.silent.length === 0) return [];
  // Sentinel chooses by priority first, so every candidate must have the data.
  const isAnySafe = layout.orphans.every((one) => one.replicationId === member.replicationId);
  const command = `SENTINEL FAILOVER ${primaryNameOf(target)}`;
  const detectionMs = await sentinelDetectionMs(target);
  const steps = [
    ...(detectionMs === 0 ? ['Start the sentinels, none of which answers'] : []),
    isAnySafe
      ? `Run ${command} on a sentinel`
      : `Stop each replica that lacks the data of ${member.name}, and run ${command} on a sentinel`,
    `If it knows no replica to promote, run REPLICAOF NO ONE on ${member.name}, and make each sentinel monitor that server`,
  ];
  return [
    {
      kind: 'promote',
      member,
      text: 'promote a replica',
      byHand: steps.join('. '),
      patienceMs: detectionMs + electionMs,
      isPremature: member.hearsPrimary,
      run: isAnySafe ? () => forceFailover(target) : undefined,
    },
  ];
}

/** Needs no agreement of the other sentinels. Only one that is silent is passed over, so only one acts. */
async function forceFailover(target: Target): Promise<void> {
  for (const sentinel of target.endpoints) {
    const connection = sentinelConnection(faultClient(target), sentinel);
    try {
      if ((await connection.open()) !== undefined) continue;
      const name = `sentinel ${connection.name}`;
      await order({ name, connection }, 'SENTINEL', 'FAILOVER', primaryNameOf(target));
      return;
    } finally {
      connection.close();
    }
  }
  throw notApplied('no sentinel answers');
}

async function clusterPromotions(target: Target, layout: Layout): Promise<readonly Repair[]> {
  const member = mostCurrent(layout.orphans);
  if (member === undefined || layout.silent.length === 0) return [];
  const { name, connection } = member;
  return [
    {
      kind: 'promote',
      member,
      text: `promote ${name}`,
      byHand: `Run CLUSTER FAILOVER FORCE on ${name}, or CLUSTER FAILOVER TAKEOVER if most primaries are down`,
      patienceMs: (await nodeTimeoutMs(connection)) + electionMs,
      isPremature: member.hearsPrimary,
      run: () => sendTo(target, member, 'CLUSTER', 'FAILOVER', 'FORCE'),
    },
  ];
}

/** A server that follows loses what it has, so the primary must be seen to have the cluster's data. */
async function followRepairs(
  target: Target,
  { primaries, orphans }: Layout,
  primary: Server,
): Promise<readonly Repair[]> {
  // The address of a killed primary can lead to its successor, which then answers under two names.
  const strays = [...primaries, ...orphans].filter(
    ({ runId, isSyncing }) => runId !== primary.runId && !isSyncing,
  );
  if (strays.length === 0) return [];
  const hasWitness = (await keyExists(primary.connection, witnessKey)) === true;
  const { host, port } = announcedAddress(target, primary.endpoint);
  return strays.map((member): Repair => {
    const isReplaced = primary.before?.replicationId === member.replicationId;
    const isSafe = hasWitness || isReplaced || member.isEmpty;
    const discardsWrites = !hasWitness && mayHaveOwnWrites(member, primary);
    const command = `REPLICAOF ${host} ${port} on ${member.name}`;
    // A replica that has just started is an orphan until its own primary has sent it the data.
    const staysAstray = target.kind === 'redis' && (member.role === 'master' || isReplaced);
    return {
      kind: 'follow',
      member,
      text: `make ${member.name} a replica of ${primary.name}`,
      byHand: discardsWrites
        ? `Compare the data of ${member.name} and ${primary.name}. If ${primary.name} has all that you need, run ${command}`
        : `Run ${command}`,
      discardsWrites,
      patienceMs: staysAstray || losesWrites(member, isReplaced) ? 0 : repointMs,
      run: isSafe ? () => follow(target, member, { host, port }) : undefined,
    };
  });
}

/** A stray primary loses every write that it accepts. But one that was promoted may be winning a failover. */
function losesWrites({ role, isEmpty, before }: Server, isReplaced: boolean): boolean {
  return role === 'master' && (isEmpty || isReplaced || before === undefined);
}

function mayHaveOwnWrites({ isEmpty, replicationId, offset }: Server, { before }: Server): boolean {
  if (isEmpty) return false;
  if (before === undefined || offset === undefined) return true;
  return before.replicationId !== replicationId || offset > before.offset;
}

async function follow(target: Target, member: Server, { host, port }: Endpoint): Promise<void> {
  await sendTo(target, member, 'REPLICAOF', host, String(port));
  // Sentinel saves each role that it assigns, and ignores a refusal too.
  if (target.kind === 'redis-sentinel')
    await withServer(target, member.endpoint, (connection) => connection.send('CONFIG', 'REWRITE'));
}

async function slotRepairs(target: Target, { nodeLists }: Layout): Promise<readonly Repair[]> {
  const byId = new Map([...nodeLists].map(([server, list]) => [ownIdIn(list), server]));
  const repairs: Repair[] = [];
  for (const [member, list] of nodeLists) {
    for (const { slot, isLeaving, peerId } of openSlotsIn(list)) {
      const peer = byId.get(peerId);
      const [from, to] = isLeaving ? [member, peer] : [peer, member];
      const hazard = from && to && (await evictionHazard(from, to));
      const fix = `Close slot ${slot} with "--cluster fix" of the redis-cli or valkey-cli that came with the servers`;
      const details = to && [slot, to.endpoint.host, String(to.endpoint.port)];
      repairs.push({
        kind: 'close-slot',
        member,
        text: `close slot ${slot}`,
        byHand: hazard === undefined ? fix : `${fix}, but ${hazard}`,
        patienceMs: 0,
        run:
          hazard === undefined && from && details
            ? () => finishMigration(target, from.endpoint, details)
            : undefined,
      });
    }
  }
  return repairs;
}
