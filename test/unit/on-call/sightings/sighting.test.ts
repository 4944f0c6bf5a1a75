import { expect, test } from 'vitest';
import { known, unknown, partial } from '../../../../src/base/domain/known.ts';
import { judgeLiveness } from '../../../../src/locks/model/liveness.ts';
import { lockNow } from '../../../../src/locks/model/lock-now.ts';
import type { LockSnapshot } from '../../../../src/locks/model/lock.ts';
import { sightingOf, withSighting } from '../../../../src/on-call/sightings/sighting.ts';
import { guardInput, sample } from '../release/guard-input.ts';
import { timesOf } from '../../../../src/locks/model/times.ts';

function lock(ttlMs: number | undefined, idleMs?: number): LockSnapshot {
  const idle = idleMs === undefined ? undefined : { minMs: idleMs };
  return guardInput({
    detail: {
      evidence: [],
      lease:
        ttlMs === undefined ? { kind: 'never' } : { kind: 'ttl', ttlMs, grantedMs: unknown('') },
      bounds: { held: idle, sinceRenewal: idle },
    },
  }).detail;
}

test.each([
  ['an unmoved deadline', lock(600_000, 50_000), lock(580_000), 70_000],
  ['a moved deadline', lock(600_000, 50_000), lock(600_000), undefined],
  ['no TTL and no access since', lock(undefined, 50_000), lock(undefined, 19_000), 70_000],
  ['no TTL and an access since', lock(undefined, 50_000), lock(undefined, 4000), 4000],
])('the hold after %s', (_, before, now, minMs) => {
  const sighting = sightingOf(before, 0);
  expect(withSighting(now, sighting, 20_000).bounds?.held?.minMs).toBe(minMs);
});

test.each([
  [10_000, 590_000, 'likely-alive'],
  [50_000, 550_000, 'undecided'],
  [50_000, 580_000, 'likely-alive'],
])('%i ms after a renewal every 30 s, a TTL of %i ms is %s', (nowMs, ttlMs, verdict) => {
  const lastRenewal = { afterMs: 0, beforeMs: 0, intervalMs: 30_000 };
  const sighting = sightingOf(
    lockNow(lock(600_000), sample({ outcome: 'renewed', lastRenewal }), 0, 0),
    0,
  );
  expect(judgeLiveness(withSighting(lock(ttlMs), sighting, nowMs)).verdict).toBe(verdict);
});

test.each([
  [
    'renewals that nobody saw',
    { ...lock(77_000, 6000), seenRenewal: { agoMs: 72_000, intervalMs: 30_000 } },
  ],
  ['a much longer first lease', lock(77_000, 500_000)],
])('a moved deadline shows a recent renewal, also after %s', (_, before) => {
  const now = withSighting(lock(89_000), sightingOf(before, 0), 18_000);
  expect(judgeLiveness(now).verdict).toBe('likely-alive');
});

test('a silent observation does not erase the renewal before it', () => {
  const renewed = lockNow(lock(90_000), sample({ outcome: 'renewed' }), 0, 0);
  const silent = lockNow(renewed, sample({ outcome: 'not-renewed' }), 0, 3000);
  expect(sightingOf(silent, 3000).renewedAtMs).toBe(0);
});

test.each([
  ['on schedule', { lastAgoMs: 20_000, silentMs: 20_000 }, 'likely-alive'],
  ['two missed renewals', {}, 'likely-dead'],
  ['a stopped recorder', { silentMs: 0 }, 'undecided'],
  ['too few renewals', { count: 2 }, 'undecided'],
  ['irregular renewals', { intervals: { usualMs: 3000, longestMs: 31_000 } }, 'undecided'],
])('a recording with %s', (_, change, verdict) => {
  const intervals = { usualMs: 30_000, longestMs: 31_000 };
  const renewals = { count: 9, intervals, lastAgoMs: 70_000, silentMs: 70_000, ...change };
  const recorded = { grant: { heldForMs: known(900_000), renewals } };
  expect(judgeLiveness({ recorded }).verdict).toBe(verdict);
});

test('an idle time that may be too long is no bound, and yields to a stored time', () => {
  const doubtful = { ...lock(600_000, 50_000), mayOverstate: true };
  expect(timesOf({ ...doubtful, heldForMs: unknown('') }).held).toEqual({ likelyMs: 50_000 });
  expect(timesOf({ ...doubtful, heldForMs: partial(9000, '') }).held).toEqual({ minMs: 9000 });
});
