/** Compares readings of a lease that may be far apart, and made by different processes. */
import { valueOf } from '../../../domain/known.ts';
import type { Lease } from '../../../domain/lock/lease.ts';

/** The server answered at some time in this interval. */
export interface ReadTime {
  readonly fromMs: number;
  readonly toMs: number;
}

/** The first reading of a lease since its deadline last moved. */
export type Deadline = TtlDeadline | StampDeadline;

interface TtlDeadline extends ReadTime {
  readonly ttlMs: number;
  /** The granted length, or else the longest TTL seen. */
  readonly fullMs: number;
  readonly epoch?: string | undefined;
}

interface StampDeadline extends ReadTime {
  /** See `LockSnapshot.renewalStamp`. */
  readonly stamp: string;
}

export type DeadlineChange =
  | { readonly kind: 'unmoved' | 'lapsed'; readonly silentMs: number }
  | { readonly kind: 'renewed'; readonly atMs: number }
  | { readonly kind: 'unknown' };

export function deadlineOf(
  lease: Lease,
  stamp: string | undefined,
  { fromMs, toMs }: ReadTime,
): Deadline | undefined {
  if (lease.kind !== 'ttl') return stamp === undefined ? undefined : { fromMs, toMs, stamp };
  const { ttlMs, epoch } = lease;
  const grantedMs = valueOf(lease.grantedMs) ?? ttlMs;
  // Only an etcd election raises a TTL above the granted length.
  if (epoch !== undefined && ttlMs > grantedMs) return undefined;
  return { fromMs, toMs, ttlMs, fullMs: Math.max(ttlMs, grantedMs), epoch };
}

/** @param unmovedAtMs the last time at which `before` was confirmed */
export function compareDeadlines(
  before: Deadline | undefined,
  now: Deadline | undefined,
  unmovedAtMs: number,
): DeadlineChange {
  if (before === undefined || now === undefined) return { kind: 'unknown' };
  if ('ttlMs' in before && 'ttlMs' in now) return compareTtls(before, now, unmovedAtMs);
  if ('ttlMs' in before || 'ttlMs' in now) return { kind: 'unknown' };
  if (before.stamp === now.stamp)
    return { kind: 'unmoved', silentMs: Math.max(0, now.fromMs - before.toMs) };
  return { kind: 'renewed', atMs: unmovedAtMs };
}

/** Returns the reading with which to compare the next one. */
export function nextDeadline(
  before: Deadline | undefined,
  now: Deadline | undefined,
  change: DeadlineChange,
): Deadline | undefined {
  if ('silentMs' in change) return before;
  if (change.kind === 'renewed' && before && now && 'ttlMs' in before && 'ttlMs' in now)
    return { ...now, fullMs: Math.max(before.fullMs, now.fullMs) };
  return now;
}

export function mayHaveExpired(deadline: Deadline | undefined, atMs: number): boolean {
  return deadline !== undefined && 'ttlMs' in deadline && atMs >= deadline.fromMs + deadline.ttlMs;
}

const jitterMs = 50;
/** The most by which the server's clock may run faster or slower than ours. */
const driftRate = 0.0005;

function compareTtls(before: TtlDeadline, now: TtlDeadline, unmovedAtMs: number): DeadlineChange {
  if (before.epoch !== now.epoch) return { kind: 'unknown' };
  const roundingMs = before.ttlMs % 1000 === 0 && now.ttlMs % 1000 === 0 ? 1000 : 0;
  const slackMs = roundingMs + jitterMs + Math.abs(now.toMs - before.fromMs) * driftRate;
  const fallMs = before.ttlMs - now.ttlMs;
  if (fallMs > now.toMs - before.fromMs + slackMs) return { kind: 'unknown' };
  // The server's clock measures the silence, so that a wrong local clock cannot lengthen it.
  const silentMs = Math.max(0, fallMs - roundingMs);
  if (now.ttlMs <= 0) return { kind: 'lapsed', silentMs };
  if (fallMs >= now.fromMs - before.toMs - slackMs) return { kind: 'unmoved', silentMs };
  const usedMs = Math.max(before.fullMs, now.fullMs) - now.ttlMs;
  const hasRisen = fallMs < unmovedAtMs - before.toMs - slackMs;
  // A step of the local clock also moves the deadline, but it neither raises nor refills the TTL.
  if (!hasRisen && usedMs > now.toMs - unmovedAtMs + slackMs) return { kind: 'unknown' };
  return { kind: 'renewed', atMs: Math.max(unmovedAtMs, now.fromMs - usedMs) };
}
