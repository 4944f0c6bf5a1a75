/**
 * Observer of the fenced Redis protocol. The history stream gives the order of grants and releases.
 * Expiry and deletion leave no entry, so they are inferred from polls.
 */
import { fencedKeys } from '../conventions/fenced-layout.ts';
import type { OwnerToken } from '../../../domain/lock/holder.ts';
import type {
  LockProtocol,
  ObservedEnd,
  ObservedGrant,
  ObservedState,
} from '../../../chaos/protocol/protocol.ts';
import { endIn, grantsIn, readFencedHistory, toFence } from './fenced-history.ts';
import { observe } from './fenced-scripts.ts';
import { LockTrack, read, unlinkByPrefix, RedisObserver } from './observer.ts';
import { items } from '../client/replies.ts';
import { connectToTarget } from '../client/routing.ts';

export const observeRedisFenced: LockProtocol['observe'] = async (context) =>
  new FencedObserver([await connectToTarget(context)], () => new LockTrack());

class FencedObserver extends RedisObserver<LockTrack> {
  async state(lock: string): Promise<ObservedState> {
    const keys = fencedKeys(lock);
    const value = await read(
      this.connections[0].send('EVAL', observe, 3, keys.lock, keys.fence, keys.history),
      `lock ${lock}`,
    );
    const [now, owner, fence, ttl, lease] = items(value);
    const held = typeof owner === 'string' ? owner : undefined;
    const ttlMs = typeof ttl === 'bigint' && ttl >= 0n ? Number(ttl) : undefined;
    const leaseMs = typeof lease === 'string' ? Number(lease) : undefined;
    this.track(lock).add({ atMs: Number(now), owner: held, ttlMs, leaseMs });
    if (held === undefined) return { kind: 'absent' };
    return { kind: 'held', owner: held, fence: toFence(fence), ttlMs, record: keys.lock };
  }

  override async grants(lock: string): Promise<readonly ObservedGrant[]> {
    return grantsIn(await readFencedHistory(this.connections[0], lock));
  }

  override async end(lock: string, owner: OwnerToken): Promise<ObservedEnd> {
    await this.state(lock);
    return endIn(await readFencedHistory(this.connections[0], lock), owner, this.track(lock));
  }

  cleanUp(prefix: string): Promise<void> {
    // All three keys of a lock have the same prefix.
    const [before = ''] = fencedKeys('|').lock.split('|');
    return unlinkByPrefix(this.connections[0], `${before}${prefix}`);
  }
}
