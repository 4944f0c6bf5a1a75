/**
 * What the Redis observers share: the server's clock, client addresses, clean-up, and the track of
 * looks at one lock from which the end of a grant is told.
 */
import { InternalError, TargetError } from '../../../domain/errors.ts';
import type { OwnerToken } from '../../../domain/lock/holder.ts';
import type { Reply, ServerConnections, Surroundings } from '../../../chaos/protocol/protocol.ts';
import { items, type RedisValue } from '../client/replies.ts';
import type { TargetConnection, RedisSender } from '../client/outcomes.ts';

/** The value of an observer's read. @throws {TargetError} `observation-failed` */
export async function read(
  request: Promise<Reply<{ value: RedisValue }>>,
  what: string,
): Promise<RedisValue> {
  const reply = await request;
  if (reply.outcome === 'ok') return reply.value;
  throw new TargetError(`the observer could not read ${what}: ${reply.detail ?? reply.code}`, {
    code: 'observation-failed',
    definite: true,
  });
}

/** Epoch ms by the server's TIME. */
export async function serverTime(connection: TargetConnection): Promise<number> {
  const [primary] = await connection.primaries();
  const value = await read((primary ?? connection).send('TIME'), 'TIME');
  const [seconds, micros] = items(value);
  return Number(seconds) * 1000 + Math.floor(Number(micros) / 1000);
}

/** Addresses of all connections but our own; undefined when no server tells. */
export async function clientAddresses(connection: TargetConnection): Promise<readonly string[] | undefined> {
  const seen = await connectionsOf(connection, undefined);
  const lists = seen.flatMap(({ addresses }) => (addresses === undefined ? [] : [addresses]));
  return lists.length === 0 ? undefined : lists.flat();
}

/** Connections but our own, on every server of the connection; with `clientName`: those called so. */
export async function connectionsOf(
  connection: TargetConnection,
  clientName: string | undefined,
): Promise<readonly ServerConnections[]> {
  return Promise.all(
    (await connection.servers()).map(async (server) => ({
      server: server.name,
      addresses: await clientsOf(server, clientName),
    })),
  );
}

async function clientsOf(
  server: Pick<RedisSender, 'send'>,
  clientName: string | undefined,
): Promise<readonly string[] | undefined> {
  const own = await server.send('CLIENT', 'ID');
  const list = await server.send('CLIENT', 'LIST');
  if (own.outcome !== 'ok' || list.outcome !== 'ok' || typeof list.value !== 'string') {
    return undefined;
  }
  // Line ends arrive escaped, as everything from the server does.
  return list.value.split('\\n').flatMap((line) => {
    const id = /(?:^| )id=(\d+)/.exec(line)?.[1];
    const address = /(?:^| )addr=(\S+)/.exec(line)?.[1];
    const name = /(?:^| )name=(\S*)/.exec(line)?.[1];
    if (id === undefined || address === undefined || id === String(own.value)) return [];
    return clientName === undefined || name === clientName ? [address] : [];
  });
}

/** Names of connections by which Redis servers and sentinels, and this program, talk to a server. */
const notOthers = /^(?:sentinel-|fencepost)/;

/** Connections on every server, and keys on every one that has some, in all databases. */
export async function surroundingsOf(connections: readonly TargetConnection[]): Promise<Surroundings> {
  const servers = (await Promise.all(connections.map((connection) => connection.servers()))).flat();
  const primaries = (await Promise.all(connections.map((connection) => connection.primaries()))).flat();
  const clients = await Promise.all(servers.map(othersOn));
  const keys = await Promise.all(primaries.map(keysOn));
  const count = sum(clients);
  return {
    clients: count === undefined ? undefined : { count, as: 'connections' },
    records: sum(keys),
  };
}

function sum(counts: readonly (number | undefined)[]): number | undefined {
  return counts.reduce(
    (all, one) => (all === undefined || one === undefined ? undefined : all + one),
    0,
  );
}

async function othersOn(server: Pick<RedisSender, 'send'>): Promise<number | undefined> {
  const list = await server.send('CLIENT', 'LIST', 'TYPE', 'normal');
  const pubsub = await server.send('CLIENT', 'LIST', 'TYPE', 'pubsub');
  if (list.outcome !== 'ok' || pubsub.outcome !== 'ok') return undefined;
  const lines = `${String(list.value)}\\n${String(pubsub.value)}`.split('\\n');
  const names = lines.flatMap((line) => /(?:^| )name=(\S*)/.exec(line)?.[1] ?? []);
  return names.filter((name) => !notOthers.test(name)).length;
}

async function keysOn(server: Pick<RedisSender, 'send'>): Promise<number | undefined> {
  const reply = await server.send('INFO', 'keyspace');
  if (reply.outcome !== 'ok') return undefined;
  const counts = String(reply.value).matchAll(/db\d+:keys=(\d+)/g);
  return [...counts].reduce((all, [, keys]) => all + Number(keys), 0);
}

const pageSize = 500;
const shortestPrefix = 8;

/** Unlinks every key that begins with `keyPrefix`, page by page, on each server that holds keys. */
export async function unlinkByPrefix(connection: TargetConnection, keyPrefix: string): Promise<void> {
  if (keyPrefix.length < shortestPrefix) {
    throw new InternalError(`refusing to clean up under the short prefix "${keyPrefix}"`, {
      code: 'short-prefix',
    });
  }
  const pattern = `${keyPrefix.replace(/[\\*?[\]]/g, '\\$&')}*`;
  for (const primary of await connection.primaries()) await unlinkMatching(connection, primary, pattern);
}

async function unlinkMatching(
  connection: TargetConnection,
  server: Pick<RedisSender, 'send'>,
  pattern: string,
): Promise<void> {
  let cursor = '0';
  do {
    const page = await read(
      server.send('SCAN', cursor, 'MATCH', pattern, 'COUNT', pageSize),
      'keys of this run',
    );
    const [next, keys] = items(page);
    cursor = typeof next === 'string' ? next : '0';
    const names = items(keys).filter((key) => typeof key === 'string');
    // Key by key: in a cluster a command takes only keys of one slot, whose node may have changed.
    await Promise.all(names.map((name) => read(connection.send('UNLINK', name), 'UNLINK')));
  } while (cursor !== '0');
}

/** One look at a lock record; times in ms by the server's clock. */
export interface Poll {
  readonly atMs: number;
  readonly owner: OwnerToken | undefined;
  /** Undefined: no TTL, or no record. */
  readonly ttlMs: number | undefined;
  /** Lease as granted or last renewed, where the record says: less than that left has fallen. */
  readonly leaseMs: number | undefined;
}

interface Seen {
  first: Poll;
  last: Poll;
  /** The time left was seen to run down: between two looks, or below the lease in the record. */
  fell: boolean;
  /** First look that no longer showed this owner. */
  goneAtMs: number | undefined;
}

function hasFallen(poll: Poll, fromMs: number | undefined): boolean {
  return poll.ttlMs !== undefined && poll.ttlMs < (fromMs ?? -Infinity);
}

/** Remembers what the looks at one lock showed of each owner. */
export class LockTrack {
  readonly #seen = new Map<OwnerToken, Seen>();

  add(poll: Poll): void {
    for (const [owner, seen] of this.#seen) {
      if (owner !== poll.owner) seen.goneAtMs ??= poll.atMs;
    }
    if (poll.owner === undefined) return;
    const seen = this.#seen.get(poll.owner);
    if (seen === undefined) {
      const fell = hasFallen(poll, poll.leaseMs);
      this.#seen.set(poll.owner, { first: poll, last: poll, fell, goneAtMs: undefined });
      return;
    }
    seen.fell ||= hasFallen(poll, poll.leaseMs) || hasFallen(poll, seen.last.ttlMs);
    seen.last = poll;
    seen.goneAtMs = undefined;
  }

  /** Owners in the order in which they were first seen. */
  owners(): readonly OwnerToken[] {
    return [...this.#seen.keys()];
  }

  /** How the looks say the hold of `owner` ended, deletions by a release left aside. */
  end(owner: OwnerToken): {
    readonly cause: 'expired' | 'removed-early' | 'unknown';
    readonly witness: string;
  } {
    const seen = this.#seen.get(owner);
    if (seen === undefined) return { cause: 'unknown', witness: 'this owner was never seen' };
    const { last, goneAtMs, fell } = seen;
    if (goneAtMs === undefined) return { cause: 'unknown', witness: 'the record is still there' };
    if (last.ttlMs === undefined) {
      return { cause: 'removed-early', witness: 'the record had no TTL and is gone' };
    }
    const deadlineMs = last.atMs + last.ttlMs;
    const lateMs = goneAtMs - deadlineMs;
    if (lateMs < 0) {
      return {
        cause: 'removed-early',
        witness: `gone ${-lateMs} ms before its deadline by the server's clock`,
      };
    }
    const witness = `TTL ${seen.first.ttlMs ?? 'none'} → ${last.ttlMs} ms; gone when looked at ${lateMs} ms after its deadline by the server's clock`;
    return { cause: fell ? 'expired' : 'unknown', witness };
  }
}
