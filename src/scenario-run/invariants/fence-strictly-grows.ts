/**
 * Fencing tokens strictly increase across a lock's grants: in real time, across disjoint holds, and
 * in the service's own order if it reports one. A renewal keeps its token.
 */
import type { ClockSkew } from '../../locks/history/model/clock-skew.ts';
import type { TimedEvent } from '../../locks/history/model/timed-events.ts';
import type { Checker } from './checker.ts';
import { count, perLock, type Findings } from './conclude.ts';
import type { HistoryGrant, IndexedLock } from '../../locks/history/model/history.ts';
import { findOverlap, holdOf } from '../../locks/history/model/holds.ts';
import { compare, type Rank } from './ranked-order.ts';
import { grantName, lastSeq } from '../../locks/history/model/witness.ts';

type Violation = NonNullable<Findings['violation']>;

export const fenceStrictlyGrows: Checker = {
  name: 'fence-strictly-grows',
  title: 'each grant carries a larger fencing token than every grant before it',
  allowsForSkew: true,
  check: (history, spec) => perLock(history, spec, (lock) => judge(lock, history.skew)),
};

function judge(lock: IndexedLock, skew: ClockSkew): Findings {
  // Shared holds are unordered, so only exclusive ones are compared.
  const exclusive = lock.grants.filter(({ sharing }) => sharing === undefined);
  const fenced = exclusive.filter(({ fence }) => fence !== undefined);
  const observed = lock.observations.filter(
    (fact) => fact.fact === 'grant' && fact.fence !== undefined && !lock.shared,
  );
  const missing = fenced.length > 0 && fenced.length < exclusive.length;
  const grants = Math.max(fenced.length, observed.length);
  return {
    violation:
      (rise(fenced) ? undefined : againstOrder(fenced, skew)) ??
      againstServiceOrder(observed) ??
      changedByRenewal(fenced),
    doubt: missing ? 'some grants have a fencing token and others do not' : undefined,
    exercised: Math.max(0, grants - 1),
    held: `${count(grants, 'token')}, each larger than the one before`,
    idle:
      grants === 0
        ? `no ${lock.shared ? 'exclusive ' : ''}grant has a fencing token`
        : 'only one fencing token was issued, so there is nothing to compare',
  };
}

/** Fast path: tokens that increase in reply order pass every check in `againstOrder`. */
function rise(grants: readonly HistoryGrant[]): boolean {
  let last: Rank = -Infinity;
  for (const grant of grants) {
    if (token(grant) <= last) return false;
    last = token(grant);
  }
  return true;
}

function againstOrder(grants: readonly HistoryGrant[], skew: ClockSkew): Violation | undefined {
  return (
    duplicate(grants) ??
    skew.findCertain(
      grants,
      ({ proof }) => proof.invoke.seq,
      (some, marginNs) => againstRealTime(some, marginNs) ?? alongHolds(some, marginNs),
    )
  );
}

/** Finds two grants with one token, whose holders the resource cannot distinguish. */
function duplicate(grants: readonly HistoryGrant[]): Violation | undefined {
  const byFence = new Map<Rank, HistoryGrant>();
  for (const grant of grants) {
    const twin = byFence.get(token(grant));
    if (twin !== undefined) return against(twin, grant);
    byFence.set(token(grant), grant);
  }
  return undefined;
}

/** An acquire's token must exceed that of every acquire that completed before it was invoked. */
function againstRealTime(grants: readonly HistoryGrant[], marginNs: number): Violation | undefined {
  const invocations = [...grants].sort((a, b) => a.startNs - b.startNs);
  let replied = 0;
  let largest: HistoryGrant | undefined;
  for (const grant of invocations) {
    for (let next = grants[replied]; next !== undefined; next = grants[replied]) {
      if (next.grantedNs + marginNs >= grant.startNs) break;
      if (token(next) > token(largest)) largest = next;
      replied += 1;
    }
    if (largest !== undefined && token(largest) >= token(grant)) return against(largest, grant);
  }
  return undefined;
}

/**
 * Disjoint holds are ordered by their replies, even if their acquires overlapped. Skew explains a
 * smaller token only if it can move that whole hold before the other.
 */
function alongHolds(grants: readonly HistoryGrant[], marginNs: number): Violation | undefined {
  const held = grants.filter((grant) => grant.endNs > grant.grantedNs);
  if (findOverlap(held.map((grant) => holdOf(grant, grant.endNs))) !== undefined) return undefined;
  let previous: HistoryGrant | undefined;
  for (const grant of held) {
    if (
      previous !== undefined &&
      token(previous) >= token(grant) &&
      previous.grantedNs + marginNs < grant.endNs
    )
      return against(previous, grant);
    previous = grant;
  }
  return undefined;
}

function againstServiceOrder(
  observed: readonly TimedEvent<'observation'>[],
): Violation | undefined {
  const ordered = observed
    .flatMap(({ order, fence, epoch, owner, seq }) =>
      order === undefined || fence === undefined ? [] : [{ order, fence, epoch, owner, seq }],
    )
    .sort((a, b) => compare(a.order, b.order) || a.seq - b.seq);
  const last = new Map<string | undefined, (typeof ordered)[number]>();
  for (const grant of ordered) {
    const before = last.get(grant.epoch);
    // The same record listed again by a later reading is not another grant.
    const again = before?.order === grant.order && before.owner === grant.owner;
    if (before !== undefined && !again && before.fence >= grant.fence) {
      return {
        witness: [before.seq, grant.seq],
        note: `the fencing token did not increase: the lock service granted ${before.fence}, then ${grant.fence}`,
      };
    }
    last.set(grant.epoch, grant);
  }
  return undefined;
}

function changedByRenewal(grants: readonly HistoryGrant[]): Violation | undefined {
  for (const grant of grants) {
    const changed = grant.renewals.find(
      ({ complete }) => ![undefined, grant.fence].includes(complete?.fence),
    );
    if (changed === undefined) continue;
    return {
      witness: [lastSeq(grant.proof), lastSeq(changed)],
      note: `a renewal must keep the same fencing token, but the renewal by ${grantName(grant)} returned token ${changed.complete?.fence ?? ''}`,
    };
  }
  return undefined;
}

function against(before: HistoryGrant, after: HistoryGrant): Violation {
  return {
    witness: [lastSeq(before.proof), lastSeq(after.proof)],
    note: `${grantName(after)} was granted after ${grantName(before)}`,
  };
}

function token(grant: HistoryGrant | undefined): Rank {
  return grant?.fence ?? -1;
}
