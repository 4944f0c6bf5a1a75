/** Direct queries to a run's Redis servers, for use by faults. */
import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { notApplied } from '../../../domain/errors.ts';
import {
  reachableAt,
  type TargetKind,
  type Endpoint,
  type Target,
} from '../../../domain/target.ts';
import type { DeploymentServers } from '../../../chaos/drivers/driver.ts';
import { requestTimeoutMs } from '../../../chaos/protocol/timing.ts';
import type { ServerFaultContext, FaultPlace } from '../../../chaos/server-faults/fault.ts';
import type { ObservedState } from '../../../chaos/protocol/protocol.ts';
import { untilFound } from '../../../platform/until-true.ts';
import { serverConnection, type ServerConnection, type RedisCommand } from '../client/outcomes.ts';
import { items, type RedisValue } from '../client/replies.ts';

/** Replication state from INFO. Unreported fields are undefined. */
export interface ReplicationFacts {
  readonly role: string | undefined;
  readonly runId: string | undefined;
  readonly replicationId: string | undefined;
  /** A replica's primary. */
  readonly follows: Endpoint | undefined;
  /** The offset of the server's last write. */
  readonly offset: bigint | undefined;
  readonly linkUp: boolean;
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
  readonly servers: DeploymentServers;
  readonly primary: DataServer;
  /** All primaries of a Cluster; otherwise only `primary`. */
  readonly primaries: readonly DataServer[];
  readonly replicas: readonly [DataServer, ...DataServer[]];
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

/** Selects a replica by the number in its lab name, as in `replica: 2`. */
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
 * @throws {FaultNotApplied} if faults are not allowed, there is no single primary with replicas, or
 * the selected replica does not exist
 */
export async function openReplicated(context: ServerFaultContext): Promise<Replicated> {
  const { servers, target, options } = context;
  if (servers === undefined) {
    throw notApplied('faults are not allowed on these servers', 'run the scenario with --lab');
  }
  if (!hasReplicas(target.kind)) {
    throw notApplied(`${target.kind} has no primary with replicas`);
  }
  const open = servers.all.map(({ name, endpoint }) => ({
    name,
    endpoint,
    connection: connectionTo(target, endpoint),
  }));
  const close = (): void => {
    for (const { connection } of open) connection.close();
  };
  try {
    const { primary, primaries, replicas } = await shardOf(context, open);
    const { replica } = options;
    const chosen = replicas.find(({ name }) => name === `replica-${replica ?? ''}`);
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

async function shardOf(
  { target, lock }: ServerFaultContext,
  open: readonly DataServer[],
): Promise<Pick<Replicated, 'primary' | 'primaries' | 'replicas'>> {
  const reported = await Promise.all(
    open.map(async (server) => ({ server, ...(await factsOf(server.connection)) })),
  );
  const having = (role: string): typeof reported => reported.filter((one) => one.role === role);
  const primaries = having('master').map(({ server }) => server);
  let owners: readonly DataServer[] = primaries;
  let replicas = having('slave');
  if (target.kind === 'redis-cluster') {
    owners = await ownersOfSlot(lock, primaries);
    replicas = replicas.filter((one) => isFollowing(one, owners[0]?.endpoint, target));
  }
  const [primary, ...others] = owners;
  const [first, ...rest] = replicas.map(({ server }) => server);
  if (primary === undefined || first === undefined || others.length > 0) {
    throw notApplied('the lock has no single primary with replicas');
  }
  return { primary, primaries, replicas: [first, ...rest] };
}

/** The primaries that claim the lock's slot. There should be exactly one. */
async function ownersOfSlot(
  lock: string,
  primaries: readonly DataServer[],
): Promise<readonly DataServer[]> {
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
  const options = { target, requestTimeoutMs: timeoutMs, clientName: 'fencepost-fault' };
  return serverConnection(options, endpoint);
}

/** The reply as text, or an empty string if the command fails. */
export async function replyText(
  connection: ServerConnection,
  ...command: RedisCommand
): Promise<string> {
  const reply = await connection.send(...command);
  return reply.outcome === 'ok' ? String(reply.value) : '';
}

/** The value of a server setting, or undefined if it is not reported. */
export async function settingOf(
  connection: ServerConnection,
  name: string,
): Promise<string | undefined> {
  const reply = await connection.send('CONFIG', 'GET', name);
  const [, value] = reply.outcome === 'ok' ? items(reply.value) : [];
  return typeof value === 'string' ? value : undefined;
}

/** Whether the server replicates from `endpoint`, after NAT mapping. */
export function isFollowing(
  { follows }: Pick<ReplicationFacts, 'follows'>,
  endpoint: Endpoint | undefined,
  target: Target,
): boolean {
  return follows !== undefined && isDeepStrictEqual(reachableAt(target, follows), endpoint);
}

/** Queries the replication state. Fields are undefined if the server does not respond. */
export async function factsOf(connection: ServerConnection): Promise<ReplicationFacts> {
  const server = await replyText(connection, 'INFO', 'server');
  const text = server + (await replyText(connection, 'INFO', 'replication'));
  const field = (pattern: RegExp): string | undefined => pattern.exec(text)?.[1];
  const role = field(/role:([a-z]+)/);
  const offset = field(role === 'slave' ? /slave_repl_offset:(\d+)/ : /master_repl_offset:(\d+)/);
  return {
    role,
    runId: field(/run_id:([0-9a-f]{40})/),
    replicationId: field(/master_replid:([0-9a-f]{40})/),
    offset: offset === undefined ? undefined : BigInt(offset),
    follows: followed(field(/master_host:([\w.:-]+)/), field(/master_port:(\d+)/)),
    linkUp: field(/master_link_status:([a-z]+)/) === 'up',
    before: historyBefore(
      field(/master_replid2:([0-9a-f]{40})/),
      field(/second_repl_offset:(\d+)/),
    ),
  };
}

function followed(host: string | undefined, port: string | undefined): Endpoint | undefined {
  return host === undefined || port === undefined ? undefined : { host, port: Number(port) };
}

/** INFO reports the first unshared offset, or -1 if the server was never promoted. */
function historyBefore(
  replicationId: string | undefined,
  next: string | undefined,
): ReplicationFacts['before'] {
  if (replicationId === undefined || next === undefined) return undefined;
  return { replicationId, offset: BigInt(next) - 1n };
}

/** Reads `key`, even from a Cluster replica. Returns undefined if the read fails. */
export async function readOnServer(
  { connection }: DataServer,
  key: string,
): Promise<{ readonly value: RedisValue } | undefined> {
  const pinned = await connection.pin();
  // READONLY fails outside a Cluster, where it is not needed.
  await pinned.send('READONLY');
  const reply = await pinned.send('GET', key);
  return reply.outcome === 'ok' ? reply : undefined;
}

/** The error from connecting to `endpoint`, or undefined on success. */
export async function refusalAt(target: Target, endpoint: Endpoint): Promise<string | undefined> {
  const connection = connectionTo(target, endpoint);
  const failure = await connection.open();
  connection.close();
  return failure?.message;
}

/**
 * Sends a command that must succeed.
 * @throws {FaultNotApplied} with the server's error
 */
export async function order(
  { name, connection }: Pick<DataServer, 'name' | 'connection'>,
  ...command: readonly [string, ...string[]]
): Promise<void> {
  const reply = await connection.send(...command);
  if (reply.outcome === 'ok') return;
  throw notApplied(`${name} refused ${command[0]}: ${reply.detail ?? reply.code}`);
}

export async function replicationIdAt(
  target: Target,
  endpoint: Endpoint,
): Promise<string | undefined> {
  const connection = connectionTo(target, endpoint);
  const { replicationId } = await factsOf(connection);
  connection.close();
  return replicationId;
}

/** The replica that has been promoted, if any. */
export async function findPrimary(
  replicas: readonly DataServer[],
): Promise<DataServer | undefined> {
  const roles = await Promise.all(
    replicas.map(async ({ connection }) => (await factsOf(connection)).role),
  );
  return replicas[roles.indexOf('master')];
}

/** The old primary's offset that the promoted server continues from, if they share a history. */
export function sharedOffset(
  before: ReplicationFacts,
  after: ReplicationFacts,
): bigint | undefined {
  return after.before?.replicationId === before.replicationId ? after.before?.offset : undefined;
}

/** The lock's state once the observer, whose server went away, can read it again. Undefined: never. */
export function observeAgain(
  { observer, lock, signal }: ServerFaultContext,
  withinMs: number,
): Promise<ObservedState | undefined> {
  return untilFound(() => observer.state(lock).catch(() => undefined), withinMs, signal);
}
