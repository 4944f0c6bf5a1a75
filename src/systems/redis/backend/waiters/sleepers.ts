/** Finds the waiters that sleep until a release notifies them: subscribers and blocked clients. */
import { valueOf, type Known } from '../../../../base/domain/known.ts';
import type { LockSnapshot } from '../../../../locks/model/lock.ts';
import { ttlMsOf } from '../../../../locks/model/lock-now.ts';
import type { Text } from '../../../../base/domain/text.ts';
import type { RedisConnection, RequestOptions, Sender } from '../../client/connection.ts';
import { Interrupted } from '../../../../base/domain/errors.ts';
import { tolerated } from '../../client/errors.ts';
import { plainRedis } from '../../conventions/plain.ts';
import type { RedisConvention } from '../../conventions/types.ts';
import { listClients, type ClientRow } from '../clients.ts';
import type { RedisConventions } from '../../conventions/recognize.ts';
import { countSubscribers } from '../siblings.ts';
import { isBlockedOnList, matchBlocked, type BlockedClients, type SignalList } from './blocked.ts';
import { activeChannels, channelsByKey } from './channels.ts';

export interface WaiterContext {
  /** Sends a command to the server that has its key. */
  readonly sender: Sender;
  /** On a Cluster, a waiter can sleep on any node. */
  readonly servers: readonly RedisConnection[];
  readonly conventions: RedisConventions;
  readonly signal: AbortSignal;
}

/** @throws {TargetError} if no server answers */
export async function reachable(
  servers: readonly RedisConnection[],
  signal: AbortSignal,
): Promise<readonly [RedisConnection, ...RedisConnection[]]> {
  const sessions = await Promise.all(servers.map((one) => one.session(signal).catch(tolerated)));
  const [first, ...others] = servers.filter((_, at) => !(sessions[at] instanceof Error));
  if (first === undefined) throw sessions.find((one) => one instanceof Error) ?? new Interrupted();
  return [first, ...others];
}

export interface StoredLock {
  readonly lock: LockSnapshot;
  readonly key: Text;
  readonly convention: RedisConvention;
}

export interface Sleepers {
  /** The channels that are named after the lock, and their subscribers. */
  readonly channels: readonly Text[];
  /** A lower bound, if the account may not count them. */
  readonly subscribers: number;
  /** Why they were not counted. */
  readonly uncounted: Known<never> | undefined;
  readonly list: SignalList | undefined;
  readonly blocked: BlockedClients | undefined;
  /** On any list of the database. */
  readonly isAnyBlocked: boolean;
  /** Why a part of the search was not possible. */
  readonly problem: Known<never> | undefined;
}

/** A record that is not recognized counts as a plain string. */
export function storedLock(lock: LockSnapshot, conventions: RedisConventions): StoredLock {
  const { ref, recognition } = lock;
  const convention =
    conventions.every.find(({ id }) => id === recognition.convention) ?? plainRedis;
  const isKey = ref.convention === undefined || convention.nameOf?.(ref.name) !== undefined;
  return { lock, convention, key: isKey ? ref.name : (convention.keyOf?.(ref.name) ?? ref.name) };
}

/** The connections of each server, in order. */
export type ServerClients = readonly Known<readonly ClientRow[]>[];

export function clientsOfEach({
  servers,
  signal,
}: Pick<WaiterContext, 'servers' | 'signal'>): Promise<ServerClients> {
  return Promise.all(servers.map((server) => listClients(server, { signal })));
}

/** @returns the sleepers of each lock, in order */
export async function findSleepers(
  { sender, servers, signal }: WaiterContext,
  locks: readonly StoredLock[],
  clients: ServerClients,
): Promise<readonly Sleepers[]> {
  const how: RequestOptions = { signal };
  const active = await Promise.all(servers.map((server) => activeChannels(server, how)));
  const problem = [...active, ...clients].find((one) => one.kind === 'unknown');
  const channelsOf = channelsByKey(
    locks.map(({ key }) => key),
    active.flatMap((one) => valueOf(one) ?? []),
  );
  const counts = await countSubscribers(sender, [...new Set([...channelsOf.values()].flat())], how);
  const lists = locks.map(signalListOf);
  const popping = clients
    .flatMap((one) => valueOf(one) ?? [])
    .filter((one) => isBlockedOnList(one) && one.database === servers[0]?.database);
  const blockedOn = matchBlocked(
    lists.flatMap((one) => one ?? []),
    popping,
  );
  const shared = { isAnyBlocked: popping.length > 0, problem };
  return locks.map(({ key }, at) => {
    const [channels = [], list] = [channelsOf.get(key), lists[at]];
    const own = channels.flatMap((channel) => counts.get(channel) ?? []);
    // A server lists only the channels that have a subscriber.
    const subscribers = own.reduce((sum, count) => sum + (valueOf(count) ?? 1), 0);
    const uncounted = own.find((count) => count.kind === 'unknown');
    return {
      channels,
      subscribers,
      uncounted,
      list,
      blocked: list && blockedOn.get(list),
      ...shared,
    };
  });
}

/** Redis does not name the list of a blocked client, so it says nothing about a guessed library. */
function signalListOf({ lock, key, convention }: StoredLock): SignalList | undefined {
  const { confidence, forced } = lock.recognition;
  if (lock.waiters.kind === 'exact' || (confidence === 'low' && !forced)) return undefined;
  const list = convention.signalListOf?.(key);
  if (list === undefined) return undefined;
  const isStarved = lock.notes.some(({ code }) => code === 'no-permits');
  return { key: list, ttlMs: ttlMsOf(lock), isStarved };
}
