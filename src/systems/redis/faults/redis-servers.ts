/** The Redis servers of a run as faults see them: asked directly, about themselves. */
import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { FaultNotApplied } from '../../../domain/errors.ts';
import {
  reachableAt,
  type TargetKind,
  type Endpoint,
  type Target,
} from '../../../domain/target.ts';
import type { DeploymentServers } from '../../../chaos/drivers/driver.ts';
import { requestTimeoutMs } from '../../../chaos/run/timing.ts';
import type { ServerFaultContext, FaultPlace } from '../../../chaos/faults/fault.ts';
import { serverConnection, type ServerConnection } from '../client/outcomes.ts';
import type { RedisValue } from '../client/replies.ts';

/** What a server says of itself; undefined fields: it does not say. */
export interface ReplicationFacts {
  readonly role: string | undefined;
  readonly runId: string | undefined;
  readonly replicationId: string | undefined;
  /** Of a replica: whom it follows. */
  readonly follows: Endpoint | undefined;
  /** Of the last write that it has. */
  readonly offset: bigint | undefined;
  readonly linkUp: boolean;
  /** Of a promoted replica: whose history it goes on with, and from which offset. */
  readonly before: { readonly replicationId: string; readonly offset: bigint } | undefined;
}

export interface DataServer {
  readonly name: string;
  readonly endpoint: Endpoint;
  readonly connection: ServerConnection;
}

/** The primary that has the lock, its replicas, and the means to end them. */
export interface Replicated {
  readonly servers: DeploymentServers;
  readonly primary: DataServer;
  /** All of a Cluster; else that one. */
  readonly primaries: readonly DataServer[];
  readonly replicas: readonly [DataServer, ...DataServer[]];
  /** The replica that the options of the fault name; undefined: they name none. */
  readonly chosen: DataServer | undefined;
  close(): void;
}

/** Why no fault can act on a primary and its replicas there; undefined: one can. */
export function withoutReplicas({ kind }: FaultPlace): string | undefined {
  return hasReplicas(kind) ? undefined : `${kind} has no primary with replicas`;
}

function hasReplicas(kind: TargetKind): boolean {
  return kind === 'redis' || kind === 'redis-sentinel' || kind === 'redis-cluster';
}

/** Which replica a fault concerns, by its number in the names of the lab: `replica: 2`. */
export const replicaOption = { replica: z.int().min(1).max(9).optional() };

/** Why no replica can be chosen there; undefined: it can, or none is. */
export function cannotChoose(
  { kind }: FaultPlace,
  { replica }: ServerFaultContext['options'],
): string | undefined {
  if (replica === undefined || kind !== 'redis-cluster') return undefined;
  return 'in a Cluster each primary has one replica: there is none to choose';
}

/**
 * The primary that has the lock, and its replicas.
 * @throws {FaultNotApplied} unless the servers may be acted on, and are so replicated, the chosen one among them
 */
export async function openReplicated(context: ServerFaultContext): Promise<Replicated> {
  const { servers, target, options } = context;
  if (servers === undefined) {
    throw notApplied('faults are not allowed on these servers', 'run the scenario with --lab');
  }
  if (!hasReplicas(target.kind)) {
    throw notApplied(`${target.kind} has no primary with replicas`, undefined);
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
      throw notApplied(`there is no replica-${replica}: the replicas are ${names}`, undefined);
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
    throw notApplied('the lock has no single primary with replicas', undefined);
  }
  return { primary, primaries, replicas: [first, ...rest] };
}

/** Those that say that they serve the slot of this lock, which all its keys share: one. */
async function ownersOfSlot(
  lock: string,
  primaries: readonly DataServer[],
): Promise<readonly DataServer[]> {
  const owns = await Promise.all(
    primaries.map(async ({ connection }) => {
      // Answered by the owner alone; the others answer MOVED.
      const reply = await connection.send('EXISTS', lock);
      return reply.outcome === 'ok';
    }),
  );
  return primaries.filter((_, index) => owns[index]);
}

/** One server of the target, past whatever names its primary, with the account of the target. */
export function connectionTo(target: Target, endpoint: Endpoint): ServerConnection {
  return serverConnection({ target, requestTimeoutMs, clientName: 'fencepost-fault' }, endpoint);
}

/** Whether a server says that it follows the one that is reached at `endpoint`. */
export function isFollowing(
  { follows }: Pick<ReplicationFacts, 'follows'>,
  endpoint: Endpoint | undefined,
  target: Target,
): boolean {
  return follows !== undefined && isDeepStrictEqual(reachableAt(target, follows), endpoint);
}

function notApplied(message: string, hint: string | undefined): FaultNotApplied {
  return new FaultNotApplied(message, {
    code: 'fault-not-applied',
    definite: true,
    ...(hint === undefined ? {} : { hint }),
  });
}

/** What the server says now; nothing known when it does not answer. */
export async function factsOf(connection: ServerConnection): Promise<ReplicationFacts> {
  const [server, replication] = [
    await connection.send('INFO', 'server'),
    await connection.send('INFO', 'replication'),
  ];
  const text = [server, replication]
    .map((reply) => (reply.outcome === 'ok' ? String(reply.value) : ''))
    .join('');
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

/** The server names the first offset that it does not share, and -1 when it was never promoted. */
function historyBefore(
  replicationId: string | undefined,
  next: string | undefined,
): ReplicationFacts['before'] {
  if (replicationId === undefined || next === undefined) return undefined;
  return { replicationId, offset: BigInt(next) - 1n };
}

/** What a server has under `key`, a replica of a Cluster, too; undefined: it does not answer. */
export async function valueAt(
  { connection }: DataServer,
  key: string,
): Promise<{ readonly value: RedisValue } | undefined> {
  const pinned = await connection.pin();
  // Outside a Cluster it is refused, and not needed.
  await pinned.send('READONLY');
  const reply = await pinned.send('GET', key);
  return reply.outcome === 'ok' ? reply : undefined;
}

/** Why a new connection to `endpoint` is refused; undefined when it is let in. */
export async function refusalAt(target: Target, endpoint: Endpoint): Promise<string | undefined> {
  const connection = connectionTo(target, endpoint);
  const failure = await connection.open();
  connection.close();
  return failure?.message;
}

/** Sends a command that must work. @throws {FaultNotApplied} with what the server answered */
export async function order(
  { name, connection }: Pick<DataServer, 'name' | 'connection'>,
  ...command: readonly [string, ...string[]]
): Promise<void> {
  const reply = await connection.send(...command);
  if (reply.outcome === 'ok') return;
  throw notApplied(`${name} refused ${command[0]}: ${reply.detail ?? reply.code}`, undefined);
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
