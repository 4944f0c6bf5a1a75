/** Adds the waiters that a server does not store with a lock, and that only an observation finds. */
import { expectedError } from '../domain/errors.ts';
import { mayHideWaiters } from '../domain/lock/demand.ts';
import type { Waiters } from '../domain/lock/holder.ts';
import type { LockSnapshot } from '../domain/lock/lock.ts';
import type { Backend } from '../locks/backend.ts';

export type ObserveOption = number | 'auto' | 'off';

const defaultPeriodMs = 3000;

export function periodMsOf(observe: ObserveOption): number {
  if (observe === 'off') return 0;
  return observe === 'auto' ? defaultPeriodMs : observe;
}

/** @returns the waiters of each lock, in order. After a failure, they are those that were listed. */
export async function observeWaiters(
  backend: Backend,
  locks: readonly LockSnapshot[],
  observe: ObserveOption,
  signal: AbortSignal,
): Promise<readonly Waiters[]> {
  const found = locks.some(mayHideWaiters)
    ? await backend.findWaiters?.(locks, periodMsOf(observe), signal).catch(expectedError)
    : undefined;
  return found === undefined || found instanceof Error ? locks.map((one) => one.waiters) : found;
}
