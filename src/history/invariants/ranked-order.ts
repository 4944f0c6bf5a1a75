/**
 * The fenced register, exactly: accepted writes have a forced order (by rank: token, attempt or
 * grant), and this finds a pair that surely took effect against it. One sort and one sweep.
 */
import type { ExactNumber } from '../model/event-table.ts';
import type { Attempt } from '../model/history.ts';

/** Token, attempt or place of the grant: smaller is older. */
export type RankOf = (attempt: Attempt) => ExactNumber;

export interface Inversion {
  /** The newer one, accepted first. */
  readonly newer: Attempt;
  /** The older one, accepted after it. */
  readonly older: Attempt;
}

/** An older write surely accepted after a newer one, by real time or by the resource's versions. */
export function findInversion(attempts: readonly Attempt[], rankOf: RankOf): Inversion | undefined {
  if (rises(attempts, rankOf)) return undefined;
  return byVersion(attempts, rankOf) ?? byTime(attempts, rankOf, surely);
}

/**
 * Two attempts of which the older may have been accepted after the newer, because a reply was lost:
 * that one may have arrived as soon as it was sent, or at any time since.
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

/** Since when an attempt had taken effect, and until when it had not. */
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
 * Whether ranks and versions rise along the invocations, as they do where nothing went wrong. Then
 * nothing newer was over before something older began, and no version is against the ranks.
 */
function rises(attempts: readonly Attempt[], rankOf: RankOf): boolean {
  let rank: ExactNumber = -Infinity;
  let version: ExactNumber = -Infinity;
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

/** In rank order, a newer write that was done while an older one was still pending. */
function byTime(
  attempts: readonly Attempt[],
  rankOf: RankOf,
  { doneNs, pendingNs }: Effect,
): Inversion | undefined {
  const sorted = [...attempts].sort((a, b) => compare(rankOf(a), rankOf(b)));
  let latest: Attempt | undefined; // pending longest, of all smaller ranks
  let same: Attempt | undefined; // and of this rank
  let rank: ExactNumber | undefined;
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
  const highest = new Map<number, Attempt>();
  for (const attempt of versioned) {
    const top = highest.get(attempt.row);
    if (top !== undefined && rankOf(attempt) < rankOf(top)) return { newer: top, older: attempt };
    if (top === undefined || rankOf(attempt) > rankOf(top)) highest.set(attempt.row, attempt);
  }
  return undefined;
}

/** For `sort`: bigints cannot be subtracted into a number safely. */
export function compare(a: ExactNumber, b: ExactNumber): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
