/** The passing of the lock from A to B, which the faults of the lock client share. */
import { formatDuration } from '../../domain/duration.ts';
import {
  otherInstance,
  type InstanceName,
  type PausePoint,
  type TrialSpec,
  lockChannel,
} from '../../domain/run/app-report.ts';
import type { Violation, ViolationCause } from '../../domain/run/violation.ts';
import {
  idleMs,
  maxOutwaitedLeaseMs,
  sessionGraceMs,
  stalledLeases,
  waiterReactionMs,
} from '../testbed/timing.ts';
import { neverExpires, notReached } from './outcomes.ts';
import type { TrialState, InstanceState } from './state.ts';
import { wait } from './steps.ts';
import type { ProgramFacts, Script, StrategyResult } from './strategy.ts';
import { groupBy } from '../../domain/group-by.ts';

/** The requests that the program sends only under the lock, and that are not for the lock. */
export function guardedPoints({ points, guarded }: ProgramFacts): readonly PausePoint[] {
  return points.filter(({ lockEffect, id }) => !lockEffect && guarded?.has(id));
}

/** While A is held there, the data shows a B that does not wait. Work that only reads is held at its first request. */
export function lastWrite(program: ProgramFacts): PausePoint | undefined {
  const work = guardedPoints(program);
  return work.findLast(({ writes }) => writes) ?? work[0];
}

/** A job exits, and a service answers its trigger. A worker ends its work, or gives up, without a sign. */
export function showsItsEnd({ kind, profile }: ProgramFacts): boolean {
  return kind === 'job' || profile.triggerWaits;
}

export function whyNotOutwait(
  { fault }: TrialSpec,
  { profile: { leaseMs = 0 }, namedFaults = [], kind, timeoutMs }: ProgramFacts,
): string | undefined {
  const reason = `the lease of ${formatDuration(leaseMs)} is too long to wait for`;
  if (leaseMs > maxOutwaitedLeaseMs.named) return reason;
  if (kind === 'triggered' && 2 * leaseMs > timeoutMs) return `${reason} within app.timeout`;
  return leaseMs > maxOutwaitedLeaseMs.implied && !namedFaults.includes(fault)
    ? `${reason} by default (use --fault ${fault})`
    : undefined;
}

export function noProgress(detail: string, cause: ViolationCause): Violation {
  return { invariant: 'progress', kind: 'lock', detail, cause };
}

/** A waiter that has missed the release may sleep for the rest of the lease. @returns the outcome, if it never proceeds */
export function* awaitProgress(
  name: InstanceName,
  program: ProgramFacts,
): Script<StrategyResult | undefined> {
  const {
    timeoutMs,
    profile: { leaseMs = 0 },
    lockNames,
  } = program;
  const withinMs = timeoutMs + Math.min(leaseMs, maxOutwaitedLeaseMs.named);
  const state = yield wait(name, 'stops-waiting', withinMs);
  if (!state.timedOut) return undefined;
  if (state.deadlocked) return { outcome: 'violated' };
  const other = otherInstance(name);
  const detail = `${name} had neither begun its work nor given up after ${formatDuration(withinMs)}`;
  if (state[other].locks.length > 0 || withinMs < timeoutMs + leaseMs || !showsItsEnd(program))
    return notReached(detail);
  const text = `${name} went on waiting for ${lockNames.join(', ')}, although ${other} did not hold it.`;
  return { ...notReached(detail), violation: noProgress(detail, { code: 'missed-wakeup', text }) };
}

/**
 * Whether B waited for a free lock: until it gave up, or for about a lease. Call it only if no fault
 * has lost a notification, or has left B with a lock that it does not know of.
 */
export function missedRelease(end: TrialState, program: ProgramFacts): Violation | undefined {
  const { A, B } = end;
  const freedMs = A.requests.findLast(({ lockEffect }) => lockEffect === 'release')?.atMs;
  if (freedMs === undefined) return unreleasedLock(end, program);
  if (!A.requests.some(({ guarded }) => guarded)) return undefined;
  const stall = stallOf(B, freedMs, program);
  if (stall === undefined || !hasWaitedSince(B, freedMs)) return undefined;
  const lock = program.lockNames.join(', ');
  return noProgress(`B ${stall} after A had released ${lock} (${B.summary})`, {
    code: 'missed-wakeup',
    text: `B went on waiting for ${lock} after A had released it.`,
  });
}

/** A job that means to run once per lease makes the next one give up. This one makes it wait. */
function unreleasedLock(
  { A, B }: TrialState,
  { profile, lockNames }: ProgramFacts,
): Violation | undefined {
  const isTaken = B.requests.some(({ lockEffect }) => lockEffect === 'acquire');
  if (profile.outwaitsLock !== true || A.failed || !isTaken) return undefined;
  const lock = lockNames.join(', ');
  return noProgress(`A had exited, but B got ${lock} only when its lease ended`, {
    code: 'unused-lock',
    text: `The job never releases ${lock}, so the next one waits for the whole lease.`,
  });
}

function stallOf(
  { requests, failed, endedMs = 0 }: InstanceState,
  freedMs: number,
  { profile: { leaseMs = Infinity, workMs } }: ProgramFacts,
): string | undefined {
  const work = requests.find(({ guarded, rerun }) => guarded && !rerun);
  const waitedMs = (work?.arrivedMs ?? endedMs) - freedMs;
  if (work === undefined)
    return failed && waitedMs >= idleMs ? `gave up ${formatDuration(waitedMs)}` : undefined;
  const isLate = waitedMs > Math.max(stalledLeases * leaseMs, 2 * idleMs) + workMs;
  return isLate ? `began its work ${formatDuration(waitedMs)}` : undefined;
}

/** A program that is slow to give up is silent too. */
export function hasWaited({ requests }: InstanceState): boolean {
  const attempts = requests.filter(({ contests }) => contests);
  return (
    attempts.length > new Set(attempts.map(({ signature }) => signature)).size ||
    attempts.some(
      ({ reply, atMs, sentMs = atMs }) => reply === undefined || atMs - sentMs > waiterReactionMs,
    ) ||
    requests.some(({ queued, lockEffect }) => queued === true || lockEffect === 'acquire')
  );
}

export function hasSubscribed({ controls = [] }: InstanceState): boolean {
  return controls.some(({ control }) => control === 'subscription');
}

/** A waiter that has left the queue no longer waits for its watch, whether or not that is open. */
function wasSubscribedAt(waiter: InstanceState, atMs: number): boolean {
  const { requests, unsubscribedMs = Infinity } = waiter;
  const last = requests.findLast(({ role, rerun }) => role === 'lock' && rerun !== true);
  const leftMs = last?.lockEffect === 'release' ? last.arrivedMs : Infinity;
  return hasSubscribed(waiter) && Math.min(unsubscribedMs, leftMs) > atMs;
}

/** Silence may be a back-off or a slow exit. A waiter is still subscribed, blocks in the server, keeps its place in the queue, or asks again and again. */
function hasWaitedSince(waiter: InstanceState, freedMs: number): boolean {
  const { requests, failed } = waiter;
  const attempts = requests.filter(({ contests, arrivedMs }) => contests && arrivedMs > freedMs);
  const isBlocked = requests.some(
    ({ channel, sentMs = Infinity, repliedMs = Infinity }) =>
      channel === lockChannel && sentMs < freedMs && repliedMs > freedMs + idleMs,
  );
  const leftQueueLate =
    requests.some(({ queued }) => queued) &&
    requests.some(
      ({ lockEffect, arrivedMs }) => lockEffect === 'release' && arrivedMs > freedMs + idleMs,
    );
  return (
    isBlocked ||
    (failed && leftQueueLate) ||
    wasSubscribedAt(waiter, freedMs + idleMs) ||
    [...groupBy(attempts, ({ signature }) => signature).values()].some(({ length }) => length > 3)
  );
}

/**
 * Once an instance has finished, a newcomer must be able to get the lock within a lease.
 * @returns the outcome, if the trial cannot go on
 */
export function* vacate(
  name: InstanceName,
  plan: TrialSpec,
  program: ProgramFacts,
): Script<StrategyResult | undefined> {
  const { leaseMs } = program.profile;
  const { locks, exited } = (yield wait(name, 'finished'))[name];
  const [lock] = locks;
  if (lock === undefined) return undefined;
  if (lock.expiry === 'never' && leaseMs === undefined)
    return notReached(
      `${name} left a lock without an expiry (the fault "pause" tests its recovery)`,
    );
  yield { type: 'note', instance: name, kind: 'fault', text: 'left its lock behind' };
  // No client can remove an entry of its session while the server rejects the release.
  const isExcused = lock.inSession && isFailedRelease(plan);
  if (!exited && !isExcused && leaseMs !== undefined && !whyNotOutwait(plan, program))
    return yield* watchLease(name, lock.name, leaseMs + sessionGraceMs);
  const { unexpired } = yield { type: 'expire', instance: name, situation: 'had finished' };
  return unexpired === 'no-expiry' ? neverExpires : undefined;
}

function isFailedRelease({ variant, target }: TrialSpec): boolean {
  return (
    variant?.endsWith('-error') === true &&
    target?.writes === true &&
    target.lockEffect !== 'acquire'
  );
}

/** A process that keeps running may keep renewing. */
function* watchLease(
  name: InstanceName,
  lock: string,
  withinMs: number,
): Script<StrategyResult | undefined> {
  if (!(yield wait(name, 'unlocked', withinMs)).timedOut) return undefined;
  const detail = `${name} still held ${lock} ${formatDuration(withinMs)} after it had answered`;
  const text = `${name} kept ${lock} alive after its work had ended, so no other instance could get it.`;
  return { ...notReached(detail), violation: noProgress(detail, { code: 'unused-lock', text }) };
}
