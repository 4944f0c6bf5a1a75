/** Recognizes what an instance is waiting for. */
import { hasUnreadRequest } from '../../base/platform/processes/connections.ts';
import { busyProcess, databaseLock, heldConnection, testedLock } from '../record/trial.ts';
import { formatDuration } from '../../base/domain/duration.ts';
import { otherInstance, type InstanceName } from '../../chaos/model/app-report.ts';
import { reachedLockServer } from '../lock/grant.ts';
import { profileFor } from '../instance/profile.ts';
import type { Exchange } from '../traffic/trace.ts';
import { isApparentLock } from '../traffic/apparent-locks.ts';
import { isTransactionControl } from '../traffic/transactions.ts';
import type { TrialExecutor } from './trial-executor.ts';
import type { BlockedBy } from '../strategies/state.ts';
import { blockerValidMs, drainMs, lockWaitMs, slowRequestMs } from '../testbed/timing.ts';
import { mayEndRefusedTick } from './incidental-writes.ts';
import { isData } from './lock-model.ts';
import { processTable } from '../../base/platform/processes/system-table.ts';

/** A request that is repeated this often is a retry loop. */
const attemptsOfWaiter = 3;

/** When the database last reported that a statement waits for the other actor. */
const blockedMs = new WeakMap<Exchange, number>();
/** When the process of a trial was last checked for a trigger that it has not read. */
const unreadCheckedMs = new WeakMap<TrialExecutor, number>();

/** @param eager accepts weaker signs, where a mistake only ends a turn early */
export async function obstacleOf(
  trial: TrialExecutor,
  name: InstanceName,
  eager: boolean,
): Promise<BlockedBy | undefined> {
  if (lockAwaitedBy(trial, name, eager) !== undefined) return { kind: 'lock', text: testedLock };
  if ((await blockedStatement(trial, name)) !== undefined)
    return { kind: 'database', text: databaseLock };
  if (eager && isAcquiring(trial, name))
    return { kind: 'polling', text: 'what seems to be a lock' };
  if (eager && isPolling(trial, name))
    return { kind: 'polling', text: 'a request that it keeps repeating' };
  if (waitsForConnection(trial, name)) return { kind: 'silence', text: heldConnection };
  if (waitsForProcess(trial, name)) return { kind: 'silence', text: busyProcess };
  const silenceMs = trial.completion.silenceMs(trial.instance(name));
  if (silenceMs === undefined || trial.isFinished(name)) return undefined;
  if (trial.completion.awaitsTimer(trial.instance(name))) return undefined;
  const text = `${formatDuration(silenceMs)} without progress, for a reason that no server shows`;
  return { kind: 'silence', text };
}

/** The record that it waits for, and that the other actor holds. */
export function lockAwaitedBy(
  trial: TrialExecutor,
  name: InstanceName,
  eager: boolean,
): string | undefined {
  const { tracker } = trial;
  const held = trial.heldBy(otherInstance(name)).map(({ record }) => record);
  const queued = held.find((record) => tracker.entriesOf(name, record).some((e) => e.waiting));
  if (queued !== undefined || held.length === 0) return queued;
  const attempts = latestAttempts(trial, name);
  const [last, previous] = attempts;
  if (last === undefined) return undefined;
  const isSilent = eager && trial.wakeups.hasPassed(last.arrivedMs, lockWaitMs);
  // A subscriber tries once more, in case the lock was released before it had subscribed.
  const hasSubscribed = trial.instance(name).valve.subscribedMs > (previous?.arrivedMs ?? Infinity);
  if (attempts.length < attemptsOfWaiter && !isSilent && !hasSubscribed) return undefined;
  return held.find((record) => record === (last.busyRecord ?? record));
}

/**
 * Whether it is really waiting, and has not gone on without the lock: it is queued, has tried
 * the same lock again since `sinceMs`, or has been silent for longer than its work takes.
 */
export async function keepsWaiting(
  trial: TrialExecutor,
  name: InstanceName,
  sinceMs: number,
): Promise<boolean> {
  const { tracker, completion } = trial;
  const [last, previous] = latestAttempts(trial, name);
  const hasRetried =
    last !== undefined && last.arrivedMs > sinceMs && last.busyRecord === previous?.busyRecord;
  return (
    hasRetried ||
    tracker.entriesOf(name).some(({ waiting }) => waiting) ||
    completion.silenceMs(trial.instance(name)) !== undefined ||
    (await blockedStatement(trial, name)) !== undefined
  );
}

/** Its statement that waits for a database lock of the other actor. */
export async function blockedStatement(
  trial: TrialExecutor,
  name: InstanceName,
): Promise<Exchange | undefined> {
  const slow = [...trial.instance(name).valve.trace.inFlight].filter(
    ({ actor, sentMs = Infinity }) =>
      actor === name && trial.wakeups.hasPassed(sentMs, slowRequestMs),
  );
  for (const exchange of slow) {
    const { channel, request } = exchange;
    if (!trial.wakeups.hasPassed(blockedMs.get(exchange) ?? -Infinity, blockerValidMs))
      return exchange;
    const { sql } = trial.testbed.services.get(channel) ?? {};
    if (sql === undefined || request.backendId === undefined) continue;
    trial.wakeups.poll();
    const blockers = await sql.blockers([request.backendId]);
    const isBlocker = (one: Exchange): boolean =>
      one.channel === channel && blockers.includes(one.request.backendId ?? 0);
    if (!trial.exchangesOf(otherInstance(name)).some(isBlocker)) continue;
    blockedMs.set(exchange, performance.now());
    return exchange;
  }
  return undefined;
}

/** The failed acquires since it last did anything else, newest first. Each may have a transaction around it. */
function latestAttempts(trial: TrialExecutor, name: InstanceName): readonly Exchange[] {
  const { acquires, releases } = profileFor(trial.baseline.profile, name);
  const attempts: Exchange[] = [];
  for (const one of latestWork(trial, name)) {
    const isAttempt = one.busyRecord !== undefined || acquires.includes(one.signature);
    if (one.lockEffect !== undefined) break;
    // Some libraries send a release after every failed attempt, and a worker goes on polling.
    if (releases.includes(one.signature) || trial.baseline.background.has(one.signature)) continue;
    if (isAttempt) attempts.push(one);
    else if (isTransactionControl(one) || mayEndRefusedTick(one, trial.baseline.profile)) continue;
    else if (!reachedLockServer(one) || isData(one, trial.baseline)) break;
    if (attempts.length > attemptsOfWaiter) break;
  }
  // The latest one may yet succeed.
  return attempts.filter(({ reply, request }) => reply !== undefined || request.blocking);
}

function waitsForConnection(trial: TrialExecutor, name: InstanceName): boolean {
  const { valve } = trial.instance(name);
  if (name !== 'B' || !trial.sharesProcess || !valve.isHolding) return false;
  // No proxy decodes what arrives behind a held request.
  trial.wakeups.poll();
  return valve.isQueuedBehindHold && trial.wakeups.hasPassed(valve.activeMs, slowRequestMs);
}

/** The process sleeps, although the kernel has the second trigger for it. */
function waitsForProcess(trial: TrialExecutor, name: InstanceName): boolean {
  const { valve, program } = trial.instance(name);
  if (name !== 'B' || !trial.sharesProcess || !valve.isHolding) return false;
  const sinceMs = Math.max(valve.trace.progressMs, unreadCheckedMs.get(trial) ?? 0);
  if (!trial.wakeups.hasPassed(sinceMs, drainMs) || latestWork(trial, name).length > 0)
    return false;
  trial.wakeups.poll();
  if (!program.isAsleep(sinceMs)) return false;
  unreadCheckedMs.set(trial, performance.now());
  const pids = program.family();
  // A trigger that has only just arrived has woken the process.
  return hasUnreadRequest(pids) === true && processTable().isRunnable(pids) === false;
}

/** A server need not report who waits for a session lock. */
function isAcquiring(trial: TrialExecutor, name: InstanceName): boolean {
  return [...trial.instance(name).valve.trace.inFlight].some(
    ({ actor, request, sentMs = Infinity }) =>
      actor === name && trial.wakeups.hasPassed(sentMs, lockWaitMs) && isApparentLock(request),
  );
}

/** Its latest requests are more than it sends when it runs alone, and are not new. */
function isPolling(trial: TrialExecutor, name: InstanceName): boolean {
  const { requests } = profileFor(trial.baseline.profile, name);
  // The timers of a holder fire beside its work, above all just after a long delay.
  const isTimer = ({ signature }: Exchange): boolean =>
    trial.baseline.background.has(signature) && trial.tracker.heldBy(name).length > 0;
  const latest = possibleRetries(latestWork(trial, name).filter((one) => !isTimer(one)));
  // The ordinals of a second trigger to one process include the requests of the first.
  const own = trial.exchangesOf(name).filter(({ ordinal }) => ordinal > 0);
  const counted = latest.map(({ signature, ordinal }) => ({
    usual: Math.max(1, requests.get(signature) ?? 0),
    count: own.filter((one) => one.signature === signature && one.ordinal <= ordinal).length,
  }));
  return (
    counted.length > 0 &&
    counted.every(({ count, usual }) => count > usual) &&
    counted.some(({ count }) => count >= attemptsOfWaiter)
  );
}

/** Its latest requests, newest first, without those of its timers. */
function latestWork(trial: TrialExecutor, name: InstanceName): readonly Exchange[] {
  const { backgroundReads } = trial.baseline;
  return trial
    .exchangesOf(name)
    .slice(-200)
    .filter((one) => one.ordinal > 0 && one.sentMs !== undefined && one.isBackground !== true)
    .filter((one) => one.lockEffect !== 'renew' && !backgroundReads.has(one.signature))
    .reverse();
}

/**
 * A page may repeat a query a few times on its way, so queries show a wait only once it has lasted.
 * @param work newest first
 */
function possibleRetries(work: readonly Exchange[]): readonly Exchange[] {
  const latest = work.slice(0, attemptsOfWaiter - 1);
  if (!latest.every(({ request }) => request.sql && request.effect === 'read')) return latest;
  const fromMs = (work[0]?.arrivedMs ?? 0) - lockWaitMs;
  return work.slice(0, work.filter(({ arrivedMs }) => arrivedMs > fromMs).length + 1);
}
