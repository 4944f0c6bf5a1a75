/** Builds a `LockSnapshot` from a record, its convention and its leases. */
import type { Waiters } from '../../../locks/model/holder.ts';
import type { LockNote, LockSnapshot, ServerView } from '../../../locks/model/lock.ts';
import type { Text } from '../../../base/domain/text.ts';
import type { Decoded } from '../../../locks/conventions/convention.ts';
import { toRecognition, undecoded } from '../../../locks/conventions/recognition.ts';
import { decodeBlockedQueue, leaseHex } from '../conventions/queue.ts';
import { toIdentity } from './identity.ts';
import { toLease, type LeaseState } from './leases.ts';
import { holderOf, otherKeyFinding } from './other-keys.ts';
import type { Recognized } from './recognize.ts';
import type { EtcdKey, EtcdRecord } from '../conventions/types.ts';
import { withMaskedOwners } from '../../../locks/owner-secrets.ts';
import { atLeast } from '../../../locks/model/times.ts';
import type { Lease } from '../../../locks/model/lease.ts';

export interface SnapshotContext {
  readonly clusterId: string;
  readonly server: ServerView;
}

/** `recognized` is undefined for a record that matches no convention. */
export function toSnapshot(
  context: SnapshotContext,
  record: EtcdRecord,
  recognized: Recognized | undefined,
  states: ReadonlyMap<bigint, LeaseState>,
  extraNotes: readonly LockNote[] = [],
): LockSnapshot {
  const decoded = withMaskedOwners(decodeRecord(record, recognized));
  const isFree = decoded.state === 'free' || decoded.state === 'orphan-waiters';
  const holder = isFree ? undefined : holderOf(record, recognized);
  const lease: Lease =
    holder === undefined
      ? { kind: 'unknown', reason: 'the lock is free' }
      : toLease(holder.lease, states, record);
  return {
    ref:
      recognized === undefined
        ? { name: record.name }
        : { name: record.name, convention: recognized.convention.id },
    state: decoded.state,
    recognition: toRecognition(recognized),
    mode: decoded.mode,
    holders: decoded.holders,
    lease,
    waiters: withLeases(decoded.waiters, record, states),
    fence: decoded.fence,
    heldForMs: decoded.heldForMs,
    ageSource: 'server',
    bounds: boundsOf(lease),
    helpers: decoded.helpers,
    notes: decoded.notes.concat(endedNotes(holder, states), extraNotes),
    identity:
      recognized === undefined || holder === undefined
        ? undefined
        : toIdentity(context.clusterId, recognized.convention.id, record, holder),
    server: context.server,
  };
}

const ttlResolutionMs = 1000;

/** An election resets the TTL as a renewal does, so the used part of a lease is only a lower bound. */
function boundsOf(lease: Lease): LockSnapshot['bounds'] {
  if (lease.kind !== 'ttl' || lease.grantedMs.kind !== 'known') return undefined;
  return { sinceRenewal: atLeast(lease.grantedMs.value - lease.ttlMs - ttlResolutionMs) };
}

function decodeRecord(record: EtcdRecord, recognized: Recognized | undefined): Decoded {
  if (recognized === undefined) return undecoded('key');
  const finding = otherKeyFinding(record, recognized);
  if (finding === undefined) return recognized.convention.decode(record);
  const decoded = finding.blocksAll
    ? decodeBlockedQueue(record)
    : recognized.convention.decode(record);
  return { ...decoded, notes: [...decoded.notes, finding.note] };
}

function withLeases(
  waiters: Waiters,
  record: EtcdRecord,
  states: ReadonlyMap<bigint, LeaseState>,
): Waiters {
  if (waiters.kind !== 'exact' || waiters.list.length === 0) return waiters;
  const leases = new Map<Text | undefined, bigint>();
  for (const { key, lease } of record.keys) leases.set(key, lease);
  const list = waiters.list.map((waiter) => {
    const lease = leases.get(waiter.record);
    return lease === undefined
      ? waiter
      : Object.assign({}, waiter, { lease: toLease(lease, states, record) });
  });
  return { kind: 'exact', list };
}

const noNotes: readonly LockNote[] = [];

/** A key can briefly outlive its lease, until the leader deletes it. */
function endedNotes(
  holder: EtcdKey | undefined,
  states: ReadonlyMap<bigint, LeaseState>,
): readonly LockNote[] {
  if (holder === undefined || states.get(holder.lease)?.kind !== 'gone') return noNotes;
  return [
    {
      code: 'lease-ended',
      severity: 'info',
      text: `lease ${leaseHex(holder.lease)} has ended: its keys are being deleted`,
    },
  ];
}
