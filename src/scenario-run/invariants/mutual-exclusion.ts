/**
 * Mutual exclusion at three levels: `service` (grants never overlap), `effect` (accepted writes
 * follow the order of the grants) and `belief` (no two workers believe that they hold the lock; a
 * paused worker is expected to violate this). Comparing definite holds is exact for owner-aware
 * locks: if none overlap, placing each acquire at its reply and each release at its invocation
 * gives a valid order.
 */
import type { ClockSkew } from '../../locks/history/model/clock-skew.ts';
import { UsageError } from '../../base/domain/errors.ts';
import { arrived } from '../../locks/history/model/attempts.ts';
import type { Checker } from './checker.ts';
import { count, perLock, type Findings } from './conclude.ts';
import type {
  Attempt,
  HistoryGrant,
  HistoryIndex,
  IndexedLock,
} from '../../locks/history/model/history.ts';
import { isBusy } from './false-busy.ts';
import {
  areApart,
  findOverlap,
  findOverlapBeyond,
  holdOf,
  narrowHolds,
  recordIdentity,
  sightings,
  type Hold,
} from '../../locks/history/model/holds.ts';
import {
  findCrowd,
  findIntrusion,
  permitLimit,
  sharedHolds,
  type SharedHold,
} from '../../locks/history/model/shared-holds.ts';
import {
  findInversion,
  findPossibleInversion,
  sentOutOfOrder,
  type Inversion,
  type Rank,
} from './ranked-order.ts';
import { grantName } from '../../locks/history/model/witness.ts';

type Judge = (lock: IndexedLock, history: HistoryIndex) => Findings;

export const mutualExclusion: Checker = {
  name: 'mutual-exclusion',
  title: 'no two holders overlap, according to the service, the accepted writes or the workers',
  levels: ['service', 'effect', 'belief'],
  allowsForSkew: true,
  check(history, spec) {
    const level = spec.level ?? 'service';
    const judge = levels.get(level);
    if (judge === undefined) {
      throw new UsageError(`mutual-exclusion has no level "${level}"`, {
        code: 'unknown-level',
        hint: `write one of ${[...levels.keys()].join(', ')}`,
      });
    }
    return perLock(history, { name: spec.name, level }, (lock) => judge(lock, history));
  },
};

/** At the service, a grant lasts until its release, its loss, or the end of its lease. */
function judgeService(lock: IndexedLock, history: HistoryIndex): Findings {
  if (lock.shared)
    return judgeShared(
      lock,
      history.skew,
      ({ endNs }) => endNs,
      'were granted the lock at the same time',
    );
  const pair = areApart(lock.grants)
    ? undefined
    : history.skew.findCertain(
        lock.grants.map((grant) => holdOf(grant, grant.endNs)),
        startSeq,
        findOverlapBeyond,
      );
  const unbounded = lock.grants.some((grant) => grant.validUntilNs === Infinity);
  return {
    violation: pair && overlapOf(pair, 'were granted the lock at the same time'),
    doubt: sightedOverlap(lock),
    exercised: contested(lock),
    held: `${count(lock.grants.length, 'grant')}, none overlapping`,
    idle: `${count(lock.grants.length, 'grant')}, and no workers competed for the lock`,
    remarks: unbounded
      ? ['a lock with an unknown lease is assumed to be held until its release']
      : [],
  };
}

/** A worker's belief lasts from the reply until it releases or is notified of the loss. */
function judgeBelief(lock: IndexedLock, { skew }: HistoryIndex): Findings {
  if (lock.shared)
    return judgeShared(lock, skew, beliefEnd, 'believed that they held the lock at the same time');
  const beliefs = lock.grants.map((grant) => holdOf(grant, beliefEnd(grant)));
  const pair = skew.findCertain(beliefs, startSeq, findOverlapBeyond);
  return {
    violation: pair && overlapOf(pair, 'believed that they held the lock at the same time'),
    exercised: contested(lock),
    held: `${count(lock.grants.length, 'grant')}, none overlapping from the workers' point of view`,
    idle: `${count(lock.grants.length, 'grant')}, and no workers competed for the lock`,
  };
}

function startSeq({ seqs }: Hold): number {
  return seqs[0] ?? 0;
}

function beliefEnd(grant: HistoryGrant): number {
  return Math.min(grant.release?.startNs ?? Infinity, grant.lossNs);
}

/** Readers may overlap, a writer is exclusive, and the permits held never exceed the limit. */
function judgeShared(
  lock: IndexedLock,
  skew: ClockSkew,
  endOf: (grant: HistoryGrant) => number,
  what: string,
): Findings {
  const holds = sharedHolds(lock, endOf);
  const pair = skew.findCertain(holds, startSeq, (some, marginNs) =>
    findIntrusion(narrowHolds(some, marginNs)),
  );
  const limit = permitLimit(lock);
  const permitHolds = holds.filter(({ permits }) => permits > 0);
  const { holds: seenTogether, timesFull } = findCrowd(permitHolds, limit);
  const crowd = seenTogether.length === 0 ? [] : certainCrowd(permitHolds, limit, skew);
  const last = crowd.at(-1);
  const tested = contested(lock) + (limit === Infinity ? 0 : timesFull);
  const kind =
    limit === Infinity ? 'no writer overlapped another holder' : `never above ${limit} permits`;
  return {
    violation:
      (pair && overlapOf(pair, what)) ??
      (last && {
        witness: crowd.map(startSeq),
        note: `${crowd.map(({ name }) => name).join(', ')} ${what}, from ${instant(last.startNs)}: more than ${count(limit, 'permit')}`,
      }),
    exercised: tested,
    held: `${count(lock.grants.length, 'grant')}, ${kind}`,
    idle: `${count(lock.grants.length, 'grant')}, and none that had to wait for another`,
  };
}

function certainCrowd(
  holds: readonly SharedHold[],
  limit: number,
  skew: ClockSkew,
): readonly Hold[] {
  const found = skew.findCertain(holds, startSeq, (some, marginNs) => {
    const crowd = findCrowd(narrowHolds(some, marginNs), limit).holds;
    return crowd.length === 0 ? undefined : crowd;
  });
  return found ?? [];
}

/** Counts signs of contention: handovers to another owner, and refusals if there was a grant. */
function contested(lock: IndexedLock): number {
  let handovers = 0;
  let previous: HistoryGrant | undefined;
  for (const grant of lock.grants) {
    const both = previous?.sharing !== undefined && grant.sharing !== undefined;
    if (previous !== undefined && !both && contender(previous) !== contender(grant)) handovers += 1;
    previous = grant;
  }
  return handovers + (previous === undefined ? 0 : lock.acquires.filter(isBusy).length);
}

function contender({ owner, worker }: HistoryGrant): string {
  return owner ?? worker;
}

function overlapOf(
  [first, second]: readonly [Hold, Hold],
  what: string,
): { witness: readonly number[]; note: string } {
  const endNs = Math.min(first.endNs, second.endNs);
  const end = endNs === Infinity ? 'the end' : instant(endNs);
  return {
    witness: [...first.seqs, ...second.seqs.slice(0, 1)],
    note: `${first.name} and ${second.name} ${what}, from ${instant(second.startNs)} to ${end}`,
  };
}

function instant(ns: number): string {
  return `${(ns / 1e6).toFixed(1)} ms`;
}

/**
 * Observations can reveal a grant whose reply was lost. An overlap that depends on them is
 * inconclusive, never a violation.
 */
function sightedOverlap(lock: IndexedLock): string | undefined {
  const seen = sightings(lock);
  if (seen.length === 0) return undefined;
  // A token from the resource's database is not in the lock's record.
  const storesTokens = lock.observations.some(
    ({ fact, fence }) => fact === 'lock-state' && fence !== undefined,
  );
  const cores = lock.grants.map((grant) =>
    holdOf(grant, grant.endNs, recordIdentity(grant.owner, storesTokens ? grant.fence : undefined)),
  );
  const pair = findOverlap([...cores, ...seen]);
  return (
    pair && `possible violation: ${overlapOf(pair, 'appear to have existed at the same time').note}`
  );
}

/** Detects work of an older grant that was accepted after work of a newer one. */
function judgeEffect(lock: IndexedLock, { skew }: HistoryIndex): Findings {
  // Work under shared holds is unordered.
  const attempts = lock.attempts.filter(({ operation }) => operation.grant?.sharing === undefined);
  // Rank by token, or by grant order if tokens are missing or have gone back.
  const fenced =
    attempts.every(({ token }) => token !== undefined) && !hasLostCounter(attempts, skew);
  const rankOf = ({ token, operation }: Attempt): Rank =>
    (fenced ? token : operation.grant?.index) ?? -1;
  const ranked = fenced ? attempts : attempts.filter(({ operation }) => operation.grant);
  const counted = ranked.filter(({ fate }) => fate === 'counted');
  const found = findInversion(counted, rankOf, skew);
  const possible = found ?? findPossibleInversion(ranked, rankOf);
  const sure = found !== undefined && (fenced || inOrder(found, skew));
  const grants = new Set(ranked.filter(arrived).map(rankOf));
  return {
    violation: sure
      ? {
          witness: [found.newer.seq, found.older.seq],
          note: `a write by the earlier holder ${workerName(found.older)} was accepted after a write by the later holder ${workerName(found.newer)}`,
        }
      : undefined,
    doubt:
      possible &&
      `possible violation: it is not known whether ${workerName(possible.older)} worked after ${workerName(possible.newer)}`,
    onlyUnobserved:
      found === undefined && possible !== undefined && !sentOutOfOrder(ranked, rankOf),
    exercised: Math.max(0, grants.size - 1),
    held: `the resource received writes under ${count(grants.size, 'grant')}, and accepted them in the order of the grants`,
    idle: `fewer than two ${lock.shared ? 'exclusive ' : ''}lock holders wrote to the resource, so no overlap was possible`,
  };
}

/** Whether all work ran under grants, and a later one of those had no larger token than the one before. */
function hasLostCounter(attempts: readonly Attempt[], skew: ClockSkew): boolean {
  const grants = new Set<HistoryGrant>();
  for (const { operation } of attempts) {
    if (operation.grant === undefined) return false;
    grants.add(operation.grant);
  }
  return [...grants]
    .sort((a, b) => a.index - b.index)
    .some((grant, at, sorted) => {
      const { fence = Infinity } = grant;
      const previous = sorted[at - 1];
      return (
        previous?.fence !== undefined && precedes(previous, grant, skew) && fence <= previous.fence
      );
    });
}

function workerName({ operation }: Attempt): string {
  const { grant, invoke } = operation;
  return grant === undefined ? invoke.worker : grantName(grant);
}

function inOrder({ newer, older }: Inversion, skew: ClockSkew): boolean {
  const [earlier, later] = [older.operation.grant, newer.operation.grant];
  return earlier !== undefined && later !== undefined && precedes(earlier, later, skew);
}

/** Whether the earlier grant definitely preceded the request for the later one. */
function precedes(earlier: HistoryGrant, later: HistoryGrant, skew: ClockSkew): boolean {
  const marginNs = skew.betweenNs(earlier.proof.invoke.seq, later.proof.invoke.seq);
  return earlier.grantedNs + marginNs < later.startNs;
}

const levels: ReadonlyMap<string, Judge> = new Map<string, Judge>([
  ['service', judgeService],
  ['effect', judgeEffect],
  ['belief', judgeBelief],
]);
