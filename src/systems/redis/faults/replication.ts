/**
 * Observes who follows whom. A replica copies whatever its primary has, so a primary that starts
 * without its data empties its replicas. Nothing shows what a stopped server has on disk.
 */
import { refusesConnections } from '../../../chaos/drivers/probe.ts';
import {
  witnessKey,
  type Member,
  type Replication,
} from '../../../chaos/protocol/cluster-access.ts';
import { listOf } from '../../../base/domain/amount.ts';
import type { Target } from '../../../base/domain/target.ts';
import { countOwnSlots, hasSilentReplicaSet } from './cluster-nodes.ts';
import { slotCount } from '../target.ts';
import type { Server } from './elections.ts';
import { keyExists } from './one-redis.ts';
import { factsAt, replyText, withMembers } from './redis-servers.ts';
import { repairsFor, type Layout } from './repairs.ts';
import { addressIn, sentinelFields } from './sentinels.ts';

export async function readReplication(
  target: Target,
  members: readonly Member[],
): Promise<Replication> {
  if (target.kind === 'redlock') return { startHazards: new Map(), repairs: [] };
  return withMembers(target, members, async (all) => {
    const layout = await layoutOf(target, all);
    return {
      startHazards: await startHazards(layout),
      diskHazard: diskHazard(layout),
      unlistedHazard: unlistedHazard(target, layout),
      repairs: await repairsFor(target, layout),
    };
  });
}

async function layoutOf(target: Target, all: readonly Server[]): Promise<Layout> {
  const primaries = all.filter(({ role }) => role === 'master');
  // The link to a host that has vanished stays up for a minute, so only the history shows an orphan.
  const orphans = all.filter(
    ({ role, replicationId }) =>
      role === 'slave' && !primaries.some((one) => one.replicationId === replicationId),
  );
  const silent = all.filter(({ role }) => role === undefined);
  const service =
    target.kind === 'redis-cluster'
      ? await clusterService(all, primaries)
      : await singleService(target, all, primaries);
  return { primaries, orphans, silent, ...service };
}

type Service = Pick<Layout, 'isServed' | 'primary' | 'unlistedCount' | 'nodeLists'>;

async function singleService(
  target: Target,
  all: readonly Server[],
  primaries: readonly Server[],
): Promise<Service> {
  const sentinels = target.kind === 'redis-sentinel' ? target.endpoints : [];
  const views = (
    await Promise.all(sentinels.map((one) => sentinelFields(target, one, 'MASTER')))
  ).flat();
  const entries =
    target.kind === 'redis' ? target.endpoints : views.map((view) => addressIn(target, view));
  const reached = await Promise.all(entries.map((endpoint) => factsAt(target, endpoint)));
  const [first, ...rest] = reached.length === 0 ? await provenPrimary(primaries) : reached;
  const isServed = first?.role === 'master' && rest.every(({ runId }) => runId === first.runId);
  const known = Math.max(0, ...views.map((view) => 1 + Number(view.get('num-slaves') ?? 0)));
  return {
    isServed,
    primary: isServed ? primaries.find(({ runId }) => runId === first.runId) : undefined,
    unlistedCount: Math.max(0, known - all.length),
    nodeLists: new Map(),
  };
}

/** Without any sentinel, only the witness tells the primary from an old one that has restarted empty. */
async function provenPrimary(primaries: readonly Server[]): Promise<readonly Server[]> {
  const [first] = primaries;
  return first && (await keyExists(first.connection, witnessKey)) === true ? primaries : [];
}

async function clusterService(
  all: readonly Server[],
  primaries: readonly Server[],
): Promise<Service> {
  const nodeLists = new Map(
    await Promise.all(
      all
        .filter(({ role }) => role !== undefined)
        .map(async (one) => [one, await replyText(one.connection, 'CLUSTER', 'NODES')] as const),
    ),
  );
  const served = primaries.reduce((sum, one) => sum + countOwnSlots(nodeLists.get(one) ?? ''), 0);
  const lineCounts = [...nodeLists.values()].map(
    (list) => list.split('\\n').filter(Boolean).length,
  );
  return {
    isServed: served >= slotCount,
    primary: undefined,
    unlistedCount: Math.max(0, Math.max(0, ...lineCounts) - all.length),
    nodeLists,
  };
}

async function startHazards(layout: Layout): Promise<ReadonlyMap<string, string>> {
  const hazards = new Map<string, string>();
  // A `start` command may restart a server that is running.
  for (const { name, links = [] } of layout.primaries)
    if (links.length > 0) hazards.set(name, 'it is running, and has replicas');
  const mayBeAlive = layout.isServed ? [] : await withoutDead(layout.silent);
  for (const member of layout.silent) {
    const others = mayBeAlive.filter((one) => one !== member);
    const hazard = hazardOfStart(layout, others);
    if (hazard !== undefined) hazards.set(member.name, hazard);
  }
  return hazards;
}

async function withoutDead(silent: readonly Server[]): Promise<readonly Server[]> {
  if (silent.length < 2) return silent;
  const areDead = await Promise.all(silent.map(({ endpoint }) => refusesConnections(endpoint)));
  return silent.filter((_, at) => areDead[at] === false);
}

/** @param mayBeAlive the other silent members, each of which may be a frozen replica */
function hazardOfStart(layout: Layout, mayBeAlive: readonly Server[]): string | undefined {
  const { isServed, orphans, primaries, unlistedCount, nodeLists } = layout;
  const namesOf = (servers: readonly Server[]): string => listOf(servers.map(({ name }) => name));
  const risk = 'it may come back without its data';
  const followers = orphans.filter(
    ({ isEmpty, isSyncing }) => !isEmpty && !(isServed && isSyncing),
  );
  if (followers.length > 0) return `${risk}, and ${namesOf(followers)} would copy it`;
  if (isServed) return undefined;
  if (mayBeAlive.length > 0)
    return `${risk}, and ${namesOf(mayBeAlive)} cannot be read and may still follow it`;
  if (unlistedCount > 0) return `${risk}, and a replica that \`servers\` omits may still follow it`;
  // In a Cluster, the other primaries have other slots.
  if (primaries.length > 0 && nodeLists.size === 0)
    return `${risk}, and clients are not yet led to ${namesOf(primaries)}`;
  return undefined;
}

/** A primary that starts empty would overwrite the files of each replica that starts after it. */
function diskHazard({ isServed, silent, nodeLists }: Layout): string | undefined {
  const isSetDown =
    nodeLists.size === 0 ? silent.length > 1 : hasSilentReplicaSet([...nodeLists.values()]);
  return !isServed && isSetDown
    ? 'a primary and its replicas are all down, and it is not known whose files have the data'
    : undefined;
}

/** Without Sentinel or a Cluster, only a running primary lists its replicas. */
function unlistedHazard({ kind }: Target, { isServed }: Layout): string | undefined {
  return kind === 'redis' && !isServed
    ? 'it may come back without its data, and only a running primary shows a replica that `servers` omits'
    : undefined;
}
