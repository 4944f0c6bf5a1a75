import { known, unknown, type Known } from '../domain/known.ts';
import type { Waiter, Waiters } from '../domain/lock/holder.ts';

/** The next holder of a lock that is granted in queue order. */
export function firstWaiter(waiters: Waiters): Known<Waiter | 'nobody'> {
  if (waiters.kind === 'exact') return known(waiters.list[0] ?? 'nobody');
  return waiters.kind === 'unknown'
    ? waiters
    : unknown(`${waiters.count} waiting; the next holder is unknown`);
}
