/**
 * Reads the lease of one etcd grant for the lease sampler. etcd rounds TTLs down to whole seconds,
 * and resets all of them after a restart or an election.
 */
import { mapKnown, valueOf } from '../../../base/domain/known.ts';
import type { RenewalSample } from '../../../locks/model/lease.ts';
import { noSample } from '../../../locks/model/liveness.ts';
import type { LockSnapshot } from '../../../locks/model/lock.ts';
import { minWindowMsOf, resolutionMsOf } from '../../../locks/model/renewal.ts';
import { leaseHex } from '../conventions/queue.ts';
import { bindingSchedule, overdueAfterMs } from '../../../locks/conventions/renewal.ts';
import {
  changedHands,
  gone,
  sampleTtl,
  type LeaseReading,
  type LeaseSource,
  type SampleRequest,
} from '../../../locks/lease-sampler.ts';
import { findLock } from './find.ts';
import { readIdentity, type StoredGrant } from './identity.ts';
import { epochOf, readLease, type LeaseState } from './leases.ts';
import { readKey } from './range.ts';
import { holderOf } from './other-keys.ts';
import type { EtcdContext } from './context.ts';

export async function sampleLease(
  context: EtcdContext,
  seen: LockSnapshot,
  request: SampleRequest,
): Promise<RenewalSample> {
  if (seen.identity === undefined || seen.lease.kind !== 'ttl') {
    return noSample(
      'not-applicable',
      seen.lease.kind === 'never' ? 'a key without a lease is never renewed' : 'the lock is free',
    );
  }
  const grant = readIdentity(seen.identity.record);
  const renewal = bindingSchedule(context.conventions.byId(grant.convention).renewal);
  const grantedMs = valueOf(seen.lease.grantedMs);
  const resolutionMs = resolutionMsOf(seen.lease);
  const minWindowMs = minWindowMsOf(seen.lease);
  const source: LeaseSource = {
    inspected: { ttlMs: seen.lease.ttlMs, epoch: seen.lease.epoch },
    resolutionMs,
    mayBeFixedLease: renewal?.mayBeFixedLease,
    minWindowMs,
    minIntervalMs: 250,
    neededMs: (ttlMs) =>
      mapKnown(
        overdueAfterMs(renewal, seen.recognition, { ttlMs: ttlMs + resolutionMs, grantedMs }),
        (ms) => Math.max(minWindowMs, ms),
      ),
    read: () => readGrant(context, grant, request.signal),
  };
  return sampleTtl(source, request);
}

async function readGrant(
  context: EtcdContext,
  grant: StoredGrant,
  signal: AbortSignal,
): Promise<LeaseReading> {
  const sentMs = performance.now();
  const lease = await readLease(context.connection, grant.lease, { keys: false, signal });
  const receivedMs = performance.now();
  // A linearizable read after the TTL: its term reflects any election that has reset the TTL.
  const { key, raftTerm } = await readKey(context.connection, grant.key, signal);
  // An election leader may proclaim a new value, so ignore the mod revision.
  const same = key?.createRevision === grant.createRevision && key.lease === grant.lease;
  if (!same) {
    const ref = { name: grant.name, convention: grant.convention };
    const found = await findLock(context, ref, signal);
    const next = found && holderOf(found.record, found.recognized);
    const epoch = epochOf(found?.raftTerm ?? raftTerm);
    if (next === undefined) return { sentMs, epoch, end: gone };
    return { sentMs, incarnation: incarnationOf(next), epoch, end: changedHands };
  }
  const end = endOf(lease);
  const ttlMs = lease.kind === 'living' && end === undefined ? lease.ttlMs : undefined;
  const epoch = epochOf(raftTerm);
  return { sentMs, receivedMs, ttlMs, incarnation: incarnationOf(grant), epoch, end };
}

function incarnationOf(key: Pick<StoredGrant, 'createRevision' | 'lease'>): string {
  return `${key.createRevision} ${leaseHex(key.lease)}`;
}

function endOf(lease: LeaseState): LeaseReading['end'] {
  if (lease.kind === 'gone') return gone;
  if (lease.kind === 'unknown') return { outcome: 'not-applicable', note: lease.reason };
  return lease.ttlMs > lease.grantedMs
    ? {
        outcome: 'discarded',
        note: 'the TTL exceeds the granted lease: a restart or an election has just reset it',
      }
    : undefined;
}
