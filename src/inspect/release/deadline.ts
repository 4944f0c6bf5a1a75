/** Detects a renewal from two reads of a grant, without polling in between. */
import type { LockSnapshot } from '../../domain/lock/lock.ts';
import { watchedLease } from '../../domain/lock/lock-now.ts';

/** etcd rounds TTLs down to whole seconds. The rest allows for clock slew. */
const toleranceMs = 1_100;

export function ttlMsOf(lock: LockSnapshot): number | undefined {
  const lease = watchedLease(lock);
  return lease.kind === 'ttl' ? lease.ttlMs : undefined;
}

/** The latest time at which the lease ends unless it is renewed, on the monotonic clock. */
export function latestDeadlineMs(lock: LockSnapshot, receivedAtMs: number): number {
  return receivedAtMs + (ttlMsOf(lock) ?? Infinity) + toleranceMs;
}

export function outlivesDeadline(
  lock: LockSnapshot,
  sentAtMs: number,
  deadlineMs: number,
): boolean {
  const ttlMs = ttlMsOf(lock) ?? 0;
  return ttlMs > 0 && sentAtMs + ttlMs > deadlineMs;
}
