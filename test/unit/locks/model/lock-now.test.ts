import { describe, expect, test } from 'vitest';
import { known } from '../../../../src/base/domain/known.ts';
import type { Lease, RenewalSample } from '../../../../src/locks/model/lease.ts';
import type { LockDetail } from '../../../../src/locks/model/lock.ts';
import { lockNow } from '../../../../src/locks/model/lock-now.ts';
import { guardInput, owner, sample } from '../../on-call/release/guard-input.ts';

const readAtMs = 1_000;
const holder = { owner, place: known({ source: 'value' }), holds: 1 };

function ttl(ttlMs: number): Lease {
  return { kind: 'ttl', ttlMs, grantedMs: known(30_000) };
}

/** Returns the lock, with `change` applied, as of 20 s after it was read. */
function later(change: Partial<LockDetail>, seen?: RenewalSample): LockDetail {
  const lock = { ...guardInput().detail, lease: ttl(29_000), ...change };
  return lockNow(lock, seen, readAtMs, readAtMs + 20_000);
}

/** Returns a renewal sample whose last poll was 100 ms ago. */
function watched(ttlMs: number | undefined, outcome: RenewalSample['outcome']): RenewalSample {
  const observations = [{ atMs: readAtMs + 19_900, ttlMs, incarnation: 'a', epoch: 'e' }];
  return sample({ observations, outcome, note: 'what was seen' });
}

describe('remaining TTL 20 s after the read', () => {
  test.each([
    ['unwatched: less the time gone', undefined, 9_000],
    ['watched: what the last look saw, less the time since', watched(9_700, 'not-renewed'), 9_600],
    ['renewed: what the last look saw, too', watched(29_700, 'renewed'), 29_600],
    ['gone: nothing', watched(undefined, 'gone'), 0],
    ['taken by another: nothing of that of the new holder', watched(30_000, 'changed-hands'), 0],
  ])('%s', (_, seen, ttlMs) => {
    expect(later({}, seen).lease).toEqual(ttl(ttlMs));
  });

  test('is never negative', () => {
    expect(later({ lease: ttl(5_000) }).lease).toEqual(ttl(0));
  });

  test('is unknown if the TTL was removed during observation', () => {
    const { lease } = later({}, watched(undefined, 'not-applicable'));
    expect(lease).toEqual({ kind: 'unknown', reason: 'what was seen' });
  });
});

test("an observed renewal applies to each server's copy but not to waiters", () => {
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

test('with per-holder leases, only the observed holder gets the observed TTL', () => {
  const other = { ...holder, lease: ttl(28_000) };
  const change = { ref: { name: owner, holder: owner }, lease: ttl(29_000) };
  const holders = known([
    { ...holder, lease: ttl(27_000) },
    { ...other, owner: guardInput().detail.ref.name },
  ]);
  const now = later({ ...change, holders }, watched(29_700, 'renewed'));
  expect(now.holders).toMatchObject({ value: [{ lease: ttl(29_600) }, { lease: ttl(8_000) }] });
});
