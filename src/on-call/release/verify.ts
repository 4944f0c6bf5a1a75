/**
 * Polls after a release to check whether the lock is free, taken over, or back with its old owner.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { amount } from '../../base/domain/amount.ts';
import { seemsDead } from '../../locks/model/liveness.ts';
import type { Backend } from '../../locks/backend.ts';
import { formatDuration } from '../../base/domain/duration.ts';
import { expectedError, FencepostError } from '../../base/domain/errors.ts';
import { countOf } from '../../locks/model/counter.ts';
import { blockingKeyNote } from '../../locks/model/effect.ts';
import { compareFences } from '../../locks/model/fence.ts';
import { hasNewLease } from '../../locks/model/grant-marks.ts';
import { valueOf } from '../../base/domain/known.ts';
import type { LockDetail } from '../../locks/model/lock.ts';
import type { Holder, OwnerToken } from '../../locks/model/holder.ts';
import { claimConvention } from '../../locks/model/row.ts';
import { holds, inspectAgain, isAbsent } from './presence.ts';

/** What became of the work that the lock blocked. */
export interface Resumption {
  readonly state: 'resumed' | 'failing' | 'not-seen';
  readonly text: string;
}

/** What the plan of a release says about the next holder. */
export interface Expectation {
  /** The owner of the operator's own record, with `--hold`. */
  readonly holdOwner: OwnerToken | undefined;
  /** The evidence or the operator says so, and nothing has contradicted it. */
  readonly hasHolderStopped: boolean;
}

export type Verification = {
  readonly note: string;
  readonly work?: Resumption;
  /** Why the waiting work cannot resume, although the released holder is gone. */
  readonly stillBlocked?: string;
} & (
  | {
      readonly outcome: 'free';
      readonly forMs: number;
      /** How many other owners held it in the meantime. */
      readonly takeovers?: number;
    }
  | {
      readonly outcome: 'taken-over';
      readonly owner: OwnerToken;
      readonly higherFence: 'yes' | 'no' | 'unknown';
    }
  | { readonly outcome: 'came-back' }
  /** Other holders, which were not released, still hold the lock. */
  | { readonly outcome: 'others-hold' }
  /** The operator's record replaced it (`--hold`). */
  | { readonly outcome: 'held-by-us' }
  | { readonly outcome: 'unknown' }
);

export type OnPoll = (seen: string, elapsedMs: number, totalMs: number) => void;

const everyMs = 250;

/**
 * Polls for the full duration, because a renewal may recreate the record up to one period later.
 * Returns early if the old owner is back or a dead one has taken over, or
 * with the last state seen if interrupted.
 * @param onPoll called after each poll with the state and elapsed time
 */
export async function verifyRelease(
  backend: Backend,
  before: LockDetail,
  expected: Expectation,
  forMs: number,
  signal: AbortSignal,
  onPoll: OnPoll = () => undefined,
): Promise<Verification> {
  const endsAt = performance.now() + forMs;
  let last = 'the lock was not read again after the release';
  const successors = new Set<OwnerToken>();
  for (;;) {
    const seen = await pollOnce(backend, before, expected, signal);
    if (signal.aborted) return { outcome: 'unknown', note: `interrupted; last seen: ${last}` };
    if (seen !== undefined && isFinal(seen)) return seen;
    if (seen?.outcome === 'taken-over') successors.add(seen.owner);
    last = seen?.note ?? 'free';
    const leftMs = endsAt - performance.now();
    onPoll(last, Math.min(forMs, forMs - leftMs), forMs);
    if (leftMs <= 0) return afterLastPoll(seen, before, forMs, successors.size);
    await pause(Math.min(everyMs, leftMs), signal);
  }
}

/** Neither a free lock nor a takeover shows that all the waiting work can go on. */
export async function withRemainingBlocker(
  backend: Backend,
  before: LockDetail,
  seen: Verification,
  signal: AbortSignal,
): Promise<Verification> {
  if (seen.stillBlocked !== undefined || ['unknown', 'came-back'].includes(seen.outcome))
    return seen;
  const blocker = await backend.remainingBlocker?.(before, signal).catch(expectedError);
  if (blocker === undefined) return seen;
  const unchecked = (reason: string): string =>
    `${seen.note}; its waiters could not be checked: ${reason}`;
  if (blocker instanceof Error) {
    const note = unchecked(blocker.message);
    return seen.outcome === 'free' ? { outcome: 'unknown', note } : { ...seen, note };
  }
  // An account that may release need not be allowed to list clients.
  if (blocker.kind === 'unknown') return { ...seen, note: unchecked(blocker.reason) };
  return blocker.value === undefined ? seen : { ...seen, stillBlocked: blocker.value };
}

function isFinal({ outcome, stillBlocked }: Verification): boolean {
  return outcome === 'came-back' || (outcome === 'taken-over' && stillBlocked !== undefined);
}

function afterLastPoll(
  seen: Verification | undefined,
  before: LockDetail,
  forMs: number,
  takeovers: number,
): Verification {
  if (seen !== undefined && seen.outcome !== 'free') return seen;
  const left = seen === undefined && takeovers === 0 ? formerWaiters(before) : '';
  const note = freeNote(before, forMs, takeovers) + left;
  return { ...seen, outcome: 'free', forMs, ...(takeovers > 0 && { takeovers }), note };
}

/** The server grants a session lock to its waiters at once, and they can finish between two polls. */
function formerWaiters({ lease, waiters, recognition }: LockDetail): string {
  const isQueue = lease.kind === 'session' && recognition.convention !== 'blocker';
  const count = isQueue && waiters.kind === 'exact' ? waiters.list.length : 0;
  return count === 0 ? '' : `; ${amount(count, 'waiter')} acquired it and finished, or gave up`;
}

export function freeNote({ recognition }: LockDetail, forMs: number, takeovers: number): string {
  const period = formatDuration(forMs);
  const taken =
    takeovers === 0 ? '' : `taken by at least ${amount(takeovers, 'other owner')}, and now `;
  if (recognition.convention === claimConvention)
    return `${period}: ${taken}no known mark of a claim remains; check that the application continues its work`;
  return forMs === 0
    ? 'the lock was free immediately after the release'
    : `${period}: ${taken}free; the old owner did not come back`;
}

/** Ends early, without an error, when interrupted. */
async function pause(ms: number, signal: AbortSignal): Promise<void> {
  try {
    await delay(ms, undefined, { signal });
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}

/** Returns undefined if the lock is free. A failed read returns `unknown`, so polling continues. */
async function pollOnce(
  backend: Backend,
  before: LockDetail,
  expected: Expectation,
  signal: AbortSignal,
): Promise<Verification | undefined> {
  try {
    const whole = { ...before, ref: before.partOf ?? before.ref };
    const seen = judge(before, await readHolder(backend, whole, signal), expected);
    if (seen?.outcome !== 'taken-over' || whole.ref.holder === undefined) return seen;
    // A read has evidence only about the selected holder.
    const successor = { ...whole, ref: { ...whole.ref, holder: seen.owner } };
    return judge(before, await readHolder(backend, successor, signal), expected);
  } catch (error) {
    if (!(error instanceof FencepostError)) throw error;
    return { outcome: 'unknown', note: `the lock could not be read again: ${error.message}` };
  }
}

/**
 * A holder that finishes between the reads of its record and of its session looks dead.
 * So that evidence counts only if a second read finds the same grant.
 */
async function readHolder(
  backend: Backend,
  lock: LockDetail,
  signal: AbortSignal,
): Promise<LockDetail | undefined> {
  const first = await inspectAgain(backend, lock, signal);
  if (first === undefined || !seemsDead(first)) return first;
  const second = await inspectAgain(backend, lock, signal);
  const isSameGrant = second?.identity?.expect === first.identity?.expect;
  return second === undefined || isSameGrant ? second : { ...second, evidence: [] };
}

function judge(
  before: LockDetail,
  now: LockDetail | undefined,
  expected: Expectation,
): Verification | undefined {
  if (now === undefined) return undefined;
  const seen = withoutMajority(before, now) ?? judgeHolders(before, now, expected);
  const blocked = now.notes.find(({ code }) => code === blockingKeyNote);
  if (blocked !== undefined)
    return { ...(seen ?? { outcome: 'free', forMs: 0, note: 'free' }), stillBlocked: blocked.text };
  if (seen !== undefined)
    return seemsDead(now)
      ? { ...seen, stillBlocked: 'that holder has probably stopped too' }
      : seen;
  const waiter = now.notes.find(({ code }) => code === 'unsubscribed-waiter');
  return waiter && { outcome: 'free', forMs: 0, note: 'free', stillBlocked: waiter.text };
}

/** Copies on a minority of the servers or keys do not hold the lock. */
function withoutMajority(before: LockDetail, now: LockDetail): Verification | undefined {
  const released = before.ref.holder ?? valueOf(before.holders)?.[0]?.owner;
  if (now.state === 'unknown' && now.copies !== undefined) {
    return { outcome: 'unknown', note: 'too few servers could be read to determine the holder' };
  }
  if (released === undefined || (now.state !== 'partial' && now.state !== 'split'))
    return undefined;
  return holds(now, released)
    ? {
        outcome: 'unknown',
        note: `no owner has a majority, but ${released} still holds the lock on some servers`,
      }
    : {
        outcome: 'others-hold',
        note: 'no owner has a majority; lock keys that belong to other owners remain',
      };
}

function judgeHolders(
  before: LockDetail,
  now: LockDetail,
  { holdOwner, hasHolderStopped }: Expectation,
): Verification | undefined {
  const holder = valueOf(now.holders)?.[0];
  if (holder === undefined) return unnamed(now);
  if (holder.owner === holdOwner)
    return { outcome: 'held-by-us', note: `held by you, ${holdOwner}` };
  if (isBack(before, now, holder))
    return sameOwner(before, now, before.ref.holder ?? holder.owner, hasHolderStopped);
  if (heldBefore(before, holder)) {
    return {
      outcome: 'others-hold',
      note: `the released holder did not come back; ${holder.owner} holds it as before`,
    };
  }
  const count = countOf(now);
  if (count !== undefined && count <= 0) {
    return {
      outcome: 'unknown',
      note: `the key exists again with the value ${count}, which may be a count and not an owner`,
    };
  }
  const higherFence = compareWithBefore(before, now);
  return {
    outcome: 'taken-over',
    owner: holder.owner,
    higherFence,
    note: `held by ${holder.owner}, ${fenceWords[higherFence]}`,
  };
}

/** If every holder writes the same value, a new record after a holder that has stopped is a successor's. */
function sameOwner(
  before: LockDetail,
  now: LockDetail,
  owner: OwnerToken,
  hasHolderStopped: boolean,
): Verification {
  if (!before.notes.some(({ code }) => code === 'weak-owner'))
    return { outcome: 'came-back', note: `${owner} holds it again` };
  if (!hasHolderStopped || mayBeRestored(before, now)) {
    const note = `${owner} holds it again; the owner value is not unique, so this may be another holder`;
    return { outcome: 'came-back', note };
  }
  const note = `taken again with the value ${owner}, which is not unique; the old holder had stopped, so this is a new one`;
  return { outcome: 'taken-over', owner, higherFence: compareWithBefore(before, now), note };
}

/** A failover can bring the released record back, with its deadline. */
function mayBeRestored(before: LockDetail, now: LockDetail): boolean {
  const [from, to] = [before.identity?.marks, now.identity?.marks];
  const hasDeadline = from?.lease?.kind === 'deadline' || from?.lease?.kind === 'stored';
  return now.server.endpoint !== before.server.endpoint || (hasDeadline && !hasNewLease(from, to));
}

const fenceWords = {
  yes: 'with a higher fencing token',
  no: 'but WITHOUT a higher fencing token: the resource cannot distinguish it from the old owner',
  unknown: 'no fencing token to compare',
} as const;

/** The lock is free, or its convention does not identify the holder. */
function unnamed(now: LockDetail): Verification | undefined {
  if (isAbsent(now, undefined)) return undefined;
  return { outcome: 'unknown', note: 'the lock exists, but its holder is unknown' };
}

/** Whether the released owner holds the same record again. */
function isBack(before: LockDetail, now: LockDetail, holder: Holder): boolean {
  const { holder: meant } = before.ref;
  if (meant !== undefined) {
    return (valueOf(now.holders) ?? []).some(
      (one) => one.owner === meant && heldBefore(before, one),
    );
  }
  if (before.partOf !== undefined) {
    return (valueOf(now.holders) ?? []).some((one) => isRecordOf(before, one));
  }
  const alone = (valueOf(before.holders) ?? []).length <= 1;
  const same = now.identity?.expect === before.identity?.expect;
  return heldBefore(before, holder) && (alone || same);
}

function heldBefore(before: LockDetail, { owner, record }: Holder): boolean {
  return (valueOf(before.holders) ?? []).some(
    (one) => one.owner === owner && one.record === record,
  );
}

/** Whether this holder is the contender that `ref` names by its whole path. */
function isRecordOf({ ref }: LockDetail, { record }: Holder): boolean {
  return record !== undefined && ref.name.endsWith(`/${record}`);
}

function compareWithBefore(before: LockDetail, now: LockDetail): 'yes' | 'no' | 'unknown' {
  if (before.fence.kind !== 'token' || now.fence.kind !== 'token') return 'unknown';
  return compareFences(now.fence.token, before.fence.token) > 0 ? 'yes' : 'no';
}
