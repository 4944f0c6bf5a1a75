/** Checks of clocks and of leases against the network: what makes a TTL other than it seems. */
import { formatDuration } from '../../../domain/duration.ts';
import type { Threshold } from '../../../domain/audit/profile.ts';
import { leaseSource, limit } from '../../../audit/check.ts';
import { judgeBy, reading } from '../../../audit/readings.ts';
import type { RedisCheck } from './facts.ts';

const minTtl: Threshold = {
  name: 'minTtl',
  unit: 'duration',
  value: 1000,
  about: 'shortest lease that a lock is taken with',
};
/** A renewal, its retries and a pause must fit in a lease. */
const roundTrips = 10;

export const shortTtl: RedisCheck = {
  id: 'R03',
  title: 'shortest TTL',
  severity: 'high',
  reads: [
    'TIME, 20 times',
    'PTTL of at most 20 locks that are about to end, for 1.5 s',
    'the lease of --lease or the profile',
  ],
  why: 'a lease of a few round trips is lost at the first pause of the owner or the network',
  fix: 'a lease of several seconds, and of ten round trips at least; renew it every third of its length',
  thresholds: [minTtl],
  judge: ({ server: { clock, shortLocks } }, limits) =>
    judgeBy(
      [
        reading(
          'TIME',
          clock,
          ({ roundTripMs, samples }) =>
            `${roundTripMs.toFixed(1)} ms, longest round trip of ${samples}`,
        ),
        reading('PTTL', shortLocks, (all) =>
          all
            .flatMap(({ name, maxMs, renewed }) =>
              renewed ? [`${name} renewed to ${maxMs} ms`] : [],
            )
            .join('; '),
        ),
      ],
      ([trip = '', renewed = '']) => {
        const minMs = Math.max(limit(limits, minTtl), roundTrips * parseFloat(trip));
        const short = renewed
          .split('; ')
          .filter((one) => Number(/ (\d+) ms$/.exec(one)?.[1] ?? Infinity) < minMs);
        const wanted = `at least ${formatDuration(minMs)}: ${roundTrips} round trips`;
        if (short.length > 0) return { ok: false, found: short.join('; '), wanted };
        return {
          ok: limits.leaseMs >= minMs,
          found: `a lease of ${formatDuration(limits.leaseMs)} (${leaseSource(limits)}), ${trip}`,
          wanted,
        };
      },
    ),
};

const maxOffset: Threshold = {
  name: 'maxOffset',
  unit: 'duration',
  value: 500,
  about: 'offset of the clock, and its step while it was watched',
};

export const steadyClock: RedisCheck = {
  id: 'R12',
  title: 'clock of the server',
  severity: 'med',
  reads: ['TIME, 20 times within a second, against the clock of this machine'],
  why: 'Redis counts TTLs by its wall clock: when that jumps, locks end early or late',
  fix: 'let the clock be slewed, never stepped (chrony: makestep only at boot); an offset may be this machine’s fault',
  thresholds: [maxOffset],
  judge: ({ server: { clock } }, limits) =>
    judgeBy(
      [
        reading(
          'TIME',
          clock,
          ({ offsetMs, stepMs, windowMs, samples }) =>
            `offset ${offsetMs} ms, step ${stepMs} ms, ${samples} samples in ${formatDuration(windowMs)}`,
        ),
      ],
      ([found = '']) => {
        const max = limit(limits, maxOffset);
        const [offset = 0, step = 0] = (found.match(/-?\d+ ms/g) ?? []).map(parseFloat);
        return {
          ok: Math.abs(offset) <= max && step <= max,
          found: `${found}, against this machine`,
          wanted: `at most ${formatDuration(max)} of either`,
        };
      },
    ),
};
