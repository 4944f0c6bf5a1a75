/** Checks of clocks and network latency, which change the effective length of a lease. */
import { valueOf } from '../../../base/domain/known.ts';
import { formatDuration } from '../../../base/domain/duration.ts';
import type { Threshold } from '../../../locks/model/audit/profile.ts';
import { leaseSource, limit } from '../../../locks/audit/check.ts';
import { judgeBy, reading, judgeFact } from '../../../locks/audit/readings.ts';
import { sampleReads } from '../../../locks/audit/locks.ts';
import type { RedisCheck } from './facts.ts';

const minTtl: Threshold = {
  name: 'minTtl',
  unit: 'duration',
  value: 1000,
  about: 'minimum lease length',
};
/** A renewal, its retries and a pause must fit in a lease. */
const roundTrips = 10;

export const shortTtl: RedisCheck = {
  id: 'R03',
  title: 'shortest TTL',
  severity: 'high',
  reads: [
    'TIME, 20 times',
    sampleReads,
    'PTTL of at most 20 locks that are about to end, for 1.5 s',
    'the lease of --lease or the profile',
  ],
  why: 'a very short lease expires during any brief pause of the holder or the network',
  fix: 'use a lease of several seconds and at least ten round trips; renew it after a third of its length',
  thresholds: [minTtl],
  judge: ({ server: { clock, shortLocks } }, limits) => {
    const describeRenewals = (belowMs: number): string =>
      (valueOf(shortLocks) ?? [])
        .filter(({ renewed, maxMs }) => renewed && maxMs < belowMs)
        .map(({ name, maxMs }) => `${name} renewed to ${maxMs} ms`)
        .join('; ');
    const readings = [
      reading(
        'TIME',
        clock,
        ({ roundTripMs, samples }) =>
          `maximum round trip ${roundTripMs.toFixed(1)} ms (${samples} samples)`,
      ),
      reading('PTTL', shortLocks, () => describeRenewals(Infinity)),
    ];
    return judgeBy(readings, ([trip = '']) => {
      const minMs = Math.max(
        limit(limits, minTtl),
        roundTrips * (valueOf(clock)?.roundTripMs ?? Infinity),
      );
      const tooShort = describeRenewals(minMs);
      const wanted = `at least ${formatDuration(minMs)}: ${roundTrips} round trips`;
      if (tooShort !== '') return { ok: false, found: tooShort, wanted };
      return {
        ok: limits.leaseMs >= minMs,
        found: `a lease of ${formatDuration(limits.leaseMs)} (${leaseSource(limits)}), ${trip}`,
        wanted,
      };
    });
  },
};

const maxOffset: Threshold = {
  name: 'maxOffset',
  unit: 'duration',
  value: 500,
  about: 'maximum clock offset or step',
};

export const steadyClock: RedisCheck = {
  id: 'R12',
  title: 'server clock',
  severity: 'med',
  reads: ['TIME, 20 times within a second, against the clock of this machine'],
  why: 'Redis expires keys by its wall clock, so a clock step ends leases early or late',
  fix: 'slew the clock instead of stepping it (chrony: makestep only at boot); also check this machine’s clock',
  thresholds: [maxOffset],
  judge: ({ server: { clock } }, limits) =>
    judgeFact('TIME', clock, ({ offsetMs, stepMs, windowMs, samples }) => {
      const max = limit(limits, maxOffset);
      const shown = `offset ${offsetMs} ms, step ${stepMs} ms, ${samples} samples in ${formatDuration(windowMs)}`;
      return {
        ok: Math.abs(offsetMs) <= max && stepMs <= max,
        shown,
        found: `${shown}, relative to this machine`,
        wanted: `an offset and step of at most ${formatDuration(max)}`,
      };
    }),
};
