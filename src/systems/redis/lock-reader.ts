/**
 * Reads and ends Redis locks from outside, for the observers, faults and interventions of scenarios
 * and for application tests. Each caller passes a connection of its own. The backend has its own
 * reader, which pipelines pages of keys and works without scripts.
 */
import { observationFailed } from '../../chaos/protocol/observation.ts';
import type { Reply } from '../../chaos/protocol/protocol.ts';
import type { FencingToken } from '../../locks/model/fence.ts';
import type { OwnerToken } from '../../locks/model/holder.ts';
import { textToBytes } from '../../base/domain/text.ts';
import type { TargetError } from '../../base/domain/errors.ts';
import type { RedisCommand, RedisSender } from './client/outcomes.ts';
import { items, type RedisValue } from './client/replies.ts';
import { fencedFields, fencedKeys } from './conventions/fenced-layout.ts';

type Server = Pick<RedisSender, 'send'>;

/** Where a lock protocol stores a grant. */
export interface RecordLayout {
  readonly keyOf: (lock: string) => string;
  /** A Lua expression for the owner of KEYS[1]. */
  readonly readOwner: string;
  /** Lua expressions for its fencing token and its lease length, separated by a comma. */
  readonly readDetails: string;
}

const readField = (field: string): string => `redis.call('HGET', KEYS[1], '${field}')`;

export const stringLayout: RecordLayout = {
  keyOf: (lock) => lock,
  readOwner: `redis.call('GET', KEYS[1])`,
  readDetails: 'false, false',
};

export const fencedLayout: RecordLayout = {
  keyOf: (lock) => fencedKeys(lock).lock,
  readOwner: readField(fencedFields.owner),
  readDetails: `${readField(fencedFields.fence)}, ${readField(fencedFields.leaseMs)}`,
};

/** One poll of a lock record; times in ms by the server's clock. */
export interface RecordPoll {
  readonly atMs: number;
  readonly owner: OwnerToken | undefined;
  readonly fence?: FencingToken | undefined;
  /** Undefined: no TTL, or no record. */
  readonly ttlMs: number | undefined;
  /** The lease length at the last grant or renewal, if the record stores it. */
  readonly leaseMs: number | undefined;
}

export async function pollRecord(
  server: Server,
  { keyOf, readOwner, readDetails }: RecordLayout,
  lock: string,
): Promise<Reply<{ value: RecordPoll }>> {
  const script = `-- fencepost:observe
-- KEYS: lock record. Returns {now in epoch ms, owner, pttl, fence, leaseMs}; no owner: absent.
local owner = ${readOwner}
local t = redis.call('TIME'); local now = t[1] * 1000 + math.floor(t[2] / 1000)
return {tostring(now), owner, redis.call('PTTL', KEYS[1]), ${readDetails}}`;
  const reply = await server.send('EVAL', script, 1, keyOf(lock));
  if (reply.outcome !== 'ok') return reply;
  const [now, owner, ttl, fence, lease] = items(reply.value);
  const value = {
    atMs: Number(now),
    owner: typeof owner === 'string' ? owner : undefined,
    fence: toFence(fence),
    ttlMs: typeof ttl === 'bigint' && ttl >= 0n ? Number(ttl) : undefined,
    leaseMs: typeof lease === 'string' ? Number(lease) : undefined,
  };
  return { outcome: 'ok', value };
}

/**
 * Deletes the record if it is the owner's. A fenced lock keeps its counter, and gets no release entry.
 * @returns `[]` if it is not the owner's, or else `[PTTL before, keys deleted, keys left]`
 */
export async function removeOwnedRecord(
  server: Server,
  { keyOf, readOwner }: RecordLayout,
  lock: string,
  owner: OwnerToken,
): Promise<readonly RedisValue[]> {
  const script = `-- fencepost:intervene
if ${readOwner} ~= ARGV[1] then return {} end
local ttl = redis.call('PTTL', KEYS[1])
return {ttl, redis.call('DEL', KEYS[1]), redis.call('EXISTS', KEYS[1])}`;
  const key = keyOf(lock);
  return items(
    await observed(server.send('EVAL', script, 1, key, textToBytes(owner)), `key ${key}`),
  );
}

/** Yields the keys of one server that match a glob, one page at a time. */
export async function* scanKeys(
  send: (...command: RedisCommand) => Promise<RedisValue>,
  pattern: string,
  pageSize: number,
): AsyncGenerator<readonly string[]> {
  let cursor = '0';
  do {
    const [next, keys] = items(await send('SCAN', cursor, 'MATCH', pattern, 'COUNT', pageSize));
    cursor = typeof next === 'string' ? next : '0';
    yield items(keys).map(String);
  } while (cursor !== '0');
}

/** The value of a request that must succeed. @throws {TargetError} `observation-failed` */
export async function observed<T>(request: Promise<Reply<{ value: T }>>, what: string): Promise<T> {
  const reply = await request;
  if (reply.outcome === 'ok') return reply.value;
  throw unobservable(what, reply.detail ?? reply.code);
}

export function unobservable(what: string, reason: string): TargetError {
  return observationFailed(`fencepost's monitoring connection could not read ${what}: ${reason}`);
}

/** Parses a fencing token. Returns undefined if it is invalid. */
export function toFence(value: RedisValue): FencingToken | undefined {
  return typeof value === 'string' && /^\d+$/.test(value) ? BigInt(value) : undefined;
}
