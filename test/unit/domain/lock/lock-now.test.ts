import { describe, expect, test } from 'vitest';
import { known } from '../../../../src/domain/known.ts';
import type { Lease, RenewalSample } from '../../../../src/domain/lock/lease.ts';
import type { LockDetail } from '../../../../src/domain/lock/lock.ts';
import { lockNow } from '../../../../src/domain/lock/lock-now.ts';
import { guardInput, owner, sample } from '../../locks/release/guard-input.ts';

const readAtMs = 1_000;
const holder = { owner, place: known({ source: 'value' }), holds: 1 };

function ttl(ttlMs: number): Lease {
  return { kind: 'ttl', ttlMs, grantedMs: known(30_000) };
}

/** The lock, read with these facts, 20 s later. */
function later(change: Partial<LockDetail>, seen?: RenewalSample): LockDetail {
  const lock = { ...guardInput().detail, lease: ttl(29_000), ...change };
  return lockNow(lock, seen, readAtMs, readAtMs + 20_000);
}

/** A watch whose last look was 100 ms ago. */
function watched(ttlMs: number | undefined, outcome: RenewalSample['outcome']): RenewalSample {
  const observations = [{ atMs: readAtMs + 19_900, ttlMs, incarnation: 'a', epoch: 'e' }];
  return sample({ observations, outcome, note: 'what was seen' });
}

describe('what is left of a lease 20 s after it was read', () => {
  test.each([
    ['unwatched: less the time gone', undefined, 9_000],
    ['watched: what the last look saw, less the time since', watched(9_700, 'not-renewed'), 9_600],
    ['renewed: what the last look saw, too', watched(29_700, 'renewed'), 29_600],
    ['gone: nothing', watched(undefined, 'gone'), 0],
    ['taken by another: nothing of that of the new holder', watched(30_000, 'changed-hands'), 0],
  ])('%s', (_, seen, ttlMs) => {
    expect(later({}, seen).lease).toEqual(ttl(ttlMs));
  });

  test('never less than nothing', () => {
    expect(later({ lease: ttl(5_000) }).lease).toEqual(ttl(0));
  });

  test('is unknown where it lost its end while it was watched', () => {
    const { lease } = later({}, watched(undefined, 'not-applicable'));
    expect(lease).toEqual({ kind: 'unknown', reason: 'what was seen' });
  });
});

test('each server that has the lock was renewed with it; who waits was not', () => {
  const copy = { endpoint: 'a:1', clockOffsetMs: known(0) };
  const waiter = { position: 1, owner: undefined };
  const { copies, waiters, heldForMs } = later(
    {
      copies: [{ ...copy, record: known({ owner: 'w', lease: ttl(29_000) }) }],
      waiters: { kind: 'exact', list: [{ ...waiter, lease: ttl(25_000) }] },
      heldForMs: known(1_000),
    },
    watched(29_700, 'renewed'),
  );
  expect(copies).toEqual([{ ...copy, record: known({ owner: 'w', lease: ttl(29_600) }) }]);
  expect(waiters).toEqual({ kind: 'exact', list: [{ ...waiter, lease: ttl(5_000) }] });
  expect(heldForMs).toEqual(known(21_000));
});

test('of holders with leases of their own, the one that was watched has what was seen', () => {
  const other = { ...holder, lease: ttl(28_000) };
  const change = { ref: { name: owner, holder: owner }, lease: ttl(29_000) };
  const holders = known([
    { ...holder, lease: ttl(27_000) },
    { ...other, owner: guardInput().detail.ref.name },
  ]);
  const now = later({ ...change, holders }, watched(29_700, 'renewed'));
  expect(now.holders).toMatchObject({ value: [{ lease: ttl(29_600) }, { lease: ttl(8_000) }] });
});
