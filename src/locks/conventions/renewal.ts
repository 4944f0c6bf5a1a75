/** When a lock library renews, and how long a lease must be observed before silence is evidence. */
import { formatDuration } from '../../base/domain/duration.ts';
import { known, partial, unknown, type Known } from '../../base/domain/known.ts';
import type { Recognition } from '../model/lock.ts';

/**
 * `never`: the library cannot extend a lease. `unknown`: the application decides when, or the
 * library is not known.
 */
export type RenewalPolicy = RenewalSchedule | 'never' | 'unknown';

/** The timer with which a library renews. */
export interface RenewalSchedule {
  /** The library renews when this fraction of the lease has elapsed. */
  readonly afterFraction: number;
  /** A longer lease may have been set by the caller, in which case the library never renews it. */
  readonly maxLeaseMs?: number;
  /** Some holders never renew, and the record does not show which. */
  readonly mayBeFixedLease?: true;
  /** Applications also renew at other times. A release waits for this point, but silence proves nothing. */
  readonly isOnlyUsual?: true;
}

export const everyThird: RenewalSchedule = { afterFraction: 1 / 3 };
export const everyHalf: RenewalSchedule = { afterFraction: 1 / 2 };
/** For a format that many clients write, of which only some renew. */
export const everyThirdOrNever: RenewalSchedule = { ...everyThird, mayBeFixedLease: true };
export const redissonWatchdog: RenewalSchedule = {
  ...everyThirdOrNever,
  maxLeaseMs: 30_000,
};

/** A ZooKeeper client pings after a third of its session timeout, whichever recipe uses it. */
export const sessionPings: RenewalSchedule = { afterFraction: 1 / 3 };
/** `KeepAliveLockProvider` is optional, and `LockExtender` extends at any time. */
export const shedLockKeepAlive: RenewalSchedule = usuallyAfter(1 / 2);

/** The points at which known libraries renew. The latest is that of node-redlock, just before expiry. */
export const anyRenewalFractions: readonly number[] = [1 / 3, 1 / 2, 2 / 3, 0.8, 1];

export function usuallyAfter(afterFraction: number): RenewalSchedule {
  return { afterFraction, isOnlyUsual: true };
}

/** The schedule by which a missing renewal is evidence about the holder, if there is one. */
export function bindingSchedule(renewal: RenewalPolicy | undefined): RenewalSchedule | undefined {
  return typeof renewal === 'object' && renewal.isOnlyUsual !== true ? renewal : undefined;
}

/**
 * Time until a renewal is overdue: halfway between the library's renewal point and expiry. Without
 * `grantedMs`, the TTL is a lower bound of the lease, which can only make the result longer.
 */
export function overdueAfterMs(
  schedule: RenewalSchedule | undefined,
  { confidence, forced }: Pick<Recognition, 'confidence' | 'forced'>,
  { ttlMs, grantedMs }: { readonly ttlMs: number; readonly grantedMs: number | undefined },
): Known<number> {
  if (schedule === undefined || (confidence !== 'high' && !forced)) {
    return unknown(
      'the client’s renewal schedule is unknown, and some clients renew just before expiry',
    );
  }
  const { afterFraction, maxLeaseMs = Infinity } = schedule;
  const leaseMs = grantedMs ?? ttlMs;
  if (leaseMs > maxLeaseMs) {
    return unknown(
      `the library does not renew explicitly set leases, and a lease longer than ${formatDuration(maxLeaseMs)} may be one`,
    );
  }
  const overdueTtlMs = (leaseMs * (1 - afterFraction)) / 2;
  const waitMs = Math.max(0, Math.ceil(Math.min(ttlMs, leaseMs) - overdueTtlMs));
  return grantedMs === undefined
    ? partial(waitMs, 'the lease length is not stored: it is at least the observed TTL')
    : known(waitMs);
}

/** The points at which the libraries that fit a record may renew. Empty if none of them ever does. */
export function renewalFractionsOf(
  libraries: readonly { readonly renewal: RenewalPolicy }[],
): readonly number[] {
  const fractions = libraries.flatMap(({ renewal }) => {
    if (renewal === 'never') return [];
    return renewal === 'unknown' ? anyRenewalFractions : [renewal.afterFraction];
  });
  return [...new Set(fractions)];
}
