/** Checks of Redis locks themselves. */
import { formatDuration } from '../../../base/domain/duration.ts';
import type { Threshold } from '../../../locks/model/audit/profile.ts';
import { limit } from '../../../locks/audit/check.ts';
import { nothingToCheck, judgeLocks, sampleReads } from '../../../locks/audit/locks.ts';
import { valueOf } from '../../../base/domain/known.ts';
import type { RedisCheck } from './facts.ts';

const maxTtl: Threshold = {
  name: 'maxTtl',
  unit: 'duration',
  value: 3_600_000,
  about: 'maximum lock TTL',
};

export const immortalLocks: RedisCheck = {
  id: 'R01',
  title: 'TTL of locks',
  severity: 'high',
  reads: [sampleReads],
  why: 'a lock without a TTL is never freed when its owner dies',
  fix: 'acquire locks with one command, SET key token NX PX lease; inspect existing locks with `fencepost show NAME`',
  judge: ({ locks }) =>
    judgeLocks(locks, 'a TTL on every lock', (lock) =>
      lock.state === 'no-ttl' ? 'no TTL' : undefined,
    ),
};

export const longTtl: RedisCheck = {
  id: 'R02',
  title: 'length of TTLs',
  severity: 'med',
  reads: [sampleReads],
  why: 'after a crash, the lock is unavailable until its TTL expires',
  fix: 'use a short lease, and renew it',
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

/** Fewer locks than this may share a tag by chance. */
const fewLocks = 10;

export const spreadTags: RedisCheck = {
  id: 'N03',
  enabledBy: 'keys',
  title: 'hash tag distribution',
  severity: 'med',
  reads: [sampleReads],
  why: 'locks with the same hash tag are all on one node, so one failure affects all of them',
  fix: 'put the resource ID in the braces, as in {order:42}:lock, instead of a common prefix',
  judge: ({ locks }) => {
    const names = (valueOf(locks)?.locks ?? []).map(({ ref }) => ref.name);
    if (locks.kind !== 'unknown' && names.length < fewLocks) {
      return nothingToCheck(locks, `fewer than ${fewLocks} locks`);
    }
    const tags = new Set(names.map(tagOf));
    const [tag = ''] = tags;
    return judgeLocks(locks, 'a hash tag for each lock', () =>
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
  why: 'a Cluster cannot update keys in different slots atomically, so fencing tokens can be issued out of order',
  fix: 'use one hash tag for a lock and its auxiliary keys: {order:42}:lock and {order:42}:fence',
  judge: ({ locks }) =>
    judgeLocks(locks, 'one hash tag for all keys of a lock', ({ ref, helpers }) => {
      const apart = helpers.find((key) => tagOf(key) !== tagOf(ref.name));
      return apart === undefined ? undefined : `${apart} has another hash tag`;
    }),
};
