/** Adjusts a lock's leases for the time elapsed since it was read. Pure. */
import { mapKnown, valueOf } from '../../base/domain/known.ts';
import type { Lease, RenewalSample, SeenRenewal } from './lease.ts';
import type { LockDetail, LockSnapshot, ServerCopy, TimeBounds } from './lock.ts';
import { atLeast, later, minObservedMs, narrowed } from './times.ts';
import type { GrantInRecording } from './recorded.ts';
import type { Waiter } from './holder.ts';

/** Returns the selected holder's own lease, or else the record's. */
export function watchedLease({
  ref,
  holders,
  lease,
}: Pick<LockSnapshot, 'ref' | 'holders' | 'lease'>): Lease {
  const all = valueOf(holders) ?? [];
  const meant = ref.holder === undefined ? all : all.filter((one) => one.owner === ref.holder);
  return (meant.length === 1 ? meant[0]?.lease : undefined) ?? lease;
}

export function ttlMsOf(lock: LockSnapshot): number | undefined {
  const lease = watchedLease(lock);
  return lease.kind === 'ttl' ? lease.ttlMs : undefined;
}

/** Only a token that the server issues is certain to change with each grant. */
export function serverToken({ fence }: LockSnapshot): bigint | undefined {
  return fence.kind === 'token' && ['create-revision', 'czxid'].includes(fence.source)
    ? fence.token
    : undefined;
}

/** Whether one holder's own lease has ended, while the record that lists it lives on. */
export function hasLapsed(own: Lease | undefined, { lease }: Pick<LockSnapshot, 'lease'>): boolean {
  return own?.kind === 'ttl' && own.ttlMs <= 0 && lease.kind === 'ttl' && lease.ttlMs > 0;
}

/**
 * Updates the watched lease from its last observation, and reduces the others by the elapsed time.
 * Both times are local monotonic time. An observed renewal is applied to every server's copy.
 */
export function lockNow<L extends LockSnapshot & Pick<LockDetail, 'copies'>>(
  lock: L,
  observed: RenewalSample | undefined,
  readAtMs: number,
  nowMs: number,
): L {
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
    // The other holders keep the record alive after the watched holder's lease has ended.
    lease: hasLapsed(watched, lock) ? other(lock.lease) : own(lock.lease),
    holders: mapKnown(lock.holders, (holders) =>
      holders.map((holder) =>
        withLease(holder, (lease) => (lease === watched ? own(lease) : other(lease))),
      ),
    ),
    waiters:
      waiters.kind === 'exact'
        ? {
            ...waiters,
            list: waiters.list.map((waiter) => withLongerWait(withLease(waiter, other), goneMs)),
          }
        : waiters,
    heldForMs: mapKnown(lock.heldForMs, (ms) => Math.round(ms + goneMs)),
    ...agesNow(lock, observed, goneMs, nowMs),
    ...(copies === undefined ? {} : { copies: copies.map((copy) => copyNow(copy, own)) }),
  };
}

/** Time counts as silence only if it was observed. */
function agesNow(
  lock: LockSnapshot,
  sample: RenewalSample | undefined,
  goneMs: number,
  nowMs: number,
): Pick<LockSnapshot, 'bounds' | 'seenRenewal' | 'recorded' | 'sameOwnerMs'> {
  const silentMs = sample?.outcome === 'not-renewed' ? Math.min(goneMs, sample.windowMs) : 0;
  const { bounds, recorded } = lock;
  const grant = recorded?.grant;
  return {
    bounds: {
      held: heldNow(lock, sample, goneMs),
      sinceRenewal:
        sinceSeenRenewal(sample, goneMs, nowMs) ??
        longerSilence(bounds?.sinceRenewal, silentMs, goneMs),
    },
    sameOwnerMs: sameOwnerNow(lock, sample, goneMs),
    seenRenewal: latestRenewal(lock, sample, goneMs, nowMs),
    recorded: grant ? { ...recorded, grant: grantNow(grant, sample, goneMs, silentMs) } : recorded,
  };
}

/** The lock keeps it, so that neither a later silent observation nor the next command forgets it. */
function latestRenewal(
  lock: LockSnapshot,
  sample: RenewalSample | undefined,
  goneMs: number,
  nowMs: number,
): SeenRenewal | undefined {
  const { seenRenewal } = lock;
  if (sample?.outcome !== 'renewed')
    return seenRenewal && { ...seenRenewal, agoMs: seenRenewal.agoMs + goneMs };
  const agoMs = nowMs - (sample.lastRenewal?.beforeMs ?? nowMs);
  return { agoMs, intervalMs: intervalMsOf(lock, sample) };
}

/** The client of a session pings after a third of its timeout. */
function intervalMsOf(
  { lease, seenRenewal }: LockSnapshot,
  sample: RenewalSample,
): number | undefined {
  const timeoutMs = lease.kind === 'session' ? valueOf(lease.timeoutMs) : undefined;
  if (timeoutMs !== undefined) return timeoutMs / 3;
  // Between two distant reads, the deadline may have moved by several intervals.
  const measuredMs = sample.renewals.kind === 'partial' ? seenRenewal?.intervalMs : undefined;
  return measuredMs ?? sample.lastRenewal?.intervalMs;
}

/** Without a token, what looks like a renewal can also be a new grant to the same owner. */
function heldNow(
  lock: LockSnapshot,
  sample: RenewalSample | undefined,
  goneMs: number,
): TimeBounds | undefined {
  const mayBeNew = sample?.lastRenewal !== undefined && serverToken(lock) === undefined;
  if (mayBeNew) return undefined;
  const isOneGrant = sample?.outcome === 'not-renewed' || serverToken(lock) !== undefined;
  const isWatched = sawGrantStay(sample) && lock.lease.kind === 'ttl';
  const watchedMs = isWatched && isOneGrant ? Math.min(goneMs, sample.windowMs) : 0;
  return (
    later(lock.bounds?.held, goneMs) ?? (watchedMs < minObservedMs ? undefined : atLeast(watchedMs))
  );
}

function sawGrantStay(sample: RenewalSample | undefined): sample is RenewalSample {
  return ['renewed', 'not-renewed', 'not-applicable'].includes(sample?.outcome ?? '');
}

function sameOwnerNow(
  { sameOwnerMs, bounds }: LockSnapshot,
  sample: RenewalSample | undefined,
  goneMs: number,
): number | undefined {
  if (sameOwnerMs === undefined && !sawGrantStay(sample)) return undefined;
  return Math.round(Math.max(sameOwnerMs ?? 0, bounds?.held?.minMs ?? 0) + goneMs);
}

function sinceSeenRenewal(
  sample: RenewalSample | undefined,
  goneMs: number,
  nowMs: number,
): TimeBounds | undefined {
  const last = sample?.lastRenewal;
  if (last !== undefined)
    return { minMs: Math.round(nowMs - last.beforeMs), maxMs: Math.round(nowMs - last.afterMs) };
  return sample?.outcome === 'renewed' ? { maxMs: Math.round(goneMs) } : undefined;
}

function longerSilence(
  before: TimeBounds | undefined,
  silentMs: number,
  goneMs: number,
): TimeBounds | undefined {
  const { minMs = 0, maxMs } = before ?? {};
  return narrowed(
    atLeast(minMs + silentMs),
    maxMs === undefined ? undefined : later({ maxMs }, goneMs),
  );
}

function grantNow(
  { heldForMs, renewals, ...rest }: GrantInRecording,
  sample: RenewalSample | undefined,
  goneMs: number,
  silentMs: number,
): GrantInRecording {
  const isRenewed = sample?.outcome === 'renewed' || sample?.lastRenewal !== undefined;
  return {
    ...rest,
    heldForMs: mapKnown(heldForMs, (ms) => Math.round(ms + goneMs)),
    renewals: renewals && {
      ...renewals,
      lastAgoMs: Math.round(isRenewed ? goneMs : renewals.lastAgoMs + goneMs),
      silentMs: isRenewed ? 0 : Math.round(renewals.silentMs + silentMs),
    },
  };
}

/** Returns the remaining TTL based on the last observation, or undefined without one. */
function leftNow(sample: RenewalSample | undefined, nowMs: number): number | undefined {
  if (sample?.outcome === 'gone' || sample?.outcome === 'changed-hands') return 0;
  const last = sample?.observations.at(-1);
  return last?.ttlMs === undefined ? undefined : last.ttlMs - (nowMs - last.atMs);
}

/** Whether the lease stopped reporting a TTL during the observation. */
function lostItsEnd(sample: RenewalSample | undefined): sample is RenewalSample {
  return sample?.outcome === 'not-applicable' && sample.observations.length > 0;
}

/** Shifts a TTL, stopping at zero. */
function moved(lease: Lease, byMs: number): Lease {
  if (lease.kind !== 'ttl') return lease;
  const min = Math.min(0, lease.ttlMs);
  return { ...lease, ttlMs: Math.max(min, Math.round(lease.ttlMs + byMs)) };
}

function withLease<T extends { readonly lease?: Lease }>(one: T, now: (lease: Lease) => Lease): T {
  return one.lease === undefined ? one : { ...one, lease: now(one.lease) };
}

function withLongerWait(waiter: Waiter, byMs: number): Waiter {
  const { waitedMs } = waiter;
  return waitedMs === undefined ? waiter : { ...waiter, waitedMs: Math.round(waitedMs + byMs) };
}

function copyNow(copy: ServerCopy, now: (lease: Lease) => Lease): ServerCopy {
  const record = mapKnown(copy.record, (kept) => (kept === 'none' ? kept : withLease(kept, now)));
  return { ...copy, record };
}
