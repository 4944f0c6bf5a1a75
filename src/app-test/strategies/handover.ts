/** The passing of the lock from A to B, which the faults of the lock client share. */
import { formatDuration } from '../../base/domain/duration.ts';
import {
  otherInstance,
  type InstanceName,
  type PausePoint,
  type TrialSpec,
} from '../../chaos/model/app-report.ts';
import { maxOutwaitedLeaseMs, sessionGraceMs, waiterReactionMs } from '../testbed/timing.ts';
import { deadlocked, neverExpires, notReached } from './outcomes.ts';
import type { InstanceState } from './state.ts';
import { note, wait } from './steps.ts';
import type { ProgramFacts, Script, StrategyResult } from './strategy.ts';

/** The requests that the program sends only under the lock, and that are not for the lock. */
export function guardedPoints({ points, guarded }: ProgramFacts): readonly PausePoint[] {
  return points.filter(({ lockEffect, id }) => !lockEffect && guarded?.has(id));
}

/** If B does not wait while A is held at this write, the data shows it. For work that only reads, the first request. */
export function lastWrite(program: ProgramFacts): PausePoint | undefined {
  const work = guardedPoints(program);
  return work.findLast(({ writes }) => writes) ?? work[0];
}

export function whyNotOutwait(
  { fault }: TrialSpec,
  { profile: { leaseMs = 0 }, namedFaults = [], unit, timeoutMs }: ProgramFacts,
): string | undefined {
  const reason = `the lease of ${formatDuration(leaseMs)} is too long to wait for`;
  if (leaseMs > maxOutwaitedLeaseMs.named)
    return `${reason}. Give the program a shorter lease for the test`;
  if (unit.hasCaller && 2 * leaseMs > timeoutMs) return `${reason} within app.timeout`;
  return leaseMs > maxOutwaitedLeaseMs.implied && !namedFaults.includes(fault)
    ? `${reason} by default. To wait, run another test that names the fault in --fault`
    : undefined;
}

/** A waiter that has missed the release may sleep for the rest of the lease. @returns the outcome, if it never proceeds */
export function* awaitProgress(
  name: InstanceName,
  program: ProgramFacts,
): Script<StrategyResult | undefined> {
  const {
    timeoutMs,
    profile: { leaseMs = 0 },
  } = program;
  const withinMs = timeoutMs + Math.min(leaseMs, maxOutwaitedLeaseMs.named);
  const state = yield wait(name, 'stops-waiting', withinMs);
  if (!state.timedOut) return undefined;
  if (state.deadlocked) return deadlocked;
  const other = otherInstance(name);
  const detail = `${name} had neither begun its work nor given up after ${formatDuration(withinMs)}`;
  if (state[other].locks.length > 0 || withinMs < timeoutMs + leaseMs || !program.unit.showsEnd)
    return notReached(detail);
  const observation = { kind: 'endless-wait', instance: name, forMs: withinMs } as const;
  return { ...notReached(detail), observation };
}

/** Whether the requests show a wait for the lock. Silence does not: the program may only be slow to give up. */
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
  yield note(name, 'left its lock behind');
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
  const observation = { kind: 'kept-lock', instance: name, lock, forMs: withinMs } as const;
  return { ...notReached(detail), observation };
}
