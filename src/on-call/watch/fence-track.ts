/**
 * Detects fencing tokens that decrease, are reused by another owner, or jump. Gaps are normal,
 * because a lock may be granted several times between polls.
 */
import type { FenceSource, FencingToken } from '../../locks/model/fence.ts';
import { valueOf } from '../../base/domain/known.ts';
import type { LockSnapshot } from '../../locks/model/lock.ts';
import type { Text } from '../../base/domain/text.ts';
import { lockKey, type LastFence, type Memory, type Observation } from './observation.ts';

export interface FenceNews {
  readonly kind: 'fence-fell' | 'fence-repeated' | 'fence-jumped';
  readonly fence: FencingToken;
  readonly owner: Text | undefined;
  /** The previous token and its owner. */
  readonly oldFence: FencingToken;
  readonly oldOwner: Text | undefined;
}

/** A counter that rises faster than this was set, not incremented by grants. */
const maxGrantsPerS = 1000n;

/** Revisions and zxids also count changes to other records, so they may rise by any amount. */
const counts: Readonly<Record<FenceSource, boolean>> = {
  counter: true,
  attempt: true,
  record: true,
  'create-revision': false,
  czxid: false,
};

/** Returns the current grant's fencing token, if known. */
export function tokenOf(lock: LockSnapshot): FencingToken | undefined {
  return lock.fence.kind === 'token' ? lock.fence.token : undefined;
}

/**
 * Completes a read whose token is in doubt. The holder of the previous read keeps its token until another
 * one is read. A new holder has the counter's value if the counter has risen by only one.
 */
export function withInferredToken(
  lock: LockSnapshot,
  { tracks, gone }: Memory,
  { writes }: Observation,
): LockSnapshot {
  const token = writes?.get(lock.ref.name)?.laterCounter;
  if (token === undefined) return lock;
  const before = tracks.get(lockKey(lock));
  if (before !== undefined && ownerOf(before.snapshot) === ownerOf(lock))
    return { ...lock, fence: before.snapshot.fence };
  const last = before?.fence ?? gone.get(lockKey(lock));
  return last !== undefined && token === last.token + 1n
    ? { ...lock, fence: { kind: 'token', token, source: 'counter' } }
    : lock;
}

/** Compares the token with the previous one. Skips shared locks, whose holders are unordered. */
export function fenceAnomalies(
  last: LastFence | undefined,
  lock: LockSnapshot,
  poll: Observation,
): readonly FenceNews[] {
  if (lock.fence.kind !== 'token' || last === undefined || lock.mode !== 'exclusive') return [];
  const { token, source } = lock.fence;
  const owner = ownerOf(lock);
  const news = { fence: token, owner, oldFence: last.token, oldOwner: last.owner };
  if (token < last.token) return [{ kind: 'fence-fell', ...news }];
  if (token === last.token) {
    const another = owner !== undefined && last.owner !== undefined && owner !== last.owner;
    return another ? [{ kind: 'fence-repeated', ...news }] : [];
  }
  const seconds = BigInt(Math.ceil((poll.endedMs - last.seenMs) / 1000) + 1);
  const jumped = counts[source] && token - last.token > seconds * maxGrantsPerS;
  return jumped ? [{ kind: 'fence-jumped', ...news }] : [];
}

/**
 * Returns the baseline for the next poll. A decreased token becomes the baseline, so it is reported
 * once. A free lock keeps its last token and owner.
 */
export function lastFence(
  before: LastFence | undefined,
  lock: LockSnapshot,
  poll: Observation,
): LastFence | undefined {
  const token = tokenOf(lock);
  if (token === undefined) return before;
  const owner = ownerOf(lock) ?? (token === before?.token ? before.owner : undefined);
  return { token, owner, seenMs: poll.endedMs };
}

function ownerOf(lock: LockSnapshot): Text | undefined {
  return valueOf(lock.holders)?.[0]?.owner;
}
