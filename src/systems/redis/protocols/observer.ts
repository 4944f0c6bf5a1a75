/** What the Redis observers share, and the observer of the protocols with one primary. */
import type { OwnerToken } from '../../../locks/model/holder.ts';
import type {
  ServerConnections,
  Surroundings,
  LockObserver,
  ObservedEnd,
  ObservedGrant,
  ObservedState,
  LockProtocol,
} from '../../../chaos/protocol/protocol.ts';
import { requireRunPrefix } from '../../../chaos/protocol/observation.ts';
import { items, type RedisValue } from '../client/replies.ts';
import type { TargetConnection, RedisSender, RedisCommand } from '../client/outcomes.ts';
import { connectToTarget } from '../client/routing.ts';
import { fencedLayout, pollRecord, scanKeys, observed, type RecordLayout } from '../lock-reader.ts';
import { LockTrack } from './lock-track.ts';
import { endIn, grantsIn, readFencedHistory } from './fenced-history.ts';

type Connections = readonly [TargetConnection, ...TargetConnection[]];

/** Base of the Redis observers. Redlock has one connection for each server; the others have one. */
export abstract class RedisObserver<
  Track extends Pick<LockTrack, 'owners' | 'end'>,
> implements LockObserver {
  protected readonly connections: Connections;
  protected readonly hasHistory: boolean;
  readonly #newTrack: () => Track;
  readonly #tracks = new Map<string, Track>();

  /** @param hasHistory whether the first server records grants and releases in a stream */
  constructor(connections: Connections, newTrack: () => Track, hasHistory: boolean) {
    this.hasHistory = hasHistory;
    this.connections = connections;
    this.#newTrack = newTrack;
  }

  /** Polls the lock and adds the result to its track. */
  abstract state(lock: string): Promise<ObservedState>;
  abstract cleanUp(prefix: string): Promise<void>;

  serverTimeMs(): Promise<number> {
    return serverTime(this.connections[0]);
  }

  /** Without a history, a grant that began and ended between two polls is missing. */
  async grants(lock: string): Promise<readonly ObservedGrant[]> {
    if (this.hasHistory) return grantsIn(await readFencedHistory(this.connections[0], lock));
    await this.state(lock);
    const owners = this.track(lock).owners();
    return owners.map((owner, index) => ({ owner, fence: undefined, order: BigInt(index) }));
  }

  /**
   * Expiry and deletion leave no history entry, so they are inferred from polls. Without a history,
   * a release looks like a deletion, and both are reported as `removed-early`.
   */
  async end(lock: string, owner: OwnerToken): Promise<ObservedEnd> {
    await this.state(lock);
    const track = this.track(lock);
    if (!this.hasHistory) return { owner, order: undefined, ...track.end(owner) };
    return endIn(await readFencedHistory(this.connections[0], lock), owner, track);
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

/** Observes a protocol that stores each lock on one primary. */
export function observeRecords(layout: RecordLayout): LockProtocol['observe'] {
  return async (context) =>
    new RecordObserver(await connectToTarget({ ...context, followsFailover: true }), layout);
}

class RecordObserver extends RedisObserver<LockTrack> {
  readonly #layout: RecordLayout;

  constructor(connection: TargetConnection, layout: RecordLayout) {
    super([connection], () => new LockTrack(), layout === fencedLayout);
    this.#layout = layout;
  }

  async state(lock: string): Promise<ObservedState> {
    const poll = await observed(
      pollRecord(this.connections[0], this.#layout, lock),
      `lock ${lock}`,
    );
    this.track(lock).add(poll);
    const { owner, fence, ttlMs } = poll;
    if (owner === undefined) return { kind: 'absent' };
    return { kind: 'held', owner, fence, ttlMs, record: this.#layout.keyOf(lock) };
  }

  cleanUp(prefix: string): Promise<void> {
    return unlinkLocks(this.connections[0], this.#layout, prefix);
  }
}

/** Epoch ms by the server's TIME. */
export async function serverTime(connection: TargetConnection): Promise<number> {
  const [primary] = await connection.primaries();
  const value = await observed((primary ?? connection).send('TIME'), 'TIME');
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

/** Unlinks the keys of every lock whose name begins with `prefix`, on each server that holds keys. */
export async function unlinkLocks(
  connection: TargetConnection,
  { keyOf }: RecordLayout,
  prefix: string,
): Promise<void> {
  requireRunPrefix(prefix);
  // All keys of a lock have the same text before its name.
  const [before = ''] = keyOf('|').split('|');
  const pattern = `${`${before}${prefix}`.replace(/[\\*?[\]]/g, '\\$&')}*`;
  for (const primary of await connection.primaries()) {
    const send = (...command: RedisCommand): Promise<RedisValue> =>
      observed(primary.send(...command), 'keys of this run');
    for await (const keys of scanKeys(send, pattern, pageSize)) {
      // One key per command: Cluster commands are limited to one slot, which may have moved.
      await Promise.all(keys.map((key) => observed(connection.send('UNLINK', key), 'UNLINK')));
    }
  }
}
