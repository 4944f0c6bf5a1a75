import { expect, test } from 'vitest';
import { acrossGap, firstReading, nextReading } from '../../../../src/on-call/watch/lease-track.ts';

function reading(atMs: number, ttlMs = 29_900) {
  return { fromMs: atMs, toMs: atMs, ttlMs, grantedMs: 30_000, epoch: '' };
}

test('an outage does not count as a renewal interval', () => {
  let { track } = firstReading(reading(0));
  track = acrossGap(nextReading(track, reading(5000)).track);
  for (const atMs of [65_000, 70_000, 75_000]) ({ track } = nextReading(track, reading(atMs)));
  expect(nextReading(track, reading(85_000, 19_900)).news).toMatchObject([
    { kind: 'renewal-missed', everyMs: 5000 },
  ]);
});
