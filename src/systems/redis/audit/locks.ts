/** Checks of Redis locks themselves. */
import { formatDuration } from '../../../domain/duration.ts';
import type { Threshold } from '../../../domain/audit/profile.ts';
import { limit } from '../../../audit/check.ts';
import { judgeLocks, sampleReads, nothingSeen } from '../../../audit/locks.ts';
import { valueOf } from '../../../domain/known.ts';
import { notApplicable } from '../../../audit/readings.ts';
import type { RedisCheck } from './facts.ts';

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

/** The part of a key that determines its slot. */
function tagOf(key: string): string {
  return /\{([^}]+)\}/.exec(key)?.[1] ?? key;
}

/** So few may share a tag by chance. */
const fewLocks = 10;

export const spreadTags: RedisCheck = {
  id: 'N03',
  enabledBy: 'keys',
  title: 'hash tags that spread locks',
  severity: 'med',
  reads: [sampleReads],
  why: 'locks under one hash tag all lie in one slot: one node of the cluster serves them, and one loss takes them all',
  fix: 'put the id into the braces, {order:42}:lock, not what all have in common',
  judge: ({ locks }) => {
    const names = (valueOf(locks)?.locks ?? []).map(({ ref }) => ref.name);
    if (locks.kind !== 'unknown' && names.length < fewLocks) {
      return nothingSeen(locks, notApplicable(`fewer than ${fewLocks} locks`));
    }
    const tags = new Set(names.map(tagOf));
    const [tag = ''] = tags;
    return judgeLocks(locks, 'a tag for each', () =>
      tags.size === 1 ? `all in {${tag}}` : undefined,
    );
  },
};

export const tagsTogether: RedisCheck = {
  id: 'N04',
  enabledBy: 'keys',
  title: 'lock and fence in one slot',
  severity: 'high',
  reads: [sampleReads],
  why: 'in a cluster keys of different slots cannot change in one step: a fence beside its lock is then no fence',
  fix: 'one hash tag for a lock and all that belongs to it: {order:42}:lock and {order:42}:fence',
  judge: ({ locks }) =>
    judgeLocks(locks, 'one hash tag for all keys of a lock', ({ ref, helpers }) => {
      const apart = helpers.find((key) => tagOf(key) !== tagOf(ref.name));
      return apart === undefined ? undefined : `${apart} has another hash tag`;
    }),
};
