/** A lock some time after it was read: what is left of its leases is what is left now. Pure. */
import { mapKnown, valueOf } from '../known.ts';
import type { Lease, RenewalSample } from './lease.ts';
import type { LockDetail, LockSnapshot, ServerCopy } from './lock.ts';

/** The lease of the holder that is meant, where holders have their own; else that of the record. */
export function watchedLease({
  ref,
  holders,
  lease,
}: Pick<LockSnapshot, 'ref' | 'holders' | 'lease'>): Lease {
  const all = valueOf(holders) ?? [];
  const meant = ref.holder === undefined ? all : all.filter((one) => one.owner === ref.holder);
  return (meant.length === 1 ? meant[0]?.lease : undefined) ?? lease;
}

/**
 * The watched lease as the watching saw it last, and all others less the time gone since they were
 * read. Both times are of this machine's monotonic clock. What was renewed while it was watched was
 * renewed on every server that has it.
 */
export function lockNow(
  lock: LockDetail,
  observed: RenewalSample | undefined,
  readAtMs: number,
  nowMs: number,
): LockDetail {
  // The sample of a Redlock is from one server, whose TTL is not that of the majority.
  const changed = ['renewed', 'gone', 'changed-hands'].includes(observed?.outcome ?? '');
  const sample = lock.copies === undefined || changed ? observed : undefined;
  const goneMs = nowMs - readAtMs;
  const watched = watchedLease(lock);
  const leftMs = leftNow(sample, nowMs);
  const movedMs = watched.kind === 'ttl' && leftMs !== undefined ? leftMs - watched.ttlMs : -goneMs;
  const other = (lease: Lease): Lease => moved(lease, -goneMs);
  const own = (lease: Lease): Lease =>
    lease.kind === 'ttl' && lostItsEnd(sample)
      ? { kind: 'unknown', reason: sample.note }
      : moved(lease, movedMs);
  const { waiters, copies } = lock;
  return {
    ...lock,
    lease: own(lock.lease),
    holders: mapKnown(lock.holders, (holders) =>
      holders.map((holder) =>
        withLease(holder, (lease) => (lease === watched ? own(lease) : other(lease))),
      ),
    ),
    waiters:
      waiters.kind === 'exact'
        ? { ...waiters, list: waiters.list.map((waiter) => withLease(waiter, other)) }
        : waiters,
    heldForMs: mapKnown(lock.heldForMs, (ms) => Math.round(ms + goneMs)),
    ...(copies === undefined ? {} : { copies: copies.map((copy) => copyNow(copy, own)) }),
  };
}

/** Left of the watched lease by what was seen last; undefined: nothing was seen of it. */
function leftNow(sample: RenewalSample | undefined, nowMs: number): number | undefined {
  if (sample?.outcome === 'gone' || sample?.outcome === 'changed-hands') return 0;
  const last = sample?.observations.at(-1);
  return last?.ttlMs === undefined ? undefined : last.ttlMs - (nowMs - last.atMs);
}

/** While it was watched it stopped telling when it ends. */
function lostItsEnd(sample: RenewalSample | undefined): sample is RenewalSample {
  return sample?.outcome === 'not-applicable' && sample.observations.length > 0;
}

/** What ran out has nothing left, and not less. */
function moved(lease: Lease, byMs: number): Lease {
  if (lease.kind !== 'ttl') return lease;
  const min = Math.min(0, lease.ttlMs);
  return { ...lease, ttlMs: Math.max(min, Math.round(lease.ttlMs + byMs)) };
}

function withLease<T extends { readonly lease?: Lease }>(one: T, now: (lease: Lease) => Lease): T {
  return one.lease === undefined ? one : { ...one, lease: now(one.lease) };
}

function copyNow(copy: ServerCopy, now: (lease: Lease) => Lease): ServerCopy {
  const record = mapKnown(copy.record, (kept) => (kept === 'none' ? kept : withLease(kept, now)));
  return { ...copy, record };
}
