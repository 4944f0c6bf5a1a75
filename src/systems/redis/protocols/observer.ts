/**
 * What the Redis observers share: server time, client addresses, cleanup, and the poll results that
 * show how a grant ended.
 */
import { InternalError, TargetError } from '../../../domain/errors.ts';
import type { OwnerToken } from '../../../domain/lock/holder.ts';
import type {
  Reply,
  ServerConnections,
  Surroundings,
  LockObserver,
  ObservedEnd,
  ObservedGrant,
  ObservedState,
} from '../../../chaos/protocol/protocol.ts';
import { items, type RedisValue } from '../client/replies.ts';
import type { TargetConnection, RedisSender } from '../client/outcomes.ts';

type Connections = readonly [TargetConnection, ...TargetConnection[]];

/** Base of the Redis observers. Redlock has one connection for each server; the others have one. */
export abstract class RedisObserver<
  Track extends Pick<LockTrack, 'owners' | 'end'>,
> implements LockObserver {
  protected readonly connections: Connections;
  readonly #newTrack: () => Track;
  readonly #tracks = new Map<string, Track>();

  constructor(connections: Connections, newTrack: () => Track) {
    this.connections = connections;
    this.#newTrack = newTrack;
  }

  /** Polls the lock and adds the result to its track. */
  abstract state(lock: string): Promise<ObservedState>;
  abstract cleanUp(prefix: string): Promise<void>;

  serverTimeMs(): Promise<number> {
    return serverTime(this.connections[0]);
  }

  /** The grants that polls have shown. A grant that began and ended between two polls is missing. */
  async grants(lock: string): Promise<readonly ObservedGrant[]> {
    await this.state(lock);
    const owners = this.track(lock).owners();
    return owners.map((owner, index) => ({ owner, fence: undefined, order: BigInt(index) }));
  }

  /** Polls cannot distinguish a release from a deletion, so both are reported as `removed-early`. */
  async end(lock: string, owner: OwnerToken): Promise<ObservedEnd> {
    await this.state(lock);
    return { owner, order: undefined, ...this.track(lock).end(owner) };
  }

  async clientAddresses(): Promise<readonly string[] | undefined> {
    const lists = (await this.connectionsOf()).map(({ addresses }) => addresses);
    return lists.every((list) => list === undefined)
      ? undefined
      : lists.flatMap((list) => list ?? []);
  }

  async connectionsOf(clientName?: string): Promise<readonly ServerConnections[]> {
    return (
      await Promise.all(this.connections.map((one) => connectionsOf(one, clientName)))
    ).flat();
  }

  surroundings(): Promise<Surroundings> {
    return surroundingsOf(this.connections);
  }

  close(): Promise<void> {
    for (const connection of this.connections) connection.close();
    return Promise.resolve();
  }

  protected track(lock: string): Track {
    const track = this.#tracks.get(lock) ?? this.#newTrack();
    this.#tracks.set(lock, track);
    return track;
  }
}

/** The value of an observer's read. @throws {TargetError} `observation-failed` */
export async function read(
  request: Promise<Reply<{ value: RedisValue }>>,
  what: string,
): Promise<RedisValue> {
  const reply = await request;
  if (reply.outcome === 'ok') return reply.value;
  throw new TargetError(
    `fencepost's monitoring connection could not read ${what}: ${reply.detail ?? reply.code}`,
    {
      code: 'observation-failed',
      hint: 'check that the lock service is running and reachable, then repeat the run',
      definite: true,
    },
  );
}

/** Epoch ms by the server's TIME. */
export async function serverTime(connection: TargetConnection): Promise<number> {
  const [primary] = await connection.primaries();
  const value = await read((primary ?? connection).send('TIME'), 'TIME');
  const [seconds, micros] = items(value);
  return Number(seconds) * 1000 + Math.floor(Number(micros) / 1000);
}

/** Lists the other connections on each server, optionally filtered by `clientName`. */
async function connectionsOf(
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
  // Line endings are escaped, as in all server text.
  return list.value.split('\\n').flatMap((line) => {
    const id = /(?:^| )id=(\d+)/.exec(line)?.[1];
    const address = /(?:^| )addr=(\S+)/.exec(line)?.[1];
    const name = /(?:^| )name=(\S*)/.exec(line)?.[1];
    if (id === undefined || address === undefined || id === String(own.value)) return [];
    return clientName === undefined || name === clientName ? [address] : [];
  });
}

/** Connection names used by sentinels and fencepost. */
const notOthers = /^(?:sentinel-|fencepost)/;

/** Counts connections on all servers, and keys in all databases of the primaries. */
async function surroundingsOf(connections: readonly TargetConnection[]): Promise<Surroundings> {
  const servers = (await Promise.all(connections.map((connection) => connection.servers()))).flat();
  const primaries = (
    await Promise.all(connections.map((connection) => connection.primaries()))
  ).flat();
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
const minPrefixLength = 8;

/** Unlinks every key that begins with `keyPrefix`, page by page, on each server that holds keys. */
export async function unlinkByPrefix(
  connection: TargetConnection,
  keyPrefix: string,
): Promise<void> {
  if (keyPrefix.length < minPrefixLength) {
    throw new InternalError(`refusing to clean up under the short prefix "${keyPrefix}"`, {
      code: 'short-prefix',
    });
  }
  const pattern = `${keyPrefix.replace(/[\\*?[\]]/g, '\\$&')}*`;
  for (const primary of await connection.primaries())
    await unlinkMatching(connection, primary, pattern);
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
    // One key per command: Cluster commands are limited to one slot, which may have moved.
    await Promise.all(names.map((name) => read(connection.send('UNLINK', name), 'UNLINK')));
  } while (cursor !== '0');
}

/** One poll of a lock record; times in ms by the server's clock. */
export interface RecordPoll {
  readonly atMs: number;
  readonly owner: OwnerToken | undefined;
  /** Undefined: no TTL, or no record. */
  readonly ttlMs: number | undefined;
  /** The lease length at the last grant or renewal, if the record stores it. */
  readonly leaseMs: number | undefined;
}

interface Seen {
  first: RecordPoll;
  last: RecordPoll;
  /** Whether the TTL decreased between two polls, or was below the stored lease length. */
  fell: boolean;
  /** First poll that no longer showed this owner. */
  goneAtMs: number | undefined;
}

function hasFallen(poll: RecordPoll, fromMs: number | undefined): boolean {
  return poll.ttlMs !== undefined && poll.ttlMs < (fromMs ?? -Infinity);
}

/** Tracks the poll results of one lock for each owner. */
export class LockTrack {
  readonly #seen = new Map<OwnerToken, Seen>();

  add(poll: RecordPoll): void {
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

  /** Infers from polls how the grant of `owner` ended. Releases are not distinguished. */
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
    const witness = `TTL ${seen.first.ttlMs ?? 'none'} → ${last.ttlMs} ms; gone when polled ${lateMs} ms after its deadline by the server's clock`;
    return { cause: fell ? 'expired' : 'unknown', witness };
  }
}
