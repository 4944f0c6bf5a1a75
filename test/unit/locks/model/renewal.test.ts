import { expect, test } from 'vitest';
import { deadlineMove, type TtlReading } from '../../../../src/locks/model/renewal.ts';

const read = (fromMs: number, ttlMs: number, more: Partial<TtlReading> = {}): TtlReading => ({
  fromMs,
  toMs: fromMs + 2,
  ttlMs,
  ...more,
});
const etcd = { resolutionMs: 1000, epoch: 'term 2' };

test.each([
  ['a TTL that counts down', read(0, 30_000), read(700, 29_300), 'unmoved'],
  ['a renewal 100 ms after the grant', read(0, 30_000), read(700, 29_400), 'renewed'],
  ['a full TTL twice', read(0, 30_000), read(700, 30_000), 'renewed'],
  ['a slow first reply', read(0, 30_000, { toMs: 900 }), read(1000, 29_900), 'unmoved'],
  ['a slow second reply', read(0, 30_000), read(100, 29_000, { toMs: 1000 }), 'unmoved'],
  ['a shorter lease', read(0, 30_000), read(700, 5000), 'shortened'],
  ['clock drift in an hour', read(0, 7_200_000), read(3_600_000, 3_601_000), 'unmoved'],
  ['whole seconds', read(0, 29_000, etcd), read(900, 29_000, etcd), 'unmoved'],
  ['a renewal in whole seconds', read(0, 29_000, etcd), read(1100, 29_000, etcd), 'renewed'],
  ['a TTL that stays at 0', read(0, 0, etcd), read(5000, 0, etcd), 'unmoved'],
  ['an election', read(0, 9000, etcd), read(10, 30_000, { ...etcd, epoch: 'term 3' }), 'reset'],
])('%s', (_what, before, now, kind) => {
  expect(deadlineMove(before, now).kind).toBe(kind);
});
