/** Finds the clients that try a lock without blocking: each creates a node, and deletes it again. */
import pLimit from 'p-limit';
import { amount } from '../../../base/domain/amount.ts';
import { formatDuration } from '../../../base/domain/duration.ts';
import { sleep } from '../../../base/domain/waiting.ts';
import { mayHideWaiters } from '../../../locks/model/demand.ts';
import type { Waiters } from '../../../locks/model/holder.ts';
import type { LockSnapshot } from '../../../locks/model/lock.ts';
import type { ZooKeeperSession } from '../client/session.ts';
import { readIdentity } from './identity.ts';
import { parentOf, rawPath } from './records.ts';

const maxWatched = 1000;
const readsInFlight = 64;

/** See `Backend.findWaiters`. */
export async function findPollers(
  session: ZooKeeperSession,
  locks: readonly LockSnapshot[],
  forMs: number,
  signal: AbortSignal,
): Promise<readonly Waiters[]> {
  const holders = locks.slice(0, maxWatched).map(soleContender);
  if (forMs === 0 || holders.every((one) => one === undefined))
    return locks.map(({ waiters }) => waiters);
  const countAll = (): Promise<readonly number[]> =>
    pLimit(readsInFlight).map(holders, (path) => countDepartures(session, path));
  const before = await countAll();
  await sleep(forMs, signal);
  const after = await countAll();
  return locks.map(({ waiters }, at) => {
    const count = (after[at] ?? 0) - (before[at] ?? 0);
    const reason = `${amount(count, 'contender')} left the queue without the lock in ${formatDuration(forMs)}`;
    return count > 0 ? { kind: 'unknown', reason, demand: { seen: 'requests' } } : waiters;
  });
}

/** How many of the holder's siblings have ever been deleted. 0 if the holder is gone. */
async function countDepartures(session: ZooKeeperSession, holder?: string): Promise<number> {
  if (holder === undefined) return 0;
  const parent = await session.exists(parentOf(holder) ?? '/');
  if (parent === undefined || (await session.exists(holder)) === undefined) return 0;
  // cversion is creations plus deletions.
  return (parent.cversion - parent.numChildren) / 2;
}

/** The nodes beside a shared lock's holder, or beside a lock that is one node, belong to other holders. */
function soleContender(lock: LockSnapshot): string | undefined {
  const { identity, mode, ref } = lock;
  if (identity === undefined || mode !== 'exclusive' || !mayHideWaiters(lock)) return undefined;
  const { path } = readIdentity(identity);
  return parentOf(path) === rawPath(ref.name) ? path : undefined;
}
