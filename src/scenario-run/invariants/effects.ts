/**
 * At-most-once invariants for idempotency keys, order closing and stock release. The resource's
 * ledger decides. Two accepted replies can prove a violation, but replies never prove a pass.
 */
import { getOrInsert } from '../../base/domain/get-or-insert.ts';
import type { TimedEvent } from '../../locks/history/model/timed-events.ts';
import { arrived, ledgerReads, rowCounts } from '../../locks/history/model/attempts.ts';
import type { Checker } from './checker.ts';
import { count, perLock, type Findings } from './conclude.ts';
import type { Attempt, IndexedLock } from '../../locks/history/model/history.ts';
import { lastSeq } from '../../locks/history/model/witness.ts';

/** The field that identifies a counted item, and an optional business step to filter by. */
interface Counted {
  readonly noun: string;
  readonly field: 'effectId' | 'subject';
  readonly business?: string;
}

export const effectAtMostOnce = onceChecker(
  'effect-at-most-once',
  'each effect ID is applied at most once',
  { noun: 'effect', field: 'effectId' },
);

export const orderClosedOnce = onceChecker('order-closed-once', 'no order is closed twice', {
  noun: 'order',
  field: 'subject',
  business: 'close-order',
});

export const stockReleasedOnce = onceChecker('stock-released-once', 'no stock is released twice', {
  noun: 'item',
  field: 'subject',
  business: 'release-stock',
});

/**
 * All events for one key, or just its attempt if there is only one and its outcome is known. Such
 * an attempt cannot be a violation, and is by far the most common case.
 */
type Subject = Attempt | Mentions;

/** `reads` are the complete readings of its lock's ledgers. */
interface Mentions {
  readonly attempts: Attempt[];
  readonly rows: TimedEvent<'observation'>[];
  readonly reads: readonly TimedEvent<'observation'>[];
}

function onceChecker(name: string, title: string, counted: Counted): Checker {
  return {
    name,
    title,
    allowsForSkew: true,
    check: (history, spec) => perLock(history, spec, (lock) => judgeOnce(lock, counted)),
  };
}

function judgeOnce(lock: IndexedLock, what: Counted): Findings {
  const { noun } = what;
  const subjects = collect(lock, what);
  let exercised = 0;
  let violation: Findings['violation'];
  let doubt: string | undefined;
  for (const [key, subject] of subjects) {
    if (!('attempts' in subject)) continue;
    const tries = subject.attempts.filter(arrived).length;
    exercised += Math.max(0, tries - 1);
    const twice = countedTwice(subject);
    if (twice !== undefined) {
      violation ??= {
        witness: twice.slice(0, 2),
        note: `${noun} "${key}" was applied ${twice.length} times`,
      };
    } else if (tries > 1 || subject.attempts.some(({ fate }) => fate === 'maybe')) {
      doubt ??= unsettled(noun, key, subject);
    }
  }
  return {
    violation,
    doubt,
    onlyUnobserved: true,
    exercised,
    held: `${count(subjects.size, noun)}, ${count(exercised, 'further attempt')}, none applied twice`,
    idle:
      subjects.size === 0
        ? `the history has no ${noun} operation that this invariant checks`
        : `each ${noun} was attempted only once, so duplicates were not tested`,
  };
}

function collect(lock: IndexedLock, { field, business }: Counted): ReadonlyMap<string, Subject> {
  const subjects = new Map<string, Subject>();
  const reads = ledgerReads(lock);
  const keyOf = (row: TimedEvent<'invoke' | 'observation'>): string | undefined =>
    business === undefined || row.business === business ? row[field] : undefined;
  const at = (key: string): Mentions => {
    const seen = subjects.get(key);
    if (seen !== undefined && 'attempts' in seen) return seen;
    const mentions = { attempts: seen === undefined ? [] : [seen], rows: [], reads };
    subjects.set(key, mentions);
    return mentions;
  };
  for (const attempt of lock.attempts) {
    const { invoke } = attempt.operation;
    const key = keyOf(invoke);
    if (key === undefined) continue;
    if (attempt.fate !== 'maybe' && !subjects.has(key)) subjects.set(key, attempt);
    else at(key).attempts.push(attempt);
  }
  for (const fact of lock.observations) {
    const key = fact.fact === 'effect-row' && rowCounts(fact) ? keyOf(fact) : undefined;
    if (key !== undefined) at(key).rows.push(fact);
  }
  return subjects;
}

/** Finds two rows in one ledger reading or, without a ledger, two accepted replies. */
function countedTwice(subject: Mentions): readonly number[] | undefined {
  const rows = distinctRows(subject);
  if (rows.length > 1) return rows.map(({ seq }) => seq);
  const counted = subject.attempts.filter(({ fate }) => fate === 'counted');
  const first = subject.attempts[0]?.operation.invoke.seq ?? -1;
  if (counted.length < 2 || rows.length > 0 || readAfter(subject, first)) return undefined;
  return counted.map(({ seq }) => seq);
}

/**
 * Deduplicates rows across ledger readings by `order`. Rows without an order are distinct only
 * within one reading, which ends at `read-to-end`.
 */
function distinctRows({ rows, reads }: Mentions): readonly TimedEvent<'observation'>[] {
  const ordered = new Map<bigint, TimedEvent<'observation'>>();
  const byReading = new Map<number | undefined, TimedEvent<'observation'>[]>();
  for (const row of rows) {
    if (row.order !== undefined) {
      if (!ordered.has(row.order)) ordered.set(row.order, row);
      continue;
    }
    const reading = reads.find(({ seq }) => seq > row.seq)?.seq;
    getOrInsert(byReading, reading, () => []).push(row);
  }
  return [[...ordered.values()], ...byReading.values()].reduce((max, next) =>
    next.length > max.length ? next : max,
  );
}

/** Explains an inconclusive verdict: the ledger was not read afterward, or does not resolve it. */
function unsettled(noun: string, key: string, subject: Mentions): string | undefined {
  const { attempts, rows } = subject;
  const lastReply = attempts.reduce(
    (latest, { operation }) => Math.max(latest, lastSeq(operation)),
    -1,
  );
  if (!readAfter(subject, lastReply) && !rows.some(({ seq }) => seq > lastReply)) {
    return `${noun} "${key}": the resource's write log was not read after the last attempt`;
  }
  if (attempts.some(({ fate }) => fate === 'maybe')) {
    return `possible violation: ${noun} "${key}" has an attempt with an unknown outcome`;
  }
  const counted = attempts.filter(({ fate }) => fate === 'counted').length;
  return counted > 1
    ? `${noun} "${key}": the replies disagree with the resource's write log`
    : undefined;
}

/** Whether the resource's ledger was read to its end after `seq`. */
function readAfter({ attempts, reads }: Mentions, seq: number): boolean {
  const resource = attempts[0]?.operation.invoke.resource;
  return reads.some(
    (read) => read.seq > seq && (resource === undefined || read.resource === resource),
  );
}
