/** Samples a Redis server's clock and short leases over a brief period. */
import { known, valueOf, type Known } from '../../../base/domain/known.ts';
import type { LockSnapshot } from '../../../locks/model/lock.ts';
import type { RedisClock, ShortLock } from './facts.ts';
import { answered } from '../client/support.ts';
import type { RedisConnection } from '../client/connection.ts';
import { storedKey } from '../backend/release/identity.ts';
import { parseTime } from '../backend/page.ts';
import { sleep } from '../../../base/domain/waiting.ts';
import { asNumber } from '../client/replies.ts';

const [clockSamples, clockPauseMs] = [20, 20];

interface TimeSample {
  readonly offsetMs: number;
  /** Offset from the local monotonic clock. A change indicates a server clock step. */
  readonly driftMs: number;
  readonly roundTripMs: number;
}

/** Samples TIME repeatedly. Returns unknown if it is denied. */
export async function readClock(
  connection: RedisConnection,
  signal: AbortSignal,
): Promise<Known<RedisClock>> {
  const samples: TimeSample[] = [];
  // Connect first, to exclude the handshake from the round-trip times.
  await connection.session(signal);
  const start = performance.now();
  for (let count = 0; count < clockSamples; count += 1) {
    const [before, wallBefore] = [performance.now(), Date.now()];
    const [reply] = await connection.sendAll([['TIME']], { signal });
    const roundTripMs = performance.now() - before;
    const time = answered(reply, 'TIME', (answer) => valueOf(parseTime(answer)) ?? NaN);
    if (time.kind === 'unknown') return time;
    const serverMs = time.value;
    samples.push({
      offsetMs: serverMs - (wallBefore + roundTripMs / 2),
      driftMs: serverMs - (before + roundTripMs / 2),
      roundTripMs,
    });
    await sleep(clockPauseMs, signal);
  }
  return known(summary(samples, performance.now() - start));
}

function summary(samples: readonly TimeSample[], windowMs: number): RedisClock {
  const byTrip = [...samples].sort((a, b) => a.roundTripMs - b.roundTripMs);
  // A sample is accurate to half its round trip. Without a step, all these intervals overlap.
  const highestMs = Math.max(...samples.map((one) => one.driftMs - one.roundTripMs / 2));
  const lowestMs = Math.min(...samples.map((one) => one.driftMs + one.roundTripMs / 2));
  return {
    samples: samples.length,
    windowMs: Math.round(windowMs),
    roundTripMs: byTrip.at(-1)?.roundTripMs ?? 0,
    offsetMs: Math.round(byTrip[0]?.offsetMs ?? 0),
    stepMs: Math.round(Math.max(0, highestMs - lowestMs)),
  };
}

/** A TTL below this is short, regardless of network latency. */
const shortMs = 1000;
const [maxWatched, polls, pollPauseMs] = [20, 15, 100];

/** Polls locks that are about to expire. If a TTL rises, its peak shows the lease length. */
export async function watchShortLocks(
  connection: RedisConnection,
  locks: readonly LockSnapshot[],
  clock: Known<RedisClock>,
  signal: AbortSignal,
): Promise<Known<readonly ShortLock[]>> {
  const limitMs = Math.max(shortMs, 10 * (valueOf(clock)?.roundTripMs ?? 0));
  const watched = locks
    .filter(({ lease }) => lease.kind === 'ttl' && lease.ttlMs < limitMs)
    .slice(0, maxWatched)
    .flatMap(({ ref, identity }) => {
      const key = identity === undefined ? undefined : storedKey(identity.record);
      return key === undefined ? [] : [{ name: ref.name, key }];
    });
  const seen = watched.map(({ name }) => ({ name, maxMs: 0, lastMs: Infinity, renewed: false }));
  for (let poll = 0; poll < polls && watched.length > 0; poll += 1) {
    const replies = await connection.sendAll(
      watched.map(({ key }) => ['PTTL', key] as const),
      { signal },
    );
    for (const [index, reply] of replies.entries()) {
      const ttl = answered(reply, 'PTTL', asNumber);
      if (ttl.kind === 'unknown') return ttl;
      const one = seen[index];
      if (one === undefined) continue;
      if (ttl.value > one.lastMs) one.renewed = true;
      one.lastMs = ttl.value < 0 ? 0 : ttl.value;
      one.maxMs = Math.max(one.maxMs, one.lastMs);
    }
    await sleep(pollPauseMs, signal);
  }
  return known(seen.map(({ name, maxMs, renewed }) => ({ name, maxMs, renewed })));
}
