/** Checks of locks and their leases. */
import { formatDuration } from '../../../base/domain/duration.ts';
import { valueOf } from '../../../base/domain/known.ts';
import type { Lease } from '../../../locks/model/lease.ts';
import type { Threshold } from '../../../locks/model/audit/profile.ts';
import { limit, type Limits } from '../../../locks/audit/check.ts';
import { judgeLocks, sampleReads } from '../../../locks/audit/locks.ts';
import { judgeBy, reading } from '../../../locks/audit/readings.ts';
import type { EtcdCheck } from './facts.ts';

export const immortalKeys: EtcdCheck = {
  id: 'E07',
  title: 'lock leases',
  severity: 'high',
  reads: [sampleReads],
  why: 'a lock key without a lease remains after its holder dies; a plain put detaches the lease',
  fix: 'put with the lease (--lease, or --ignore-lease when only the value changes); inspect existing locks with `fencepost show NAME`',
  judge: ({ locks }) =>
    judgeLocks(locks, 'a lease on every lock', ({ state }) =>
      state === 'no-ttl' ? 'no lease' : undefined,
    ),
};

const [minLease, maxLease] = [
  { name: 'minLease', unit: 'duration', value: 5000, about: 'minimum lease length' },
  { name: 'maxLease', unit: 'duration', value: 300_000, about: 'maximum lease length' },
] as const satisfies readonly Threshold[];
/** The default lease TTL of the official etcd clients. */
const defaultMs = 60_000;

export const leaseLength: EtcdCheck = {
  id: 'E08',
  title: 'lease length',
  severity: 'high',
  reads: [sampleReads, 'lease timetolive of each'],
  why: 'a short lease expires during a brief delay; a long lease blocks all clients after a crash',
  fix: 'request a lease of 5 s to 5 min, and keep it alive',
  thresholds: [minLease, maxLease],
  judge: ({ locks }, limits) => {
    const wanted = [minLease, maxLease].map((one) => formatDuration(limit(limits, one)));
    return judgeLocks(locks, `${wanted.join(' to ')}, renewed`, ({ lease }) =>
      lengthFault(lease, limits),
    );
  },
};

function lengthFault(lease: Lease, limits: Limits): string | undefined {
  if (lease.kind !== 'ttl') return undefined;
  const [shortestMs, longestMs] = [limit(limits, minLease), limit(limits, maxLease)];
  const grantedMs = valueOf(lease.grantedMs);
  if (grantedMs === undefined) return undefined;
  if (grantedMs < shortestMs || grantedMs > longestMs)
    return `granted ${formatDuration(grantedMs)}`;
  // Clients renew every third of the TTL, so a lease with under a third left is not being renewed.
  if (grantedMs === defaultMs && lease.ttlMs < grantedMs / 3) {
    return `the default of ${formatDuration(grantedMs)}, not renewed for ${formatDuration(grantedMs - lease.ttlMs)}`;
  }
  return undefined;
}

export const sharedLeases: EtcdCheck = {
  id: 'E09',
  title: 'leases with one lock each',
  severity: 'med',
  reads: [sampleReads, 'lease timetolive --keys'],
  why: 'revoking a lease deletes all its keys, so it releases every lock that shares the lease',
  fix: 'use a separate lease or session for each lock',
  judge: ({ server, locks }) => {
    const keys = reading('lease timetolive --keys', server.leaseKeys, (of) => `${of.size} leases`);
    const wanted = 'a lease for each lock';
    const judged = judgeLocks(locks, wanted, ({ lease }) => {
      if (lease.kind !== 'ttl') return undefined;
      // The lease of a lock that a test saw is not on these servers.
      const others = lease.shared && valueOf(lease.shared)?.length;
      if (lease.id === undefined) return others ? `its lease has ${others + 1} keys` : undefined;
      const count = valueOf(server.leaseKeys)?.get(lease.id)?.length ?? 0;
      return count > 1 ? `lease ${lease.id} has ${count} keys` : undefined;
    });
    if (judged.state !== 'pass') return judged;
    return judgeBy([keys], () => ({ ok: true, found: judged.found, wanted }));
  },
};
