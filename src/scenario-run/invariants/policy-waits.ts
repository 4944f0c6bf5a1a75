/**
 * Checks waiting against the declared policy: wait time, number of waiters, and time left for the
 * work. A slow reply looks like a wait. An acquire is a possible wait only if it met another
 * holder, and a definite wait only if it outlasted the request timeout.
 */
import { groupBy } from '../../base/domain/group-by.ts';
import { count, formatNs, type Findings } from './conclude.ts';
import { isBusy } from './false-busy.ts';
import type {
  Attempt,
  HistoryGrant,
  HistoryIndex,
  IndexedLock,
  Operation,
} from '../../locks/history/model/history.ts';
import { bothSeqs, lastSeq } from '../../locks/history/model/witness.ts';

/** Most replies arrive within this time. */
const promptNs = 250e6;
/** The longest a single request can take before clients time out. */
const requestNs = 2e9;
/** A request this soon after a release may have been triggered by it. */
const herdNs = 100e6;

/** An acquire that was refused, or delayed while another worker held the lock. */
interface Try {
  readonly operation: Operation;
  readonly fromNs: number;
  readonly tookNs: number;
  /** A grant that was definitely held during the acquire. */
  readonly holder: HistoryGrant | undefined;
}

function triesOf(history: HistoryIndex, lock: IndexedLock): readonly Try[] {
  const holds = lock.exclusiveHolds();
  return lock.acquires.flatMap((operation) => {
    const { complete, invoke, startNs: fromNs } = operation;
    const toNs = complete === undefined ? history.endNs : complete.timeNs;
    const tookNs = toNs - fromNs;
    const holder = holds.firstMeeting(fromNs, toNs, ({ worker }) => worker !== invoke.worker);
    const heldUp = holder !== undefined && tookNs > promptNs;
    return heldUp || isBusy(operation) ? [{ operation, fromNs, tookNs, holder }] : [];
  });
}

/** Whether the acquire was granted or refused, which proves that the service received it. */
function isAnswered({ operation }: Try): boolean {
  return operation.outcome === 'ok' || isBusy(operation);
}

/** Excludes slow non-blocking acquires, which are not waits. */
function isNoSlowTry({ operation, tookNs }: Try): boolean {
  return operation.invoke.waitMs !== 0 || tookNs > requestNs;
}

export function judgeWait(history: HistoryIndex, lock: IndexedLock, boundNs: number): Findings {
  const waits = triesOf(history, lock);
  const longest = waits.reduce((max, { tookNs }) => Math.max(max, tookNs), 0);
  const long = waits.filter(({ tookNs }) => tookNs > boundNs + promptNs);
  // An incomplete acquire may have ended at any time, when its worker exited.
  const late = long.find(
    ({ operation, tookNs }) => operation.complete !== undefined && tookNs > boundNs + requestNs,
  );
  const words = ({ operation, tookNs }: Try, verb: string): string =>
    `${operation.invoke.worker} ${verb} ${formatNs(tookNs)}; the declared limit is ${formatNs(boundNs)}`;
  const [maybe] = long;
  return {
    violation: late && { witness: bothSeqs(late.operation), note: words(late, 'waited') },
    doubt: maybe && `possible violation: ${words(maybe, 'may have waited')}`,
    exercised: waits.length,
    held: `${count(waits.length, 'acquire')} found the lock busy and waited ${formatNs(longest)} at most`,
    idle: 'no worker found the lock busy',
  };
}

export function judgeWaiters(history: HistoryIndex, lock: IndexedLock, max: number): Findings {
  const waits = triesOf(history, lock).filter(({ tookNs }) => tookNs > promptNs);
  const sure = crowdOf(waits.filter(isAnswered), requestNs, max);
  const { peak } = crowdOf(waits.filter(isNoSlowTry), promptNs, max);
  return {
    violation: sure.tooMany && {
      witness: [sure.tooMany.invoke.seq],
      note: `${sure.tooMany.invoke.worker} exceeds the declared limit of ${max} waiters: ${sure.peak} waited concurrently`,
    },
    doubt:
      peak > max
        ? `possible violation: ${peak} may have waited concurrently; the declared limit is ${max}`
        : undefined,
    exercised: waits.length,
    held: `${peak} waited concurrently; the declared limit is ${max}`,
    idle: 'no worker waited for the lock',
    remarks: [`at most ${count(herdOf(lock).max, 'acquire')} within 100 ms after a release`],
  };
}

/**
 * Returns the peak number of waiters and the first to exceed `max`. Each counts from `arrivedNs`
 * after its request.
 */
function crowdOf(
  waits: readonly Try[],
  arrivedNs: number,
  max: number,
): { readonly peak: number; readonly tooMany: Operation | undefined } {
  const edges = waits
    .filter(({ tookNs }) => tookNs > arrivedNs)
    .flatMap(({ operation, fromNs, tookNs }) => [
      { atNs: fromNs + arrivedNs, more: 1, operation },
      { atNs: fromNs + tookNs, more: -1, operation },
    ])
    .sort((a, b) => a.atNs - b.atNs || a.more - b.more);
  let [now, peak] = [0, 0];
  let tooMany: Operation | undefined;
  for (const { more, operation } of edges) {
    now += more;
    peak = Math.max(peak, now);
    if (now > max) tooMany ??= operation;
  }
  return { peak, tooMany };
}

export function judgeHerd(history: HistoryIndex, lock: IndexedLock, bound: number): Findings {
  const { max, after } = herdOf(lock);
  return {
    violation:
      after !== undefined && max > bound
        ? {
            witness: bothSeqs(after),
            note: `${count(max, 'acquire')} within 100 ms after a release; the declared limit is ${bound}`,
          }
        : undefined,
    exercised: after === undefined ? 0 : triesOf(history, lock).length,
    held: `at most ${count(max, 'acquire')} within 100 ms after a release`,
    idle: 'no contended lock was released',
  };
}

/**
 * Returns the largest number of acquires started within 100 ms after a release, and that release.
 */
function herdOf({ releases, acquires }: IndexedLock): {
  readonly max: number;
  readonly after: Operation | undefined;
} {
  const starts = acquires.map(({ startNs }) => startNs).sort((a, b) => a - b);
  // A release without a reply may have taken effect at any time, or never.
  const ends = releases
    .filter(({ replyNs }) => replyNs < Infinity)
    .sort((a, b) => a.replyNs - b.replyNs);
  let [from, to, max] = [0, 0, 0];
  let after = ends[0];
  for (const release of ends) {
    while ((starts[from] ?? Infinity) < release.replyNs) from += 1;
    while ((starts[to] ?? Infinity) <= release.replyNs + herdNs) to += 1;
    if (to - from > max) [max, after] = [to - from, release];
  }
  return { max, after };
}

type BusyRule = 'skip' | 'queue' | 'retry';

export function judgeBusy(history: HistoryIndex, lock: IndexedLock, declared: BusyRule): Findings {
  const tries = triesOf(history, lock);
  const nextOf = nextAcquires(lock);
  const breaches = tries.flatMap((one) => {
    const note = breach(declared, one, nextOf.get(one.operation));
    return note === undefined ? [] : [{ witness: bothSeqs(one.operation), note }];
  });
  const open = declared === 'skip' ? tries.find(mayHaveWaited) : undefined;
  const refused = tries.filter(({ operation }) => isBusy(operation)).length;
  const slowest = tries.reduce((max, { tookNs }) => Math.max(max, tookNs), 0);
  return {
    violation: breaches[0],
    doubt:
      open &&
      `possible violation: ${open.operation.invoke.worker} acquired the lock after ${formatNs(open.tookNs)}, and may have waited`,
    exercised: tries.length,
    held:
      `${count(tries.length, 'acquire')} found the lock held, ${refused} refused, the slowest after ${formatNs(slowest)}; ` +
      `at most ${count(maxTries(lock), 'attempt')} for a grant`,
    idle: 'no worker found the lock busy',
  };
}

/** Maps each acquire to the same worker's next acquire, regardless of outcome. */
function nextAcquires({ acquires }: IndexedLock): ReadonlyMap<Operation, Operation> {
  const latest = new Map<string, Operation>();
  const next = new Map<Operation, Operation>();
  for (const one of acquires) {
    const before = latest.get(one.invoke.worker);
    if (before !== undefined) next.set(before, one);
    latest.set(one.invoke.worker, one);
  }
  return next;
}

/** Whether a delayed grant could be due to either a slow request or a wait. */
function mayHaveWaited(one: Try): boolean {
  return one.operation.outcome === 'ok' && one.tookNs <= requestNs && isNoSlowTry(one);
}

function breach(declared: BusyRule, one: Try, next: Operation | undefined): string | undefined {
  if (declared === 'skip') return notSkipped(one, next);
  const { worker } = one.operation.invoke;
  if (!isBusy(one.operation)) return undefined;
  if (declared === 'retry') {
    return next === undefined ? `${worker} was refused and did not try again` : undefined;
  }
  return one.tookNs <= promptNs ? `${worker} was refused immediately and did not queue` : undefined;
}

function notSkipped(one: Try, next: Operation | undefined): string | undefined {
  const { operation, tookNs, holder } = one;
  const { worker } = operation.invoke;
  if (isAnswered(one) && tookNs > requestNs) {
    return `${worker} waited ${formatNs(tookNs)} for a busy lock; the declared policy is to skip the work`;
  }
  if (!isBusy(operation) || holder === undefined || next === undefined) return undefined;
  return next.startNs < holder.endNs
    ? `${worker} retried while ${holder.worker} held the lock; the declared policy is to skip the work`
    : undefined;
}

/** Returns the largest number of acquires that a worker needed for one grant. */
function maxTries({ acquires }: IndexedLock): number {
  const since = new Map<string, number>();
  let max = 0;
  for (const { invoke, outcome } of acquires) {
    const tries = (since.get(invoke.worker) ?? 0) + 1;
    since.set(invoke.worker, outcome === 'ok' ? 0 : tries);
    if (outcome === 'ok') max = Math.max(max, tries);
  }
  return max;
}

export interface Work {
  /** The time the work requires. It must not start with less time left. */
  readonly needsNs: number;
  /** Workers skip the work if the lock is busy, so the next acquire is for other work. */
  readonly skipped: boolean;
}

export function judgeDeadline(lock: IndexedLock, boundNs: number, work: Work): Findings {
  const { needsNs: workNs, skipped } = work;
  const requested = skipped ? undefined : firstRequested(lock);
  const workOf = attemptsByGrant(lock);
  let violation: Findings['violation'];
  let [late, onTime] = [0, 0];
  for (const grant of lock.grants) {
    const deadlineNs = (requested?.get(grant.proof) ?? grant.startNs) + boundNs;
    const leftNs = deadlineNs - grant.grantedNs;
    const steps = workOf.get(grant) ?? [];
    const [begun] = steps;
    if (leftNs >= workNs) onTime += 1;
    else late += 1;
    const past = steps.find(({ operation }) => operation.startNs > deadlineNs + promptNs);
    const wrong = leftNs < workNs ? begun : past;
    if (wrong === undefined) continue;
    const left = leftNs > 0 ? `${formatNs(leftNs)} left` : 'no time left';
    const why = leftNs < workNs ? `with ${left} for the work` : "past its caller's deadline";
    violation ??= {
      witness: [grant.proof.invoke.seq, lastSeq(grant.proof), wrong.operation.invoke.seq],
      note: `${grant.worker} began to work ${why}`,
    };
  }
  return {
    violation,
    exercised: late + onTime,
    held: `${count(onTime, 'grant')} in time; ${late} too late for the caller's deadline, and the work was skipped`,
    idle: 'no worker acquired the lock',
  };
}

/**
 * Maps each granted acquire to the start of its worker's first attempt since the previous grant.
 */
function firstRequested({ acquires }: IndexedLock): ReadonlyMap<Operation, number> {
  const open = new Map<string, number>();
  const requested = new Map<Operation, number>();
  for (const one of acquires) {
    const { worker } = one.invoke;
    const firstNs = open.get(worker) ?? one.startNs;
    open.set(worker, firstNs);
    if (one.outcome !== 'ok') continue;
    requested.set(one, firstNs);
    open.delete(worker);
  }
  return requested;
}

/** Groups the business steps that were sent by grant. */
function attemptsByGrant({ attempts }: IndexedLock): ReadonlyMap<HistoryGrant, readonly Attempt[]> {
  return groupBy(attempts, ({ operation: { grant, complete } }) =>
    complete?.code === 'self-check' ? undefined : grant,
  );
}

export function judgeWork({ grants }: IndexedLock, boundNs: number): Findings {
  const done = grants
    .flatMap((grant) =>
      grant.release === undefined
        ? []
        : [{ grant, release: grant.release, tookNs: grant.release.startNs - grant.grantedNs }],
    )
    .sort((a, b) => a.tookNs - b.tookNs);
  const p99 = done[Math.ceil(done.length * 0.99) - 1];
  const few = done.length < 100 ? ' (the maximum, because there are fewer than 100)' : '';
  return {
    violation:
      p99 !== undefined && p99.tookNs > boundNs
        ? {
            witness: [lastSeq(p99.grant.proof), p99.release.invoke.seq],
            note: `${p99.grant.worker} held the lock for ${formatNs(p99.tookNs)}; the declared limit is ${formatNs(boundNs)}`,
          }
        : undefined,
    exercised: done.length,
    held: `the p99 hold time is ${formatNs(p99?.tookNs ?? 0)}${few}`,
    idle: 'no worker released the lock',
  };
}
