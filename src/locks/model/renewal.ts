/** The one judgment of whether a lease was renewed between two readings of its TTL. Pure. */
import { valueOf } from '../../base/domain/known.ts';
import type { Lease } from './lease.ts';

/** The server answered at some time in this interval, by a local clock. */
export interface ReadTime {
  readonly fromMs: number;
  readonly toMs: number;
}

export interface TtlReading extends ReadTime {
  readonly ttlMs: number;
  /** The server rounds a TTL down by up to this much. */
  readonly resolutionMs?: number | undefined;
  /** Identifies the server or raft term that counted it. TTLs are comparable only within one. */
  readonly epoch?: string | undefined;
}

/** The deadline has moved by an amount between the two bounds. */
export interface DeadlineMove {
  /** `reset`: a restart or an election lies between the readings. */
  readonly kind: 'renewed' | 'unmoved' | 'shortened' | 'reset';
  readonly minMs: number;
  readonly maxMs: number;
}

/** Servers and clocks count in whole milliseconds. */
const toleranceMs = 5;
/** The most by which the server's clock may run faster or slower than ours. */
const driftRate = 0.0005;

/** A renewal is a move of the deadline that neither slow requests nor rounding can explain. */
export function deadlineMove(before: TtlReading, now: TtlReading): DeadlineMove {
  const slackMs = toleranceMs + Math.abs(now.toMs - before.toMs) * driftRate;
  const minMs = earliestEndMs(now) - latestEndMs(before) - slackMs;
  const maxMs = latestEndMs(now) - earliestEndMs(before) + slackMs;
  if (before.epoch !== now.epoch) return { kind: 'reset', minMs, maxMs };
  // etcd keeps reporting a TTL of 0 between the expiry of a lease and its revocation.
  if (minMs > 0 && now.ttlMs > 0) return { kind: 'renewed', minMs, maxMs };
  return { kind: maxMs < 0 ? 'shortened' : 'unmoved', minMs, maxMs };
}

function earliestEndMs({ fromMs, ttlMs }: TtlReading): number {
  return fromMs + ttlMs;
}

function latestEndMs({ toMs, ttlMs, resolutionMs = 0 }: TtlReading): number {
  return toMs + ttlMs + resolutionMs;
}

/** Of two readings of one deadline, the one that proves the smaller renewal. */
export function tighterReading(before: TtlReading, now: TtlReading): TtlReading {
  return latestEndMs(now) < latestEndMs(before) ? now : before;
}

/** Only the leases of etcd have an epoch, and etcd reports whole seconds. */
export function resolutionMsOf({ epoch }: { readonly epoch?: string | undefined }): number {
  return epoch === undefined ? 0 : 1000;
}

/** A shorter observation can miss a renewal. */
export function minWindowMsOf(lease: Lease): number {
  return lease.kind === 'ttl' ? 3 * resolutionMsOf(lease) : 0;
}

/** Undefined without a TTL, or while an etcd election has raised it above the granted length. */
export function ttlReading(lease: Lease, { fromMs, toMs }: ReadTime): TtlReading | undefined {
  if (lease.kind !== 'ttl') return undefined;
  const { ttlMs, epoch } = lease;
  if (epoch !== undefined && ttlMs > (valueOf(lease.grantedMs) ?? ttlMs)) return undefined;
  return { fromMs, toMs, ttlMs, epoch, resolutionMs: resolutionMsOf(lease) };
}
