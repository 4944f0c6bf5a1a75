/** What tells a Redis grant from a later one with the same record, and how the server compares it. */
import { valueOf } from '../../../../base/domain/known.ts';
import type { GrantMarks, LeaseMark } from '../../../../locks/model/grant-marks.ts';
import type { Text } from '../../../../base/domain/text.ts';
import type { Decoded } from '../../../../locks/conventions/convention.ts';
import type { RedisConvention, RedisRecord } from '../../conventions/types.ts';
import { grantOf } from './grant.ts';

/** TIME and PTTL are two commands, and a busy server can be descheduled between them. */
export const serverToleranceMs = 250;
/** Covers the delay of a reply, or of a second request for the holder's own key. */
const clientToleranceMs = 1000;

interface ReadGrant {
  readonly convention: RedisConvention;
  readonly record: RedisRecord;
  readonly holder?: Text | undefined;
}

/** Undefined if the record contains its fencing token, so that no two grants look alike. */
export function marksOf(grant: ReadGrant, readAtMs: number): GrantMarks | undefined {
  const decoded = grant.convention.decode(grant.record);
  const { fence } = decoded;
  if (fence.kind === 'token' && hasToken(grant, fence.token)) return undefined;
  return {
    readAtMs,
    lease: leaseMark(grant, decoded, readAtMs),
    counter: fence.kind === 'token' && hasOneHolder(decoded) ? String(fence.token) : undefined,
  };
}

/** A token that is not in one of the compared fields was read from the counter. */
function hasToken({ convention, record }: ReadGrant, token: bigint): boolean {
  return (
    convention.grantFields?.some((name) => record.fields?.get(name) === String(token)) === true
  );
}

function hasOneHolder({ holders }: Decoded): boolean {
  return (valueOf(holders)?.length ?? 1) === 1;
}

function leaseMark(
  { record, holder }: ReadGrant,
  decoded: Decoded,
  readAtMs: number,
): LeaseMark | undefined {
  const own = valueOf(decoded.holders)?.find(({ owner }) => owner === holder)?.lease;
  // The TTL of a shared record moves with each new holder.
  if (own === undefined && !hasOneHolder(decoded)) return undefined;
  const lease = own ?? decoded.lease;
  if (lease !== undefined && lease.kind !== 'ttl')
    return lease.kind === 'never' ? { kind: 'never' } : undefined;
  return ttlMark(lease?.ttlMs ?? record.ttlMs, record, readAtMs);
}

function ttlMark(ttlMs: number | undefined, record: RedisRecord, readAtMs: number): LeaseMark {
  if (ttlMs === undefined) return { kind: 'never' };
  if (ttlMs <= 0) return { kind: 'ended' };
  const serverMs = valueOf(record.serverTimeMs);
  const isExact = serverMs !== undefined && ttlMs === record.ttlMs;
  return {
    kind: 'deadline',
    atMs: Math.round((serverMs ?? readAtMs) + ttlMs),
    toleranceMs: isExact ? serverToleranceMs : clientToleranceMs,
  };
}

/** What the server compares in the step that deletes, besides the record. */
export interface MarkConditions {
  /** The value of the fencing counter. */
  readonly counter: string | undefined;
  /** The key's PTTL (-1 for none), and the server's time at that read. */
  readonly lease: { readonly ttlMs: number; readonly atMs: number | undefined } | undefined;
}

/** @param grant as it was read just before the write */
export function markConditions(grant: ReadGrant, isSameLease: boolean): MarkConditions {
  const { convention, record, holder } = grant;
  const marks = marksOf(grant, Date.now());
  const isWholeKey =
    (record.field ?? record.hasFieldTtls) === undefined &&
    grantOf(record, convention, holder)?.key === record.key;
  const isKeyLease = marks !== undefined && isWholeKey && hasOneHolder(convention.decode(record));
  const lease = { ttlMs: record.ttlMs ?? -1, atMs: valueOf(record.serverTimeMs) };
  return { counter: marks?.counter, lease: isSameLease && isKeyLease ? lease : undefined };
}

/** The comparison of the release script. Without the server's time, a TTL must at least not rise. */
export function isOtherLease(
  { ttlMs, atMs }: NonNullable<MarkConditions['lease']>,
  nowTtlMs: number,
  nowMs: number | undefined,
): boolean {
  if (ttlMs < 0 || nowTtlMs < 0) return ttlMs !== nowTtlMs;
  if (atMs === undefined || nowMs === undefined) return nowTtlMs > ttlMs;
  return Math.abs(nowMs + nowTtlMs - atMs - ttlMs) > serverToleranceMs;
}
