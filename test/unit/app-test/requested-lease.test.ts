import { expect, it } from 'vitest';
import { requestedLeaseMs } from '../../../src/app-test/record/requested-lease.ts';

it.each([
  [120, 120],
  [117, 120],
  [148, 150],
  [185, 200],
  [249, 250],
  [470, 500],
  [749, 750],
  [930, 1000],
  [29_912, 30_000],
])('takes a TTL of %i ms for a lease of %i ms', (ttlMs, leaseMs) => {
  expect(requestedLeaseMs(ttlMs)).toBe(leaseMs);
});
