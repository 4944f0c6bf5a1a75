/** Notices that holding an instance has become a fault of its own: a lost lease, or a timeout. */
import { otherInstance, type InstanceName } from '../../chaos/model/app-report.ts';
import type { HeldMessage } from '../instance/held-message.ts';
import { profileFor } from '../instance/profile.ts';
import type { InstanceGrant } from '../lock/grant.ts';
import type { Disturbance } from '../record/trial.ts';
import { longDelayMs, minClientTimeoutMs } from '../testbed/timing.ts';
import { isDataWrite, signatureOf, takesTask, type Exchange } from '../traffic/trace.ts';
import { durableWrites, isTransactionControl } from '../traffic/transactions.ts';
import { isData } from './lock-model.ts';
import type { TrialExecutor } from './trial-executor.ts';

/** An observation comes before a guess. */
export function disturbanceOf(trial: TrialExecutor): Disturbance | undefined {
  const all = [...trial.actors.keys()].flatMap((name) => disturbanceAt(trial, name) ?? []);
  return all.find(({ isObserved }) => isObserved) ?? all[0];
}

function disturbanceAt(trial: TrialExecutor, name: InstanceName): Disturbance | undefined {
  const instance = trial.instance(name);
  const hold = instance.name === name ? instance.valve.hold : undefined;
  if (hasLapsed(trial, name)) {
    const note = `the lease of ${name} expired while it was working`;
    return { fault: 'pause', isObserved: true, note };
  }
  if (hold !== undefined && hasTimedOut(trial, name, hold)) {
    const note = `${name} stopped waiting for its delayed request`;
    return { fault: 'lose-reply', isObserved: showedTimeout(trial, name, hold), note };
  }
  if (abandonedAcquire(trial, name))
    return guessedTimeout(
      `${name} stopped waiting for its acquire, which fencepost had delayed (raise the timeout of its client)`,
    );
  if (failedOnStandby(trial, name))
    return guessedTimeout(
      `${name} failed before its first statement, after fencepost had kept it waiting (raise the timeout of its client)`,
    );
  return hold && causedByLongDelay(trial, name, hold);
}

function guessedTimeout(note: string): Disturbance {
  return { fault: 'lose-reply', isObserved: false, note };
}

/**
 * A program that never awaits a request also moves on without its reply. One that has timed out
 * reports a failure, closes the connection and carries on, or sends the request more often than usual.
 */
function showedTimeout(trial: TrialExecutor, name: InstanceName, hold: HeldMessage): boolean {
  const { exchange, closedMs = Infinity, toMs = Infinity } = hold;
  const sent = trial.exchangesOf(name);
  // An exit closes every connection, whether or not its request was awaited.
  const outlives =
    (trial.instance(name).program.endedMs ?? Infinity) > closedMs + minClientTimeoutMs;
  const carriesOn =
    closedMs < toMs && (outlives || sent.some(({ arrivedMs }) => arrivedMs > closedMs));
  const timesIn = (all: readonly Exchange[]): number =>
    all.filter(({ signature }) => signature === exchange.signature).length;
  const { faultFree } = trial.baseline;
  const usual = Math.max(
    ...['A', 'B'].map((one) => timesIn(faultFree.filter(({ actor }) => actor === one))),
  );
  const isRetried = usual > 0 && timesIn(sent.filter(({ arrivedMs }) => arrivedMs < toMs)) > usual;
  return hasFailed(trial, name) || carriesOn || isRetried;
}

function hasFailed(trial: TrialExecutor, name: InstanceName): boolean {
  const { program, triggers } = trial.instance(name);
  return (triggers.get(name)?.response?.status ?? 0) >= 500 || (program.exitCode ?? 0) !== 0;
}

/** The timeout of a transaction may run while its BEGIN stands by. That instance has seen nothing of its rival. */
function failedOnStandby(trial: TrialExecutor, name: InstanceName): boolean {
  const work = trial.exchangesOf(name).filter(({ ordinal }) => ordinal > 0);
  const [first] = work;
  if (first === undefined || !work.every(isTransactionControl)) return false;
  return (first.sentMs ?? 0) - first.arrivedMs > longDelayMs && failedAt(trial, first);
}

/** A client may notice that its time is up only once it has the reply. A rival may time out behind a held transaction. */
function causedByLongDelay(
  trial: TrialExecutor,
  name: InstanceName,
  { exchange, fromMs, toMs = 0 }: HeldMessage,
): Disturbance | undefined {
  if (toMs - fromMs < longDelayMs || trial.sharesProcess || trial.fault !== 'overlap')
    return undefined;
  const renews = trial.baseline.faultFree.some(({ renewing }) => renewing);
  const renewedMs = trial.exchangesOf(name).findLast(({ renewing }) => renewing)?.repliedMs ?? 0;
  const wasReclaimed = ({ taken, leaseMs, toMs: endMs = 0 }: InstanceGrant): boolean =>
    taken === true && leaseMs === undefined && endMs > Math.max(fromMs, renewedMs) + longDelayMs;
  if (renews && trial.tracker.grantsToActor(name).some(wasReclaimed)) {
    const note = `the delay stopped the heartbeats of ${name}, so its lock was taken over`;
    return { fault: 'pause', isObserved: true, note };
  }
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
    guessedTimeout(
      `${failed.actor} failed after a long delay, which probably outlasted a timeout of its own`,
    )
  );
}

/** Whether its instance ended with an error, without getting on with its work after this request. */
function failedAt(trial: TrialExecutor, { actor, arrivedMs }: Exchange): boolean {
  const isWork = (one: Exchange): boolean =>
    isDataWrite(one) && isData(one, trial.baseline) && one.request.sql?.verbs.length !== 0;
  return (
    hasFailed(trial, actor) &&
    !trial.exchangesOf(actor).some((one) => one.arrivedMs > arrivedMs && isWork(one))
  );
}

function hasLapsed(trial: TrialExecutor, name: InstanceName): boolean {
  const work = trial
    .exchangesOf(name)
    .filter((one) => one.ordinal > 0 && one.isBackground !== true)
    .filter((one) => !trial.baseline.backgroundReads.has(one.signature));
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
  const { triggers, program, valve } = trial.instance(name);
  const { exchange, fromMs, toMs = Infinity, closedMs = 0 } = hold;
  const sent = trial.exchangesOf(name);
  // Another job of a timer takes and releases its own lock meanwhile.
  const nextLockMs = trial.completion.traits.hasOtherJobs
    ? trial.tracker.grantsOf(name).find((one) => one.fromMs > fromMs)?.fromMs
    : undefined;
  const endsSection = ({ lockEffect, arrivedMs }: Exchange): boolean =>
    lockEffect === 'release' && exchange.occurrence > 0 && arrivedMs < (nextLockMs ?? Infinity);
  const movesMs = sent
    .filter((one) => one.signature === exchange.signature || endsSection(one))
    .filter((one) => one !== exchange)
    .map(({ arrivedMs }) => arrivedMs);
  // A trigger that only queues a task does not wait for the requests of that task.
  const isInTask =
    !profileFor(trial.baseline.profile, name).triggerWaits &&
    sent.some(
      (one) => takesTask(one, valve.trace.background) && (one.repliedMs ?? Infinity) < fromMs,
    );
  const { ok, atMs: answeredMs } = triggers.get(name) ?? { ok: false, atMs: 0 };
  const endsMs = [...movesMs, closedMs, isInTask && ok ? 0 : answeredMs, program.endedMs ?? 0];
  const firstMs = Math.min(...endsMs.filter((atMs) => atMs > fromMs));
  return firstMs > fromMs + minClientTimeoutMs && firstMs < toMs;
}
