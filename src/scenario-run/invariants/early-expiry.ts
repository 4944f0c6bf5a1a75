/**
 * The service keeps a grant until the deadline that it acknowledged. Mutual exclusion can miss a lease
 * that ends early, because a holder that learns of its loss no longer counts as one.
 */
import type { HistoryGrant, IndexedLock } from '../../locks/history/model/history.ts';
import type { Checker } from './checker.ts';
import { count, formatNs, perLock, type Findings } from './conclude.ts';
import { grantName } from '../../locks/history/model/witness.ts';

export const noEarlyExpiry: Checker = {
  name: 'no-early-expiry',
  title: 'the service ends no grant before the deadline of its last acknowledged renewal',
  // Many scenarios remove a lock on purpose.
  onRequest: true,
  check: (history, spec) => perLock(history, spec, judge),
};

/** Allows for the rounding of a TTL, and for clocks that run at slightly different rates. */
const toleranceNs = 50e6;
const endingCauses: readonly unknown[] = ['expired', 'removed-early', 'session-ended'];

function dueNs({ validUntilNs, release }: HistoryGrant): number {
  return Math.min(validUntilNs - toleranceNs, release?.startNs ?? Infinity);
}

function judge(lock: IndexedLock): Findings {
  const leased = lock.grants.filter(
    ({ owner, validUntilNs }) => owner !== undefined && validUntilNs < Infinity,
  );
  const byOwner = new Map(leased.map((grant) => [grant.owner, grant]));
  const extended = new Set<HistoryGrant>();
  let violation: Findings['violation'];
  for (const seen of lock.observations) {
    const grant = byOwner.get(seen.owner);
    const atNs = seen.timeNs;
    if (grant === undefined || atNs < grant.grantedNs) continue;
    if (seen.fact === 'lock-state' && atNs > grant.grantedNs + (grant.leaseMs ?? Infinity) * 1e6)
      extended.add(grant);
    if (!endingCauses.includes(seen.cause) || atNs >= dueNs(grant)) continue;
    violation ??= {
      witness: [grant.lossSeq ?? [], seen.seq].flat(),
      note: `the service ended ${grantName(grant)} at least ${formatNs(grant.validUntilNs - atNs)} before its deadline, after ${count(grant.renewals.length, 'acknowledged renewal')}`,
    };
  }
  const unconfirmed = leased.find((grant) => grant.lossNs < dueNs(grant));
  return {
    violation,
    doubt:
      unconfirmed &&
      `${grantName(unconfirmed)} was reported as lost before its deadline, but the service was not seen to end it that early`,
    exercised: extended.size,
    held: `${count(extended.size, 'grant')} outlasted the first lease, and none ended early`,
    idle: 'no grant was seen on the service after its first lease',
  };
}
