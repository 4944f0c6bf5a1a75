import { expect, test } from 'vitest';
import { known, unknown } from '../../../../src/base/domain/known.ts';
import type { Lease } from '../../../../src/locks/model/lease.ts';
import type { LockDetail } from '../../../../src/locks/model/lock.ts';
import { parseText } from '../../../../src/base/domain/text.ts';
import {
  longerWatchMs,
  untilRenewalMs,
  windowOf,
} from '../../../../src/on-call/release/observation.ts';
import { sample } from './guard-input.ts';
import { partial } from '../../../helpers/partial.ts';

const ref = { name: parseText('lock:job') };
const lockWith = (lease: Lease) =>
  partial<LockDetail>({ ref, holders: known([]), lease, renewalFractions: [1 / 3] });
const ttl = (leftS: number, grantedS?: number): Lease => ({
  kind: 'ttl',
  ttlMs: leftS * 1000,
  grantedMs: grantedS === undefined ? unknown('not stored') : known(grantedS * 1000),
});
const session: Lease = { kind: 'session', sessionId: parseText('0x1'), timeoutMs: known(90_000) };

test.each([
  ['90 s left', ttl(90), 0, 32],
  ['135 s left', ttl(135), 0, 47],
  ['138 s left', ttl(138), 0, 0],
  ['80 s left after 10 s of silence', ttl(80), 10, 22],
  ['58 s left after 32 s of silence', ttl(58), 32, 0],
  ['430 s left of 600 s', ttl(430, 600), 0, 32],
  ['590 s left of 600 s', ttl(590, 600), 0, 0],
  ['300 s left of 600 s', ttl(300, 600), 0, 0],
  ['a session of 90 s', session, 20, 12],
  ['no TTL', { kind: 'never' } as const, 0, 0],
])('the wait for a renewal after a third, with %s', (_what, lease, silentS, waitS) => {
  expect(untilRenewalMs(lockWith(lease), silentS * 1000)).toBe(waitS * 1000);
});

test.each([
  [[2 / 3], 60, 42],
  [[1 / 2], 30, 17],
  [[1 / 3, 2 / 3], 60, 42],
  [[1 / 3, 2 / 3], 90, 32],
  [[2 / 3], 90, 0],
  [[], 30, 0],
  [undefined, 30, 32],
  [undefined, 50, 42],
  [undefined, 60, 42],
  [undefined, 80, 42],
  [undefined, 120, 42],
])(
  'libraries that renew after %j of a %i s lease are awaited for %i s',
  (fractions, leftS, waitS) => {
    const lock = { ...lockWith(ttl(leftS)), renewalFractions: fractions };
    expect(untilRenewalMs(lock, 0)).toBe(waitS * 1000);
  },
);

test.each([
  [{}, { atLeastMs: 32_000 }],
  [{ holderStopped: 'checked' }, { atLeastMs: 32_000 }],
  [{ observe: 1000 }, 1000],
  [{ watchesWhileAsking: true }, 'auto'],
])('a request with %j watches 90 s for %j', (given, window) => {
  const request = { ref, expect: undefined, observe: 'auto', ...given } as const;
  expect(windowOf({ read: lockWith(ttl(90)), request })).toEqual(window);
});

test.each([
  [85, 5, 32_000],
  [10, 20, undefined],
  [595, 5, undefined],
])('with %i s left after %i s, `show` suggests watching for %s ms', (leftS, silentS, watchMs) => {
  const silent = sample({ outcome: 'not-renewed', windowMs: silentS * 1000 });
  expect(longerWatchMs(lockWith(ttl(leftS)), silent)).toBe(watchMs);
});
