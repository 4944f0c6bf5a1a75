/**
 * Decides whether a reading shows the same grant as the previous one, and what it adds. The recorder
 * applies these rules to each poll, and a command applies them once more to its own reading.
 */
import { valueOf } from '../../../base/domain/known.ts';
import type { LockSnapshot } from '../../../locks/model/lock.ts';
import { tokenOf } from '../../watch/fence-track.ts';
import { holdersOf } from '../../watch/grant-track.ts';
import {
  compareDeadlines,
  deadlineOf,
  nextDeadline,
  type Deadline,
  type DeadlineChange,
} from './deadlines.ts';
import type { ReadTime } from '../../../locks/model/renewal.ts';
import { shortKey } from './keys.ts';

export interface SummarizedHold {
  readonly owner: string;
  readonly record?: string | undefined;
  readonly token?: string | undefined;
  /** The first and the last reading. */
  readonly sinceMs: number;
  readonly readMs: number;
  readonly sawStart: boolean;
  /** Set if the same owner held the lock before a gap, and nothing shows that this is the same grant. */
  readonly sameOwner?: SameOwner | undefined;
  /** A gap has followed the last reading. */
  readonly isInterrupted?: true | undefined;
  readonly deadline?: Deadline | undefined;
  readonly silentMs: number;
  readonly renewals?: Renewals | undefined;
  /** The first waiters in the queue, and when each was first read. */
  readonly waiters?: readonly (readonly [string, number])[] | undefined;
}

export interface SameOwner {
  readonly sinceMs: number;
  /** The total length of the gaps. */
  readonly unobservedMs: number;
}

export interface Renewals {
  readonly count: number;
  readonly lastMs: number;
  /** No renewal since `lastMs` can have been missed. */
  readonly isUnbroken: boolean;
  readonly recentIntervalsMs: readonly number[];
  readonly longestIntervalMs: number;
}

const maxHolders = 32;
const maxWaiters = 3;
const maxIntervals = 5;

/** Describes each holder as if it had not been read before. */
export function holdsIn(
  lock: LockSnapshot,
  read: ReadTime,
  sawStart: boolean,
): readonly SummarizedHold[] {
  const [first] = valueOf(lock.holders) ?? [];
  // Some tables mark a row as held without naming its owner.
  const isAnonymous = lock.holders.kind === 'unknown' && lock.identity !== undefined;
  const holders = isAnonymous ? [undefined] : holdersOf(lock).slice(0, maxHolders);
  return holders.map((holder) => {
    const lease = holder?.lease ?? (holders.length === 1 ? lock.lease : undefined);
    return {
      owner: shortKey(holder?.owner ?? ''),
      record: holder?.record && shortKey(holder.record),
      token: holder === first ? tokenOf(lock)?.toString() : undefined,
      sinceMs: read.toMs,
      readMs: read.fromMs,
      sawStart,
      deadline: lease && deadlineOf(lease, lock.renewalStamp, read),
      silentMs: 0,
      waiters: waitersIn(lock, read),
    };
  });
}

function waitersIn({ waiters }: LockSnapshot, { toMs }: ReadTime): SummarizedHold['waiters'] {
  if (waiters.kind !== 'exact' || waiters.list.length === 0) return undefined;
  return waiters.list
    .slice(0, maxWaiters)
    .flatMap(({ record, owner }) => record ?? owner ?? [])
    .map((name) => [shortKey(name), toMs]);
}

/** Whether nothing tells the two apart. They may still be two grants to one owner. */
export function looksAlike(one: SummarizedHold, other: SummarizedHold): boolean {
  const agree = (a: string | undefined, b: string | undefined): boolean =>
    a === undefined || b === undefined || a === b;
  return (
    one.owner === other.owner && agree(one.record, other.record) && agree(one.token, other.token)
  );
}

function isCurrent(hold: SummarizedHold, nowMs: number, maxAgeMs: number): boolean {
  return hold.isInterrupted !== true && Math.abs(nowMs - hold.readMs) < maxAgeMs;
}

/** Undefined unless unbroken observation, a token or an unmoved deadline shows the same grant. */
export function continued(
  before: SummarizedHold,
  now: SummarizedHold,
  maxAgeMs: number,
): SummarizedHold | undefined {
  if (!looksAlike(before, now)) return undefined;
  const isWatched = isCurrent(before, now.readMs, maxAgeMs);
  const change = compareDeadlines(before.deadline, now.deadline, before.readMs);
  const hasSameToken = before.token !== undefined && before.token === now.token;
  if (!isWatched && !hasSameToken && change.kind !== 'unmoved') return undefined;
  const waitingSince = new Map(isWatched ? before.waiters : undefined);
  return {
    ...now,
    token: now.token ?? before.token,
    sinceMs: before.sinceMs,
    sawStart: before.sawStart,
    sameOwner: before.sameOwner,
    deadline: nextDeadline(before.deadline, now.deadline, change),
    silentMs: 'silentMs' in change ? change.silentMs : 0,
    renewals: renewalsAfter(before.renewals, change, isWatched),
    waiters: now.waiters?.map(([name, sinceMs]) => [name, waitingSince.get(name) ?? sinceMs]),
  };
}

/** A longer gap links two readings only if the owner was observed for longer still. */
const maxUnobservedMs = 3_600_000;

/** For two readings that look alike, but that `continued` cannot join. */
export function sameOwnerAcross(
  before: SummarizedHold,
  now: SummarizedHold,
): SameOwner | undefined {
  const { sinceMs, unobservedMs: earlierMs } = before.sameOwner ?? { ...before, unobservedMs: 0 };
  const unobservedMs = earlierMs + Math.max(0, now.readMs - before.readMs);
  const observedMs = before.readMs - sinceMs - earlierMs;
  return unobservedMs > Math.max(maxUnobservedMs, observedMs)
    ? undefined
    : { sinceMs, unobservedMs };
}

function renewalsAfter(
  before: Renewals | undefined,
  change: DeadlineChange,
  isWatched: boolean,
): Renewals | undefined {
  if (change.kind === 'unknown') return before && { ...before, isUnbroken: false };
  if (change.kind !== 'renewed') return before;
  const { count = 0, recentIntervalsMs = [], longestIntervalMs = 0 } = before ?? {};
  const added = isWatched && before?.isUnbroken === true ? [change.atMs - before.lastMs] : [];
  return {
    count: count + 1,
    lastMs: change.atMs,
    isUnbroken: isWatched,
    recentIntervalsMs: [...recentIntervalsMs, ...added].slice(-maxIntervals),
    longestIntervalMs: Math.max(longestIntervalMs, ...added),
  };
}
