import { expect, test } from 'vitest';
import type { LockSnapshot } from '../../../../src/locks/model/lock.ts';
import { shownHold, timesOf } from '../../../../src/locks/model/times.ts';
import { lockOf } from '../../../helpers/looks.ts';

const waiters = {
  kind: 'exact',
  list: [{ position: 1, owner: undefined, waitedMs: 900_000 }],
} as const;
const session = lockOf({ ttlMs: 'session' });

test('a wait bounds the hold that is shown, but not that of the current holder', () => {
  const lock = { ...session, waiters, bounds: { held: { minMs: 2600 } } };
  expect(shownHold(lock)).toEqual({ minMs: 900_000, isWait: true });
  expect(timesOf(lock).held).toEqual({ minMs: 2600 });
});

test('a hold that is known to be shorter than the wait stays as it is', () => {
  const held = { minMs: 2000, maxMs: 5000 };
  expect(shownHold({ ...session, waiters, bounds: { held } })).toEqual(held);
});

test('a proven silence replaces a smaller estimate', () => {
  const bounds = { held: { minMs: 300_000 }, sinceRenewal: { minMs: 1_500_000 } };
  const lock: LockSnapshot = { ...lockOf({}), bounds, mayOverstate: true };
  expect(shownHold(lock)).toEqual({ minMs: 1_500_000 });
});

test('an observation is a lower bound of the hold, unless it is trivial', () => {
  expect(shownHold({ ...session, sameOwnerMs: 3400 })).toEqual({ minMs: 3400 });
  expect(shownHold({ ...session, sameOwnerMs: 4 })).toBeUndefined();
  const bounds = { held: { minMs: 30, maxMs: 15_000 } };
  expect(shownHold({ ...session, bounds })).toEqual({ maxMs: 15_000 });
});
