/**
 * Checks that no write with an older token is accepted after a newer one (a fenced register). An
 * unexplained refusal affects only availability, so it is reported as a remark.
 */
import type { ClockSkew } from '../../locks/history/model/clock-skew.ts';
import type { Checker } from './checker.ts';
import { count, perLock, type Findings } from './conclude.ts';
import type { Attempt, IndexedLock } from '../../locks/history/model/history.ts';
import {
  compare,
  findInversion,
  findPossibleInversion,
  sentOutOfOrder,
  type Rank,
} from './ranked-order.ts';

export const noStaleWriteAccepted: Checker = {
  name: 'no-stale-write-accepted',
  title: 'the resource accepts no write with an older token after a newer one',
  allowsForSkew: true,
  check: (history, spec) => perLock(history, spec, (lock) => judge(lock, history.skew)),
};

function judge(lock: IndexedLock, skew: ClockSkew): Findings {
  const { attempts } = lock;
  const rows = rowsOf(attempts);
  let exercised = 0;
  let falseRefusals = 0;
  let doubt: string | undefined;
  let violation: Findings['violation'];
  for (const written of rows.values()) {
    // The only possible finding for a single write is an unexplained refusal.
    if (!('push' in written) && written.fate !== 'refused') continue;
    const row = [written].flat();
    violation ??= staleIn(row, skew) ?? sharedToken(row);
    doubt ??= possiblyStale(row) ?? possiblyShared(row);
    const refusals = explainRefusals(row);
    exercised += refusals.stale;
    falseRefusals += refusals.unexplained;
  }
  const unfenced = attempts.length > 0 && rows.size === 0;
  return {
    violation,
    doubt,
    onlyUnobserved: doubt !== undefined && ![...rows.values()].some(isSuspect),
    exercised,
    held: `${count(exercised, 'older write')} arrived after a newer one, and each was refused`,
    idle: unfenced
      ? 'the writes have no fencing token'
      : 'no write with an older fencing token arrived after a newer one had been accepted',
    remarks:
      falseRefusals === 0
        ? []
        : [`${count(falseRefusals, 'refusal')} as stale, although no newer write was recorded`],
  };
}

function isSuspect(written: Attempt | readonly Attempt[]): boolean {
  const row = [written].flat();
  return sentOutOfOrder(row, tokenOf) || possiblyShared(row) !== undefined;
}

/** Groups the writes that have a token by row. */
function rowsOf(attempts: readonly Attempt[]): ReadonlyMap<string, Attempt | Attempt[]> {
  const rows = new Map<string, Attempt | Attempt[]>();
  for (const attempt of attempts) {
    if (attempt.token === undefined) continue;
    const seen = rows.get(attempt.row);
    if (seen === undefined) rows.set(attempt.row, attempt);
    else if ('push' in seen) seen.push(attempt);
    else rows.set(attempt.row, [seen, attempt]);
  }
  return rows;
}

function tokenOf({ token }: Attempt): Rank {
  return token ?? -1;
}

function staleIn(row: readonly Attempt[], skew: ClockSkew): Findings['violation'] {
  const found = findInversion(
    row.filter(({ fate }) => fate === 'counted'),
    tokenOf,
    skew,
  );
  if (found === undefined) return undefined;
  const { newer, older } = found;
  return {
    witness: [newer.seq, older.seq],
    note: `token ${tokenOf(older)} of ${who(older)} was accepted after token ${tokenOf(newer)} of ${who(newer)}`,
  };
}

/** Finds two owners with the same token, which the resource cannot distinguish. */
function sharedToken(row: readonly Attempt[]): Findings['violation'] {
  const pair = underOneToken(row.filter(({ fate }) => fate === 'counted'));
  if (pair === undefined) return undefined;
  const [first, second] = pair;
  return {
    witness: [first.seq, second.seq],
    note: `token ${tokenOf(first)} was accepted from ${who(first)} and from ${who(second)}`,
  };
}

function possiblyShared(row: readonly Attempt[]): string | undefined {
  const pair = underOneToken(row.filter(({ fate }) => fate === 'counted' || fate === 'maybe'));
  if (pair === undefined) return undefined;
  const [first, second] = pair;
  return `possible violation: token ${tokenOf(first)} may have been accepted from ${who(first)} and from ${who(second)}: ${unsettled}`;
}

/** Returns the first two attempts with the same token and different owners. */
function underOneToken(accepted: readonly Attempt[]): readonly [Attempt, Attempt] | undefined {
  const byToken = new Map<Rank, Attempt>();
  for (const one of accepted) {
    const first = byToken.get(tokenOf(one));
    if (first === undefined) byToken.set(tokenOf(one), one);
    else if (ownerOf(first) !== ownerOf(one)) return [first, one];
  }
  return undefined;
}

const unsettled = "a reply was lost, and the resource's write log does not show the outcome";

function possiblyStale(row: readonly Attempt[]): string | undefined {
  const found = findPossibleInversion(row, tokenOf);
  if (found === undefined) return undefined;
  const { newer, older } = found;
  return `possible violation: token ${tokenOf(older)} of ${who(older)} may have been accepted after token ${tokenOf(newer)} of ${who(newer)}: ${unsettled}`;
}

/**
 * A refusal of token t needs a write with a larger token (or the same one of another owner),
 * accepted or possibly accepted, that was invoked before the refusal's reply.
 */
function explainRefusals(row: readonly Attempt[]): { stale: number; unexplained: number } {
  const sorted = [...row].sort((a, b) => compare(tokenOf(b), tokenOf(a)));
  let stale = 0;
  let unexplained = 0;
  let earliest = { startNs: Infinity, sure: Infinity };
  let pending = earliest;
  let rank: Rank | undefined;
  for (const attempt of sorted) {
    const token = tokenOf(attempt);
    if (token !== rank) [earliest, rank] = [pending, token];
    const { startNs, replyNs, complete } = attempt.operation;
    if (attempt.fate === 'counted' || attempt.fate === 'maybe') {
      pending = {
        startNs: Math.min(pending.startNs, startNs),
        sure: attempt.fate === 'counted' ? Math.min(pending.sure, startNs) : pending.sure,
      };
    }
    if (attempt.fate !== 'refused') continue;
    if (earliest.sure < replyNs) stale += 1;
    else if ((complete?.code ?? '').startsWith('stale') && earliest.startNs >= replyNs) {
      unexplained += 1;
    }
  }
  return { stale, unexplained };
}

function ownerOf({ owner, operation }: Attempt): string {
  return owner ?? operation.invoke.worker;
}

function who({ operation }: Attempt): string {
  return operation.invoke.worker;
}
