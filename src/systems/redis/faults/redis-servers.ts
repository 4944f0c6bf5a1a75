/** Direct queries to a run's Redis servers, for use by faults. */
import { promotesByCommand } from '../../../chaos/drivers/server-source.ts';
import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { notApplied } from '../../../base/domain/errors.ts';
import type { TargetKind, Endpoint, Target } from '../../../base/domain/target.ts';
import type { Member } from '../../../chaos/protocol/cluster-access.ts';
import { requestTimeoutMs } from '../../../chaos/protocol/timing.ts';
import type { ServerFaultContext, FaultPlace } from '../../../chaos/server-faults/fault.ts';
import { untilTrue } from '../../../base/platform/until-true.ts';
import {
  serverConnection,
  type ServerConnection,
  type RedisCommand,
  type ClientOptions,
} from '../client/outcomes.ts';
import { items } from '../client/replies.ts';
import { wholeServers, pollIntervalMs } from '../../../chaos/server-faults/effects.ts';
import type { ServerDriver } from '../../../chaos/drivers/server-driver.ts';
import { confirmProbe } from './probe-writes.ts';

interface ReplicaLink {
  readonly isOnline: boolean;
  /** The offset that the replica has acknowledged, and how long ago. It does so every second. */
  readonly offset: bigint;
  readonly lagS: number;
}

/** Replication state from INFO. Unreported fields are undefined. */
export interface ReplicationFacts {
  readonly role: string | undefined;
  readonly runId: string | undefined;
  readonly replicationId: string | undefined;
  /** Why the server did not report. */
  readonly failure: string | undefined;
  readonly uptimeMs: number | undefined;
  readonly isLoading: boolean;
  /** It answers, and none of its databases has a key. */
  readonly isEmpty: boolean;
  /** It writes an append-only file, and its last write succeeded. */
  readonly hasLog: boolean;
  /** A replica is receiving a snapshot. */
  readonly isSyncing: boolean;
  /** The connected replicas. */
  readonly links: readonly ReplicaLink[] | undefined;
  /** The offset of the server's last write. */
  readonly offset: bigint | undefined;
  readonly linkUp: boolean;
  /** A replica has received something from its primary, which pings it every ten seconds. */
  readonly hearsPrimary: boolean;
  /** A replica with `replica-priority 0`, which Sentinel never promotes. */
  readonly hasZeroPriority: boolean;
  /** `min-replicas-to-write` is in effect. */
  readonly needsReplicasToWrite: boolean;
  /** A promoted replica's previous replication ID and last shared offset. */
  readonly before: { readonly replicationId: string; readonly offset: bigint } | undefined;
}

export interface DataServer {
  readonly name: string;
  readonly endpoint: Endpoint;
  readonly connection: ServerConnection;
}

/** The lock's primary and its replicas. */
export interface Replicated {
  readonly servers: ServerDriver;
  readonly primary: DataServer;
  /** All primaries of a Cluster; otherwise only `primary`. */
  readonly primaries: readonly DataServer[];
  readonly replicas: readonly DataServer[];
  /** The replica selected by the fault's options, if any. */
  readonly chosen: DataServer | undefined;
  close(): void;
}

/** Why replication faults are unavailable, or undefined if they are available. */
export function withoutReplicas({ kind }: FaultPlace): string | undefined {
  return hasReplicas(kind) ? undefined : `${kind} has no primary with replicas`;
}

function hasReplicas(kind: TargetKind): boolean {
  return kind === 'redis' || kind === 'redis-sentinel' || kind === 'redis-cluster';
}

/** `replica: 2` selects the server named `replica-2`, or else the second replica. */
export const replicaOption = { replica: z.int().min(1).max(9).optional() };

/** Why the `replica` option cannot be used. Undefined if it can, or is not set. */
export function cannotChoose(
  { kind }: FaultPlace,
  { replica }: ServerFaultContext['options'],
): string | undefined {
  if (replica === undefined || kind !== 'redis-cluster') return undefined;
  return 'a replica cannot be selected, because each primary of this Cluster has only one';
}

/**
 * Connects to the lock's primary and its replicas.
 * @throws {FaultNotApplied} if faults are not allowed, there is no single primary, or
 * the selected replica does not exist
 */
export async function openReplicated(context: ServerFaultContext): Promise<Replicated> {
  const { target, options } = context;
  const servers = await wholeServers(context);
  const open = servers.source.members.map(({ name, endpoint }) => ({
    name,
    endpoint,
    connection: connectionTo(target, endpoint),
  }));
  const close = (): void => {
    for (const { connection } of open) connection.close();
  };
  try {
    const { primary, primaries, replicas } = await shardOf(context, open, servers.frozen);
    const { replica } = options;
    const chosen =
      replicas.find(({ name }) => name === `replica-${replica ?? ''}`) ??
      replicas[Number(replica) - 1];
    if (replica !== undefined && chosen === undefined) {
      const names = replicas.map(({ name }) => name).join(', ');
      throw notApplied(`there is no replica-${replica}: the replicas are ${names}`);
    }
    return { servers, primary, primaries, replicas, chosen, close };
  } catch (error) {
    close();
    throw error;
  }
}

/** Opens the servers for a fault that takes some of them down, and closes them after `work`. */
export async function withReplicated<T>(
  context: ServerFaultContext,
  work: (nodes: Replicated) => Promise<T>,
): Promise<T> {
  const nodes = await openReplicated(context);
  try {
    const { primary, servers } = nodes;
    const mayPromote = promotesByCommand(servers.source);
    // A promotion behind the back of Sentinel would leave two primaries.
    if (mayPromote && (await isWatched(primary.connection)))
      throw notApplied(
        `a Sentinel may be monitoring ${primary.name}: use a redis+sentinel:// target`,
      );
    return await work(nodes);
  } finally {
    nodes.close();
  }
}

/** @param frozen replicas, which cannot be asked */
async function shardOf(
  { target, lock }: ServerFaultContext,
  open: readonly DataServer[],
  frozen: readonly string[],
): Promise<Pick<Replicated, 'primary' | 'primaries' | 'replicas'>> {
  const asked = open.filter(({ name }) => !frozen.includes(name));
  const facts = new Map(
    await Promise.all(asked.map(async (one) => [one, await factsOf(one.connection)] as const)),
  );
  const primaries = asked.filter((one) => facts.get(one)?.role === 'master');
  const [primary, ...others] =
    target.kind === 'redis-cluster' ? await ownersOfSlot(lock, primaries) : primaries;
  if (primary === undefined || others.length > 0)
    throw notApplied('the lock has no single primary');
  const follows = (one: DataServer): boolean =>
    !facts.has(one) || facts.get(one)?.replicationId === facts.get(primary)?.replicationId;
  return { primary, primaries, replicas: open.filter((one) => one !== primary && follows(one)) };
}

/** The primaries that claim the lock's slot. There should be exactly one. */
export async function ownersOfSlot<Server extends DataServer>(
  lock: string,
  primaries: readonly Server[],
): Promise<readonly Server[]> {
  const owns = await Promise.all(
    primaries.map(async ({ connection }) => {
      // Every node except the owner returns MOVED.
      const reply = await connection.send('EXISTS', lock);
      return reply.outcome === 'ok';
    }),
  );
  return primaries.filter((_, index) => owns[index]);
}

/** A direct connection to one server with the target's account, bypassing discovery. */
export function connectionTo(
  target: Target,
  endpoint: Endpoint,
  timeoutMs = requestTimeoutMs,
): ServerConnection {
  return serverConnection({ ...faultClient(target), requestTimeoutMs: timeoutMs }, endpoint);
}

export function faultClient(target: Target): ClientOptions {
  return { target, requestTimeoutMs, clientName: 'fencepost-fault' };
}

/** Reads the facts of every member. Their connections are open during `work`. */
export async function withMembers<T>(
  target: Target,
  members: readonly Member[],
  work: (all: readonly (DataServer & ReplicationFacts)[]) => Promise<T>,
): Promise<T> {
  const open = members.map((one) => ({ ...one, connection: connectionTo(target, one.endpoint) }));
  try {
    return await work(
      await Promise.all(open.map(async (one) => ({ ...one, ...(await factsOf(one.connection)) }))),
    );
  } finally {
    for (const { connection } of open) connection.close();
  }
}

export async function withServer<T>(
  target: Target,
  endpoint: Endpoint,
  work: (connection: ServerConnection) => Promise<T>,
): Promise<T> {
  const connection = connectionTo(target, endpoint);
  try {
    return await work(connection);
  } finally {
    connection.close();
  }
}

/** The reply as text, or an empty string if the command fails. */
export async function replyText(
  connection: ServerConnection,
  ...command: RedisCommand
): Promise<string> {
  const reply = await connection.send(...command);
  return reply.outcome === 'ok' ? String(reply.value) : '';
}

/** The address by which the other servers know a server. */
export function announcedAddress({ natMap }: Target, endpoint: Endpoint): Endpoint {
  return (
    natMap.find(({ reachable }) => isDeepStrictEqual(reachable, endpoint))?.announced ?? endpoint
  );
}

export function factsAt(target: Target, endpoint: Endpoint): Promise<ReplicationFacts> {
  return withServer(target, endpoint, factsOf);
}

/** Queries the replication state. Fields are undefined if the server does not respond. */
export async function factsOf(
  connection: Pick<ServerConnection, 'send'>,
): Promise<ReplicationFacts> {
  const reply = await connection.send('INFO');
  const text = reply.outcome === 'ok' ? String(reply.value) : '';
  const field = (pattern: RegExp): string | undefined => pattern.exec(text)?.[1];
  const role = field(/role:([a-z]+)/);
  const offset = field(role === 'slave' ? /slave_repl_offset:(\d+)/ : /master_repl_offset:(\d+)/);
  return {
    role,
    runId: field(/run_id:([0-9a-f]{40})/),
    replicationId: field(/master_replid:([0-9a-f]{40})/),
    offset: offset === undefined ? undefined : BigInt(offset),
    failure: reply.outcome === 'ok' ? undefined : (reply.detail ?? reply.code),
    uptimeMs: role === undefined ? undefined : Number(field(/uptime_in_seconds:(\d+)/)) * 1000,
    isLoading: text.includes('loading:1'),
    isEmpty: text.includes('# Keyspace') && !/loading:1|db\d+:keys=/.test(text),
    hasLog: text.includes('aof_enabled:1') && text.includes('aof_last_write_status:ok'),
    isSyncing: text.includes('master_sync_in_progress:1'),
    links: role === undefined ? undefined : linksIn(text),
    linkUp: field(/master_link_status:([a-z]+)/) === 'up',
    hearsPrimary: Number(field(/master_last_io_seconds_ago:(\d+)/)) <= 10,
    hasZeroPriority: field(/slave_priority:(\d+)/) === '0',
    needsReplicasToWrite: text.includes('min_slaves_good_slaves:'),
    before: historyBefore(
      field(/master_replid2:([0-9a-f]{40})/),
      field(/second_repl_offset:(\d+)/),
    ),
  };
}

/** A replica acknowledges every second, and the primary counts in whole seconds. */
const staleLagS = 2;

/** After a replica has restarted behind a partition, the primary lists its old link too, until TCP gives up. */
function linksIn(info: string): readonly ReplicaLink[] {
  const pattern = /ip=([^,]*(?:,port=\d+)?),state=(\w+),offset=(\d+)(?:,lag=(\d+))?/g;
  const links = [...info.matchAll(pattern)].map(([, address, state, offset = '0', lag = '0']) => ({
    address,
    isOnline: state === 'online',
    offset: BigInt(offset),
    lagS: Number(lag),
  }));
  // Behind NAT, two working replicas can have the same address.
  return links.filter(
    ({ address, lagS }) =>
      lagS < staleLagS || !links.some((one) => one.address === address && one.lagS < staleLagS),
  );
}

/** INFO reports the first unshared offset, or -1 if the server was never promoted. */
function historyBefore(
  replicationId: string | undefined,
  next: string | undefined,
): ReplicationFacts['before'] {
  if (replicationId === undefined || next === undefined) return undefined;
  return { replicationId, offset: BigInt(next) - 1n };
}

/** Whether any Sentinel monitors the server. True if the server answers neither query. */
export async function isWatched(connection: ServerConnection): Promise<boolean> {
  const clients = await connection.send('CLIENT', 'LIST');
  if (clients.outcome === 'ok') return String(clients.value).includes(' name=sentinel-');
  // Every Sentinel subscribes to this channel on each server that it monitors.
  const subscribers = await connection.send('PUBSUB', 'NUMSUB', '__sentinel__:hello');
  return subscribers.outcome !== 'ok' || items(subscribers.value)[1] !== 0n;
}

/**
 * Sends a command that must succeed.
 * @throws {FaultNotApplied} with the server's error
 */
export async function order(
  { name, connection }: Pick<DataServer, 'name' | 'connection'>,
  ...command: RedisCommand
): Promise<void> {
  const reply = await connection.send(...command);
  if (reply.outcome === 'ok') return;
  throw notApplied(`${name} refused ${command[0]}: ${reply.detail ?? reply.code}`);
}

const acknowledgedWithinMs = 10_000;

/** Waits until this many replicas count for WAIT. One that has just connected may not. */
export async function untilAcknowledged(
  { connection }: DataServer,
  count: number,
  signal: AbortSignal,
): Promise<void> {
  if (count === 0) return;
  const { offset: written = 0n } = await factsOf(connection);
  const areOnlineAt = async (minOffset: bigint): Promise<boolean> => {
    const { links = [] } = await factsOf(connection);
    return links.filter(({ isOnline, offset }) => isOnline && offset >= minOffset).length >= count;
  };
  // After a diskless synchronization, a replica is online for up to a second before it gets new writes.
  const isConfirmed = async (): Promise<boolean> => {
    const reply = await confirmProbe(connection, count);
    return reply.outcome !== 'ok' || Number(reply.value) >= count;
  };
  // A probe that is written before a replica is online may reach it in the snapshot, and proves no stream.
  // WAIT asks for the acknowledgment, which a replica otherwise sends only once a second.
  const isReady = async (): Promise<boolean> =>
    (await areOnlineAt(0n)) && (await isConfirmed()) && areOnlineAt(written);
  await untilTrue(isReady, acknowledgedWithinMs, signal, pollIntervalMs);
}

/** The old primary's offset that the promoted server continues from, if they share a history. */
export function sharedOffset(
  before: ReplicationFacts,
  after: ReplicationFacts,
): bigint | undefined {
  return after.before?.replicationId === before.replicationId ? after.before?.offset : undefined;
}
