/**
 * Observer of the fenced Redis protocol: the stream written by the granting and releasing scripts
 * is the ordered witness; what leaves no entry (expiry, deletion by others) is told from looks.
 */
import { fencedKeys } from '../conventions/fenced-layout.ts';
import type { OwnerToken } from '../../../domain/lock/holder.ts';
import type {
  LockObserver,
  LockProtocol,
  ObservedEnd,
  ObservedGrant,
  ObservedState,
  ServerConnections,
  Surroundings,
} from '../../../chaos/protocol/protocol.ts';
import { endIn, grantsIn, readHistory, toFence } from './fenced-history.ts';
import { observe } from './fenced-scripts.ts';
import {
  clientAddresses,
  connectionsOf,
  LockTrack,
  read,
  serverTime,
  surroundingsOf,
  unlinkByPrefix,
} from './observer.ts';
import { items } from '../client/replies.ts';
import type { TargetConnection } from '../client/outcomes.ts';
import { connectToTarget } from '../client/routing.ts';

export const observeRedisFenced: LockProtocol['observe'] = async (context) =>
  new FencedObserver(await connectToTarget(context));

class FencedObserver implements LockObserver {
  readonly #connection: TargetConnection;
  readonly #tracks = new Map<string, LockTrack>();

  constructor(connection: TargetConnection) {
    this.#connection = connection;
  }

  serverTimeMs(): Promise<number> {
    return serverTime(this.#connection);
  }

  async state(lock: string): Promise<ObservedState> {
    const keys = fencedKeys(lock);
    const value = await read(
      this.#connection.send('EVAL', observe, 3, keys.lock, keys.fence, keys.history),
      `lock ${lock}`,
    );
    const [now, owner, fence, ttl, lease] = items(value);
    const held = typeof owner === 'string' ? owner : undefined;
    const ttlMs = typeof ttl === 'bigint' && ttl >= 0n ? Number(ttl) : undefined;
    const leaseMs = typeof lease === 'string' ? Number(lease) : undefined;
    this.#track(lock).add({ atMs: Number(now), owner: held, ttlMs, leaseMs });
    if (held === undefined) return { kind: 'absent' };
    return { kind: 'held', owner: held, fence: toFence(fence), ttlMs, record: keys.lock };
  }

  async grants(lock: string): Promise<readonly ObservedGrant[]> {
    return grantsIn(await readHistory(this.#connection, lock));
  }

  async end(lock: string, owner: OwnerToken): Promise<ObservedEnd> {
    await this.state(lock);
    return endIn(await readHistory(this.#connection, lock), owner, this.#track(lock));
  }

  clientAddresses(): Promise<readonly string[] | undefined> {
    return clientAddresses(this.#connection);
  }

  connectionsOf(clientName: string): Promise<readonly ServerConnections[]> {
    return connectionsOf(this.#connection, clientName);
  }

  surroundings(): Promise<Surroundings> {
    return surroundingsOf([this.#connection]);
  }

  cleanUp(prefix: string): Promise<void> {
    // The three keys of a lock share what comes before its name.
    const [before = ''] = fencedKeys('|').lock.split('|');
    return unlinkByPrefix(this.#connection, `${before}${prefix}`);
  }

  close(): Promise<void> {
    this.#connection.close();
    return Promise.resolve();
  }

  #track(lock: string): LockTrack {
    const track = this.#tracks.get(lock) ?? new LockTrack();
    this.#tracks.set(lock, track);
    return track;
  }
}
