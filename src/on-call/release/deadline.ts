/** Detects a renewal from two reads of a grant, without polling in between. */
import type { LockSnapshot } from '../../locks/model/lock.ts';
import { watchedLease } from '../../locks/model/lock-now.ts';
import type { Lease, RenewalSample } from '../../locks/model/lease.ts';
import {
  deadlineMove,
  resolutionMsOf,
  ttlReading,
  type DeadlineMove,
  type ReadTime,
} from '../../locks/model/renewal.ts';
import { known, partial, unknown } from '../../base/domain/known.ts';
import { periodWords } from '../../locks/model/liveness.ts';

/** Two reads that leave more room for a renewal than this are no evidence of silence. */
const maxHiddenMoveMs = 2200;

/** Undefined if either read has no TTL. `before` is known to have been read by `readAtMs`. */
export function leaseMove(
  before: Lease,
  readAtMs: number,
  now: Lease,
  read: ReadTime,
): DeadlineMove | undefined {
  if (before.kind !== 'ttl' || now.kind !== 'ttl') return undefined;
  const first = ttlReading(before, { fromMs: readAtMs, toMs: readAtMs });
  const second = ttlReading(now, read);
  return first && second
    ? deadlineMove(first, second)
    : { kind: 'reset', minMs: -Infinity, maxMs: Infinity };
}

/** An etcd election resets every lease, so the deadline then moves without a renewal. */
export function isAcrossElection(before: Lease, now: Lease): boolean {
  return leaseMove(before, 0, now, { fromMs: 0, toMs: 0 })?.kind === 'reset';
}

/**
 * Two reads of one grant as an observation. Undefined if their TTLs cannot be compared, or if the
 * second was so slow that it could hide a renewal.
 */
export function compareReads(
  before: LockSnapshot,
  readAtMs: number,
  now: LockSnapshot,
  sentAtMs: number,
  receivedAtMs: number,
): RenewalSample | undefined {
  const [earlier, lease] = [watchedLease(before), watchedLease(now)];
  const move = leaseMove(earlier, readAtMs, lease, { fromMs: sentAtMs, toMs: receivedAtMs });
  if (earlier.kind !== 'ttl' || lease.kind !== 'ttl' || move === undefined || move.kind === 'reset')
    return undefined;
  const windowMs = sentAtMs - readAtMs;
  const period = periodWords(windowMs);
  const twice = 'the lease was read only twice';
  const { ttlMs, epoch } = lease;
  const base = {
    windowMs,
    neededMs: unknown(`${twice}, which is too few to detect a missed renewal`),
    observations: [{ atMs: sentAtMs, ttlMs, incarnation: now.identity?.expect, epoch }],
  };
  if (move.kind !== 'renewed') {
    return ttlMs > 0 && move.maxMs > maxHiddenMoveMs + resolutionMsOf(lease)
      ? undefined
      : { ...base, renewals: known(0), outcome: 'not-renewed', note: `no renewal ${period}` };
  }
  const intervalMs = ttlMs + windowMs - earlier.ttlMs;
  return {
    ...base,
    renewals: partial(1, twice),
    lastRenewal: { afterMs: readAtMs, beforeMs: sentAtMs, intervalMs },
    outcome: 'renewed',
    note: `renewed ${period}`,
  };
}
