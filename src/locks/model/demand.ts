/** Whether clients want a lock, also where the server cannot count them. Pure. */
import { waiterCount } from './diagnosis.ts';
import { demandOf } from './holder.ts';
import type { LockSnapshot } from './lock.ts';

/** A sign of waiters is enough, so this may rank a lock, but not decide anything. */
export function isWanted(lock: Pick<LockSnapshot, 'waiters'>): boolean {
  return waiterCount(lock) > 0 || (demandOf(lock.waiters)?.seen ?? 'nothing') !== 'nothing';
}

/** A count of zero covers only the waiters that the lock's library registers. */
export function mayHideWaiters(lock: LockSnapshot): boolean {
  return lock.state !== 'free' && lock.waiters.kind !== 'exact' && waiterCount(lock) === 0;
}
