/** Selects the Redis server for a fault and reads its lock record. */
import { isDeepStrictEqual } from 'node:util';
import { notApplied } from '../../../base/domain/errors.ts';
import { displayEndpoint, type Endpoint } from '../../../base/domain/target.ts';
import type { SystemFaultContext } from '../../../chaos/server-faults/system-fault.ts';
import type { FaultPlace } from '../../../chaos/server-faults/fault.ts';
import { openReplicated, connectionTo, replyText } from './redis-servers.ts';
import type { ServerConnection } from '../client/outcomes.ts';
import { stringLayout, fencedLayout, pollRecord } from '../lock-reader.ts';
import type { ServerDriver } from '../../../chaos/drivers/server-driver.ts';

export interface OneRedis {
  readonly servers: ServerDriver;
  readonly name: string;
  readonly endpoint: Endpoint;
  /** The worker's lock record on this server. */
  readonly held: { readonly key: string; readonly ttlMs: number };
  /**
   * Creates a separate connection. Call it again after a restart.
   * @param timeoutMs per request
   */
  connect(timeoutMs?: number): ServerConnection;
}

/** Why a single-server fault is unavailable, or undefined if it is available. */
export function withoutOneRedis(
  { protocol, kind }: FaultPlace,
  { server }: SystemFaultContext['options'],
): string | undefined {
  if (protocol.family !== 'redis') return 'this fault requires a Redis server';
  if ((kind === 'redlock') === (server !== undefined)) return undefined;
  return kind === 'redlock'
    ? 'select one of the Redlock servers, such as `server: 1`'
    : '`server` applies only to Redlock';
}

/** Like `withoutOneRedis`, for faults that require a single primary. */
export function withoutDecidingRedis({ protocol, kind }: FaultPlace): string | undefined {
  if (protocol.family !== 'redis') return 'this fault requires a Redis server';
  return kind === 'redlock'
    ? 'Redlock has no single primary; use restart-empty to clear one of its servers'
    : undefined;
}

/** A server on which faults are allowed. */
export type ReachedRedis = Omit<OneRedis, 'held'>;

/**
 * Selects the standalone server, the lock's Sentinel or Cluster primary, or the Redlock server
 * given by `server`.
 * @throws {FaultNotApplied} if faults are not allowed on it
 */
export async function reachOneRedis(context: SystemFaultContext): Promise<ReachedRedis> {
  const { servers, target } = context;
  const endpoint = await endpointOf(context);
  if (servers === undefined || endpoint === undefined) {
    throw notApplied('faults are not allowed on this server');
  }
  const known = servers.source.members.find((one) => isDeepStrictEqual(one.endpoint, endpoint));
  const name = known?.name ?? displayEndpoint(endpoint);
  const connect = (timeoutMs?: number): ServerConnection =>
    connectionTo(target, endpoint, timeoutMs);
  return { servers, name, endpoint, connect };
}

/**
 * Like `reachOneRedis`.
 * @throws {FaultNotApplied} also if the worker does not hold the lock on that server
 */
export async function openOneRedis(context: SystemFaultContext): Promise<OneRedis> {
  const one = await reachOneRedis(context);
  const connection = one.connect();
  const held = await holdOn(connection, context);
  connection.close();
  if (held === undefined) {
    const { id } = context.worker;
    throw notApplied(
      `the fault would have no effect: worker ${id} does not hold the lock on ${one.name}`,
    );
  }
  return { ...one, held };
}

async function endpointOf(context: SystemFaultContext): Promise<Endpoint | undefined> {
  const { target, options } = context;
  if (target.kind === 'redis') return target.endpoints[0];
  if (target.kind === 'redlock') return target.endpoints[Number(options['server']) - 1];
  const nodes = await openReplicated(context);
  nodes.close();
  return nodes.primary.endpoint;
}

/** Finds the string or hash that contains the owner token. */
export async function holdOn(
  connection: ServerConnection,
  { lock, owner }: SystemFaultContext,
): Promise<OneRedis['held'] | undefined> {
  if (owner === undefined) return undefined;
  for (const layout of [stringLayout, fencedLayout]) {
    const reply = await pollRecord(connection, layout, lock);
    if (reply.outcome !== 'ok' || reply.value.owner !== owner) continue;
    // PTTL reports a record without a TTL as -1.
    return { key: layout.keyOf(lock), ttlMs: reply.value.ttlMs ?? -1 };
  }
  return undefined;
}

/** Whether the key exists, or undefined if the query fails. */
export async function keyExists(
  connection: ServerConnection,
  key: string,
): Promise<boolean | undefined> {
  const reply = await connection.send('EXISTS', key);
  return reply.outcome === 'ok' ? reply.value === 1n : undefined;
}

/** Looks up an INFO field. Returns undefined if it is missing. */
export type Info = (name: string) => string | undefined;

export async function infoOf(connection: ServerConnection): Promise<Info> {
  const text = await replyText(connection, 'INFO');
  // Line endings are escaped, as in all server text.
  return (name) => new RegExp(`${name}:([\\w-]+)`).exec(text)?.[1];
}

/** The memory limit and eviction policy. */
export function memoryLimits(info: Info): readonly [maxmemory: string, policy: string] {
  return [info('maxmemory') ?? '?', info('maxmemory_policy') ?? '?'];
}

export async function setMemory(
  connection: ServerConnection,
  maxmemory: string,
  policy: string,
): Promise<void> {
  await connection.send('CONFIG', 'SET', 'maxmemory', maxmemory, 'maxmemory-policy', policy);
}
