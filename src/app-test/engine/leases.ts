/** Ends leases, and notices those that ended although no action ended them. */
import { setTimeout as sleep } from 'node:timers/promises';
import { otherInstance, type InstanceName } from '../../domain/run/app-report.ts';
import { RowLocked } from '../../services/inconclusive.ts';
import { profileFor } from '../instance/profile.ts';
import { signatureOf, type Exchange, takesTask } from '../traffic/trace.ts';
import {
  effectOf,
  isDataWrite,
  durableWrites,
  isTransactionControl,
} from '../traffic/transactions.ts';
import { isApparentLock } from '../traffic/apparent-locks.ts';
import type { Action } from '../record/action.ts';
import type { TrialExecutor } from './trial-executor.ts';
import type { BlockedBy, TrialState } from '../strategies/state.ts';
import { jitterMs, minClientTimeoutMs, rowPrecisionMs, longDelayMs } from '../testbed/timing.ts';
import { isData } from './lock-model.ts';
import type { InstanceGrant } from '../lock/grant.ts';
import type { HeldMessage } from '../instance/held-message.ts';
import { hasExpiringRecord } from './expiring-records.ts';

/** Ends the leases of an instance, or waits until they expire. */
export async function expire(
  trial: TrialExecutor,
  action: Action<'expire'>,
): Promise<TrialState['unexpired']> {
  const { instance, situation, only, beforeB } = action;
  const { tracker } = trial;
  await tracker.refresh();
  if (beforeB !== true && tracker.checkExpiry(instance, situation)) return 'no-expiry';
  const held = tracker.recordsOf(instance);
  if (held.length > 0) trial.contested = held;
  const entries = held.flatMap((record) => tracker.entriesOf(instance, record));
  const leftMs = Math.max(0, ...entries.map((entry) => tracker.leaseMs(entry) ?? Infinity));
  trial.vacancy = { owner: instance, situation, dueMs: performance.now() + leftMs };
  // Only B can show whether a lock without expiry is recovered.
  if (tracker.abandon(instance)) return undefined;
  markExercised(trial);
  // Nothing ends a database session, or a lease of unknown length, in a known time.
  const shortens = leftMs === Infinity || (await mayShorten(trial, action, leftMs));
  const isSession = entries.every(({ expiry }) => expiry === 'connection');
  return endLeases(trial, instance, { shortens, isSession, waits: only !== 'shorten' });
}

async function mayShorten(
  trial: TrialExecutor,
  { instance, only }: Action<'expire'>,
  leftMs: number,
): Promise<boolean> {
  const { naturalExpiry, isLeaseTooLong = false } = trial.settings;
  if (naturalExpiry || only === 'wait') return false;
  if (isLeaseTooLong || only === 'shorten') return true;
  return !(await hasExpiringRecord(trial, instance, leftMs));
}

async function endLeases(
  trial: TrialExecutor,
  instance: InstanceName,
  { shortens, isSession, waits }: Readonly<Record<'shortens' | 'isSession' | 'waits', boolean>>,
): Promise<TrialState['unexpired']> {
  const shortened = shortens && (await shorten(trial, instance));
  if (shortened === 'row-locked') {
    trial.vacancy = undefined;
    return shortened;
  }
  if (shortened) {
    trial.expiry = isSession ? 'session' : 'shortened';
    if (waits) await trial.waitForExpiry(instance, trial.contested);
    trial.addEvent(instance, 'expire', trial.expiry);
  } else if (waits) await expireNaturally(trial, instance);
  return undefined;
}

/** Call it when B has had its chance. A lock without expiry that B asked for in vain is a violation. */
export function judgeVacancy(trial: TrialExecutor, blockedBy?: BlockedBy): TrialState['unexpired'] {
  const { vacancy, takeover } = trial;
  if (vacancy === undefined) return undefined;
  if (takeover !== undefined) {
    markExercised(trial);
    // B took so long that the shortening made no difference to A.
    if (trial.expiry === 'shortened' && takeover.fromMs > vacancy.dueMs) trial.expiry = 'natural';
    return undefined;
  }
  const asked = trial.exchangesOf('B').some((one) => trial.contests(one));
  const failed = asked && blockedBy?.kind !== 'database';
  if (!failed || !trial.tracker.isAbandonedBy(vacancy.owner)) return undefined;
  return trial.tracker.checkExpiry(vacancy.owner, vacancy.situation) ? 'no-expiry' : undefined;
}

function markExercised({ baseline, checked }: TrialExecutor): void {
  if (baseline.scope.guessed !== true) checked.add('lock-expires');
}

async function expireNaturally(trial: TrialExecutor, instance: InstanceName): Promise<void> {
  if (trial.expiry === 'none') trial.expiry = 'natural';
  await trial.waitForExpiry(instance, trial.contested);
  if (trial.testbed.store.tables) await sleep(rowPrecisionMs);
  trial.addEvent(instance, 'expire', 'natural');
}

/** Deleting a lock that clients expire would skip the program's own takeover code. */
function shorten({ tracker }: TrialExecutor, name: InstanceName): Promise<boolean | 'row-locked'> {
  return tracker
    .endLeases(name, ({ expiry }) => ['server', 'connection'].includes(expiry))
    .catch((error: unknown) => {
      if (error instanceof RowLocked) return 'row-locked';
      throw error;
    });
}

/** Whether holding an instance may have become a fault. @returns the reason */
export function disturbanceOf(trial: TrialExecutor): string | undefined {
  for (const [name, instance] of trial.actors) {
    const { hold } = instance.gate;
    if (hasLapsed(trial, name)) return `the lease of ${name} expired while it was working`;
    if (abandonedAcquire(trial, name))
      return `${name} stopped waiting for its acquire, which fencepost had delayed (raise the timeout of its client)`;
    if (failedOnStandby(trial, name))
      return `${name} failed before its first statement, after fencepost had kept it waiting (raise the timeout of its client)`;
    if (hold === undefined || instance.name !== name) continue;
    if (hasTimedOut(trial, name, hold)) return `${name} stopped waiting for its delayed request`;
    const timeout = timeoutCausedBy(trial, name, hold);
    if (timeout !== undefined) return timeout;
    if (retrySucceeded(possibleAcquires(trial, otherInstance(name)), hold))
      return `a lock that fencepost does not follow may have expired while ${name} was delayed`;
  }
  return undefined;
}

/** The timeout of a transaction may run while its BEGIN stands by. That instance has seen nothing of its rival. */
function failedOnStandby(trial: TrialExecutor, name: InstanceName): boolean {
  const work = trial.exchangesOf(name).filter(({ ordinal }) => ordinal > 0);
  const [first] = work;
  if (first === undefined || !work.every(isTransactionControl)) return false;
  return (first.sentMs ?? 0) - first.arrivedMs > longDelayMs && failedAt(trial, first);
}

/** A client may notice that its time is up only once it has the reply. A rival may time out behind a held transaction. */
function timeoutCausedBy(
  trial: TrialExecutor,
  name: InstanceName,
  { exchange, fromMs, toMs = 0 }: HeldMessage,
): string | undefined {
  if (toMs - fromMs < longDelayMs || trial.sharesProcess || trial.fault !== 'overlap')
    return undefined;
  const renews = trial.baseline.faultFree.some(({ renewing }) => renewing);
  const renewedMs = trial.exchangesOf(name).findLast(({ renewing }) => renewing)?.repliedMs ?? 0;
  const wasReclaimed = ({ taken, leaseMs, toMs: endMs = 0 }: InstanceGrant): boolean =>
    taken === true && leaseMs === undefined && endMs > Math.max(fromMs, renewedMs) + longDelayMs;
  if (renews && trial.tracker.grantsToActor(name).some(wasReclaimed))
    return `the delay stopped the heartbeats of ${name}, so its lock was taken over`;
  // After a write of the rival, or a deadlock, a failure may have another cause.
  const writes = [...durableWrites(trial.exchangesOf(otherInstance(name))).keys()];
  if (writes.some((one) => one.ordinal > 0 && one.arrivedMs < toMs && isData(one, trial.baseline)))
    return undefined;
  if (trial.exchanges.some(({ reply }) => reply?.refusal === 'deadlock')) return undefined;
  const wasStalled = (one: Exchange): boolean =>
    one === exchange ||
    (one.request.sql !== undefined &&
      Math.min(one.repliedMs ?? toMs, toMs) - Math.max(one.arrivedMs, fromMs) > longDelayMs);
  const failed = trial.exchanges.find((one) => wasStalled(one) && failedAt(trial, one));
  return (
    failed &&
    `${failed.actor} failed after a long delay, which probably outlasted a timeout of its own`
  );
}

/** Whether its instance ended with an error, without getting on with its work after this request. */
function failedAt(trial: TrialExecutor, { actor, arrivedMs }: Exchange): boolean {
  const { program, triggers } = trial.instance(actor);
  const hasFailed =
    (triggers.get(actor)?.response?.status ?? 0) >= 500 || (program.exitCode ?? 0) !== 0;
  const isWork = (one: Exchange): boolean =>
    isDataWrite(one) && isData(one, trial.baseline) && one.request.sql?.verbs.length !== 0;
  return (
    hasFailed && !trial.exchangesOf(actor).some((one) => one.arrivedMs > arrivedMs && isWork(one))
  );
}

function hasLapsed(trial: TrialExecutor, name: InstanceName): boolean {
  const work = trial
    .exchangesOf(name)
    .filter((one) => one.ordinal > 0 && one.idle !== true)
    .filter((one) => !trial.baseline.background.has(one.signature));
  return trial.tracker
    .grantsToActor(name)
    .filter(({ releasedBy, taken }) => releasedBy === undefined && taken === undefined)
    .some(({ toMs = Infinity }) => work.some(({ sentMs = 0 }) => sentMs > toMs));
}

/** A client may time out and keep its connection. Its acquire then gives it a lock that it never uses. */
function abandonedAcquire(trial: TrialExecutor, name: InstanceName): boolean {
  const { points, profile } = trial.baseline;
  const section = points.filter(({ lockEffect }) => lockEffect !== 'renew').map(signatureOf);
  const exchanges = trial.exchangesOf(name);
  const acquire = exchanges.find(({ lockEffect }) => lockEffect === 'acquire');
  if (acquire === undefined || section.length === 0 || profileFor(profile, name) !== profile)
    return false;
  const wasDelayed = (acquire.sentMs ?? 0) - acquire.arrivedMs > minClientTimeoutMs;
  const later = exchanges.slice(exchanges.indexOf(acquire) + 1);
  return wasDelayed && !later.some(({ signature }) => section.includes(signature));
}

export function hasTimedOut(trial: TrialExecutor, name: InstanceName, hold: HeldMessage): boolean {
  const { triggers, program, gate } = trial.instance(name);
  const { exchange, fromMs, toMs = Infinity, closedMs = 0 } = hold;
  const sent = trial.exchangesOf(name);
  const movesMs = sent
    .filter(
      ({ signature, lockEffect }) =>
        signature === exchange.signature || (lockEffect === 'release' && exchange.occurrence > 0),
    )
    .filter((one) => one !== exchange)
    .map(({ arrivedMs }) => arrivedMs);
  // A trigger that only queues a task does not wait for the requests of that task.
  const isInTask =
    !profileFor(trial.baseline.profile, name).triggerWaits &&
    sent.some(
      (one) => takesTask(one, gate.trace.housekeeping) && (one.repliedMs ?? Infinity) < fromMs,
    );
  const { ok, atMs: answeredMs } = triggers.get(name) ?? { ok: false, atMs: 0 };
  const endsMs = [...movesMs, closedMs, isInTask && ok ? 0 : answeredMs, program.endedMs ?? 0];
  const firstMs = Math.min(...endsMs.filter((atMs) => atMs > fromMs));
  return firstMs > fromMs + minClientTimeoutMs && firstMs < toMs;
}

/** Beside a recognized lock, another one needs a lock's name. Polls change their answers anyway. */
function possibleAcquires(trial: TrialExecutor, name: InstanceName): readonly Exchange[] {
  const { lockNames, idle } = trial.baseline;
  return trial
    .exchangesOf(name)
    .filter(({ signature }) => !idle.has(signature))
    .filter(({ request }) => lockNames.length === 0 || isApparentLock(request));
}

/** A write that is retried and then gets another answer, while its rival is held, saw a timer fire. */
function retrySucceeded(
  exchanges: readonly Exchange[],
  { fromMs, toMs = Infinity }: HeldMessage,
): boolean {
  const previous = new Map<string, Exchange>();
  const writes = exchanges.filter(
    (one) => one.ordinal > 0 && isDataWrite(one) && (one.repliedMs ?? Infinity) < toMs,
  );
  return writes.some((one, index) => {
    const key = [one.signature, one.request.records].join();
    const before = previous.get(key);
    previous.set(key, one);
    if (before === undefined) return false;
    // A loop may have several polls, such as one for new jobs and one for expired ones.
    const round = writes.slice(writes.lastIndexOf(before, index), index);
    const isRetry = round.length === 1 || round.every((poll) => effectOf(poll) === 'wrote-nothing');
    const pauseMs = one.arrivedMs - (before.repliedMs ?? Infinity);
    const isLate = pauseMs > jitterMs && one.arrivedMs > fromMs + minClientTimeoutMs;
    return isRetry && isLate && before.reply?.text !== one.reply?.text;
  });
}
