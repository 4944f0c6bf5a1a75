/** Checks of Redis locks themselves. */
import { formatDuration } from '../../../domain/duration.ts';
import type { Threshold } from '../../../domain/audit/profile.ts';
import { limit, type RedisCheck } from '../../../audit/check.ts';
import { judgeLocks, sampleReads } from '../../../audit/locks.ts';

const maxTtl: Threshold = {
  name: 'maxTtl',
  unit: 'duration',
  value: 3_600_000,
  about: 'longest TTL of a lock',
};

export const immortalLocks: RedisCheck = {
  id: 'R01',
  title: 'TTL of locks',
  severity: 'high',
  reads: [sampleReads],
  why: 'a lock without a TTL is never freed when its owner dies',
  fix: 'take locks by SET key token NX PX lease, in one command; `fencepost show NAME` looks at one',
  judge: ({ locks }) =>
    judgeLocks(locks, 'every lock with a TTL', (lock) =>
      lock.state === 'no-ttl' ? 'no TTL' : undefined,
    ),
};

export const longTtl: RedisCheck = {
  id: 'R02',
  title: 'length of TTLs',
  severity: 'med',
  reads: [sampleReads],
  why: 'after a crash nobody gets the lock until its TTL has run out',
  fix: 'a short lease that the owner renews',
  thresholds: [maxTtl],
  judge: ({ locks }, limits) => {
    const maxMs = limit(limits, maxTtl);
    return judgeLocks(locks, `at most ${formatDuration(maxMs)}`, ({ lease }) =>
      lease.kind === 'ttl' && lease.ttlMs > maxMs
        ? `${formatDuration(lease.ttlMs)} left`
        : undefined,
    );
  },
};
