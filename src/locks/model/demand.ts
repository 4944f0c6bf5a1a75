/** Whether clients want a lock, also where the server cannot count them. Pure. */
import { waiterCount } from './diagnosis.ts';
import { demandOf, isCompleteQueue } from './holder.ts';
import type { LockSnapshot } from './lock.ts';

/** A sign of waiters is enough, so this may rank a lock, but not decide anything. */
export function isWanted(lock: Pick<LockSnapshot, 'waiters'>): boolean {
  return waiterCount(lock) > 0 || (demandOf(lock.waiters)?.seen ?? 'nothing') !== 'nothing';
}

/** A count of zero covers only the waiters that the lock's library registers. A session can try, and leave the queue. */
export function mayHideWaiters(lock: LockSnapshot): boolean {
  const isComplete = isCompleteQueue(lock.waiters) && lock.lease.kind !== 'session';
  return lock.state !== 'free' && !isComplete && waiterCount(lock) === 0;
}
