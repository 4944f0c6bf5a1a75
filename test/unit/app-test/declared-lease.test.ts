import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { withDeclaredLease } from '../../../src/app-test/lock/declared-lease.ts';
import { emptyStore } from '../../../src/app-test/testbed/servers.ts';
import type { LockEntry } from '../../../src/chaos/services/services.ts';

beforeEach(() => vi.useFakeTimers());
afterEach(() => vi.useRealTimers());

/** A field in a hash with a TTL of two hours. */
function lockWithLease(leaseMs: number, isLock = true) {
  let entry: LockEntry = { id: 'a', waiting: false, expiry: 'server', ttlMs: 7_200_000 };
  const server = { ...emptyStore, read: () => Promise.resolve([entry]) };
  const lock = { declaredLeaseMs: leaseMs };
  const store = withDeclaredLease({ store: server, lock }, { isLock: () => isLock });
  return async (afterMs: number, change: Partial<LockEntry> = {}) => {
    vi.advanceTimersByTime(afterMs);
    entry = { ...entry, ...change };
    return (await store.read('lock')).map(({ ttlMs }) => ttlMs);
  };
}

it('ends a second after the declared lease, whatever happens to the TTL', async () => {
  const left = lockWithLease(60_000);
  expect(await left(0, { content: '100' })).toEqual([60_000]);
  expect(await left(50_000, { ttlMs: 7_300_000 })).toEqual([10_000]);
  expect(await left(10_500)).toEqual([0]);
  expect(await left(600)).toEqual([]);
  expect(await left(1000)).toEqual([]);
});

it('begins again when the holder writes its entry', async () => {
  const left = lockWithLease(60_000);
  await left(0, { content: '100' });
  expect(await left(50_000, { content: '150' })).toEqual([60_000]);
});

it('leaves a shorter TTL, and that of other data, as they are', async () => {
  expect(await lockWithLease(60_000, false)(0)).toEqual([7_200_000]);
  expect(await lockWithLease(60_000)(0, { ttlMs: 1 })).toEqual([1]);
});
