/** Compares readings of a lease that may be far apart, and made by different processes. */
import { valueOf } from '../../../base/domain/known.ts';
import type { Lease } from '../../../locks/model/lease.ts';
import {
  deadlineMove,
  resolutionMsOf,
  ttlReading,
  type ReadTime,
  type TtlReading,
} from '../../../locks/model/renewal.ts';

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
  if (ttlReading(lease, { fromMs, toMs }) === undefined) return undefined;
  const { ttlMs, epoch } = lease;
  return { fromMs, toMs, ttlMs, fullMs: Math.max(ttlMs, valueOf(lease.grantedMs) ?? 0), epoch };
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

/** A line is stamped up to this long after its poll has ended. */
const stampDelayMs = 50;

function toReading(deadline: TtlDeadline): TtlReading {
  const fromMs = deadline.fromMs - stampDelayMs;
  return { ...deadline, fromMs, resolutionMs: resolutionMsOf(deadline) };
}

function compareTtls(before: TtlDeadline, now: TtlDeadline, unmovedAtMs: number): DeadlineChange {
  const move = deadlineMove(toReading(before), toReading(now));
  if (move.kind === 'reset' || move.kind === 'shortened') return { kind: 'unknown' };
  const fallMs = before.ttlMs - now.ttlMs;
  // The server's clock measures the silence, so that a wrong local clock cannot lengthen it.
  const silentMs = Math.max(0, fallMs - resolutionMsOf(now));
  if (move.kind === 'unmoved') return { kind: now.ttlMs <= 0 ? 'lapsed' : 'unmoved', silentMs };
  const usedMs = Math.max(before.fullMs, now.fullMs) - now.ttlMs;
  const atLastPoll = { ...now, fromMs: unmovedAtMs };
  const hasRisen = deadlineMove(toReading(before), toReading(atLastPoll)).kind === 'renewed';
  const isRefilled = usedMs <= now.toMs - unmovedAtMs + resolutionMsOf(now) + stampDelayMs;
  // A step of the local clock also moves the deadline, but it neither raises nor refills the TTL.
  if (!hasRisen && !isRefilled) return { kind: 'unknown' };
  return { kind: 'renewed', atMs: Math.max(unmovedAtMs, now.fromMs - usedMs) };
}
