/**
 * Exact check of a fenced register. Accepted writes must follow rank order (token, attempt or
 * grant). One sort and one sweep find a pair that definitely took effect out of order.
 */
import type { ClockSkew } from '../../locks/history/model/clock-skew.ts';
import type { Attempt } from '../../locks/history/model/history.ts';

/** A token, an attempt number or a grant index. Smaller is older. */
export type Rank = number | bigint;
export type RankOf = (attempt: Attempt) => Rank;

export interface Inversion {
  /** The newer write, accepted first. */
  readonly newer: Attempt;
  /** The older write, accepted later. */
  readonly older: Attempt;
}

/** Finds an older write definitely accepted after a newer one, by real time or resource version. */
export function findInversion(
  attempts: readonly Attempt[],
  rankOf: RankOf,
  skew: ClockSkew,
): Inversion | undefined {
  if (rises(attempts, rankOf)) return undefined;
  return (
    byVersion(attempts, rankOf) ??
    skew.findCertain(
      attempts,
      ({ operation }) => operation.invoke.seq,
      (some, marginNs) =>
        byTime(some, rankOf, { ...surely, doneNs: (one) => surely.doneNs(one) + marginNs }),
    )
  );
}

/**
 * Finds an older attempt that may have been accepted after a newer one. An attempt whose reply was
 * lost may have arrived at any time after it was sent.
 */
export function findPossibleInversion(
  attempts: readonly Attempt[],
  rankOf: RankOf,
): Inversion | undefined {
  if (!attempts.some(({ fate }) => fate === 'maybe')) return undefined;
  const accepted = attempts.filter(({ fate }) => fate === 'counted' || fate === 'maybe');
  return byTime(accepted, rankOf, possibly);
}

/**
 * Whether an older attempt that may have been accepted was sent after a newer one. If not, an
 * inversion requires a request that was delayed in the network.
 */
export function sentOutOfOrder(attempts: readonly Attempt[], rankOf: RankOf): boolean {
  const accepted = attempts.filter(({ fate }) => fate === 'counted' || fate === 'maybe');
  const sent: Effect = { doneNs: possibly.doneNs, pendingNs: surely.pendingNs };
  return byTime(accepted, rankOf, sent) !== undefined;
}

/** An attempt took effect by `doneNs`, and had not taken effect before `pendingNs`. */
interface Effect {
  readonly doneNs: (attempt: Attempt) => number;
  readonly pendingNs: (attempt: Attempt) => number;
}

const surely: Effect = {
  doneNs: ({ operation }) => operation.replyNs,
  pendingNs: ({ operation }) => operation.startNs,
};

const possibly: Effect = {
  doneNs: ({ fate, operation }) => (fate === 'maybe' ? operation.startNs : operation.replyNs),
  pendingNs: ({ fate, operation }) => (fate === 'maybe' ? Infinity : operation.startNs),
};

/**
 * Whether ranks and versions never decrease in invocation order. This is the normal case, and it
 * rules out inversions by time and by version.
 */
function rises(attempts: readonly Attempt[], rankOf: RankOf): boolean {
  let rank: Rank = -Infinity;
  let version: Rank = -Infinity;
  let startNs = -Infinity;
  for (const attempt of attempts) {
    const next = rankOf(attempt);
    if (next < rank || attempt.operation.startNs < startNs) return false;
    if (attempt.version !== undefined) {
      if (attempt.version < version) return false;
      version = attempt.version;
    }
    rank = next;
    startNs = attempt.operation.startNs;
  }
  return true;
}

/** Finds a newer write that completed while an older one was still pending. */
function byTime(
  attempts: readonly Attempt[],
  rankOf: RankOf,
  { doneNs, pendingNs }: Effect,
): Inversion | undefined {
  const sorted = [...attempts].sort((a, b) => compare(rankOf(a), rankOf(b)));
  let latest: Attempt | undefined; // pending longest, of all smaller ranks
  let same: Attempt | undefined; // and of this rank
  let rank: Rank | undefined;
  for (const attempt of sorted) {
    if (rankOf(attempt) !== rank) {
      if (same !== undefined && (latest === undefined || pendingNs(same) > pendingNs(latest))) {
        latest = same;
      }
      same = undefined;
      rank = rankOf(attempt);
    }
    if (latest !== undefined && doneNs(attempt) < pendingNs(latest)) {
      return { newer: attempt, older: latest };
    }
    if (same === undefined || pendingNs(attempt) > pendingNs(same)) same = attempt;
  }
  return undefined;
}

/** Versions compare only within one row. */
function byVersion(attempts: readonly Attempt[], rankOf: RankOf): Inversion | undefined {
  const versioned = attempts.filter(({ version }) => version !== undefined);
  versioned.sort((a, b) => compare(a.version ?? 0, b.version ?? 0));
  const highest = new Map<string, Attempt>();
  for (const attempt of versioned) {
    const top = highest.get(attempt.row);
    if (top !== undefined && rankOf(attempt) < rankOf(top)) return { newer: top, older: attempt };
    if (top === undefined || rankOf(attempt) > rankOf(top)) highest.set(attempt.row, attempt);
  }
  return undefined;
}

/** For `sort`: bigints cannot be subtracted into a number safely. */
export function compare(a: Rank, b: Rank): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
