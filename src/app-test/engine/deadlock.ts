/** Watches for instances that wait for each other's locks, or in a queue that cannot move. */
import type { InstanceName } from '../../chaos/model/app-report.ts';
import type { LockObservation } from '../record/observation.ts';
import type { TrialExecutor } from './trial-executor.ts';
import { blockedStatement, keepsWaiting, lockAwaitedBy } from './waiting.ts';
import { mutualWaitMs } from '../testbed/timing.ts';
import { queueText } from './waiter-faults.ts';
import type { InstanceGrant } from '../lock/grant.ts';

/**
 * Call it repeatedly while both instances run. A client may give up and begin again, so a mutual
 * wait is watched until it costs a lease, or half of `app.timeout`.
 * @returns whether the wait has lasted, so that the trial cannot continue
 */
export async function isDeadlocked(trial: TrialExecutor): Promise<boolean> {
  const { baseline, wakeups, testbed } = trial;
  const wait = await mutualWaitOf(trial);
  if (wait !== undefined)
    trial.endedMutualWait = { kind: 'mutual-wait', awaited: wait.awaited, hasLasted: false };
  const hasLasted =
    wait !== undefined &&
    (baseline.lastingCauses.has('mutual-wait') ||
      wakeups.hasPassed(wait.sinceMs, testbed.file.app.timeout / 2) ||
      (await isInDatabase(trial)));
  if (trial.endedMutualWait === undefined || !(hasLasted || hasLostLease(trial))) return false;
  baseline.lastingCauses.add('mutual-wait');
  trial.deadlock = { ...trial.endedMutualWait, hasLasted: true };
  trial.endedMutualWait = undefined;
  return true;
}

async function mutualWaitOf(trial: TrialExecutor): Promise<TrialExecutor['mutualWait']> {
  const [a, b] = [await awaitedBy(trial, 'A'), await awaitedBy(trial, 'B')];
  if (a === undefined || b === undefined) {
    trial.mutualWait = undefined;
    return undefined;
  }
  if (trial.mutualWait?.awaited.A !== a || trial.mutualWait.awaited.B !== b)
    trial.mutualWait = { awaited: { A: a, B: b }, sinceMs: performance.now() };
  const { sinceMs } = trial.mutualWait;
  if (!trial.wakeups.hasPassed(sinceMs, mutualWaitMs)) return undefined;
  for (const name of ['A', 'B'] as const) {
    if (!(await keepsWaiting(trial, name, sinceMs))) return undefined;
  }
  return trial.mutualWait;
}

/** Both wait in one database, which can end that only by rejecting a statement. */
async function isInDatabase(trial: TrialExecutor): Promise<boolean> {
  const [a, b] = [await blockedStatement(trial, 'A'), await blockedStatement(trial, 'B')];
  return a !== undefined && a.channel === b?.channel;
}

function hasLostLease({ tracker, expiry }: TrialExecutor): boolean {
  const grants = (['A', 'B'] as const).flatMap((name) => tracker.grantsToActor(name));
  return (
    expiry === 'none' &&
    grants.some(({ toMs, releasedBy }) => toMs !== undefined && releasedBy === undefined)
  );
}

/** Call it once `app.timeout` has passed, because a waiter may have a timeout of its own. */
export async function noteStuckQueue(trial: TrialExecutor): Promise<void> {
  const { tracker } = trial;
  await tracker.refresh();
  const live = [...trial.actors.keys()].filter(
    (name) => tracker.entriesOf(name).length > 0 || !trial.isFinished(name),
  );
  const grant = live.flatMap((name) => tracker.heldBy(name)).find((one) => isUnused(trial, one));
  if (grant === undefined || trial.sharesProcess || live.some((name) => trial.isHeld(name))) return;
  const { owner, record, acquiredBy } = grant;
  const waits = (name: InstanceName): boolean => tracker.queuesOf(name).includes(record);
  const hasQueue = live.some(waits) || acquiredBy?.busyRecord === record;
  if (!hasQueue || !live.every((name) => waits(name) || name === owner)) return;
  const lock = trial.testbed.store.nameOf(record);
  const queue = queueText(trial, record);
  trial.addEvidence(
    'no waiter can proceed',
    true,
    `the queue of ${lock} is ${queue}`,
    'lock service',
  );
  const forMs = performance.now() - grant.fromMs;
  trial.deadlock ??= { kind: 'stuck-queue', owner, lock, queue, forMs, ownerWaits: waits(owner) };
}

/** Whether the owner of a grant is alive, and has sent none of its work in half of `app.timeout`. */
function isUnused(trial: TrialExecutor, { owner, fromMs, entry }: InstanceGrant): boolean {
  const { timeoutMs, profile } = trial.baseline;
  if (entry.sessionId === undefined || trial.instance(owner).program.closed) return false;
  // Without known work, only a second entry in the queue shows that the owner does not use its first.
  if (trial.guarded.size === 0 && trial.tracker.queuesOf(owner).length === 0) return false;
  return (
    performance.now() - fromMs > timeoutMs / 2 + profile.sectionMs &&
    !trial
      .exchangesOf(owner)
      .some(({ signature, arrivedMs }) => arrivedMs > fromMs && trial.guarded.has(signature))
  );
}

/** The waits that were watched, and a deadlock that a database reported. */
export function waitObservations(trial: TrialExecutor): readonly LockObservation[] {
  const watched = [trial.deadlock ?? [], trial.endedMutualWait ?? []].flat();
  const victim = trial.exchanges.find(({ reply }) => reply?.refusal === 'deadlock');
  if (victim === undefined || trial.deadlock !== undefined) return watched;
  const { channel, request, actor, repliedMs: atMs } = victim;
  return [...watched, { kind: 'database-deadlock', channel, actor, request: request.text, atMs }];
}

async function awaitedBy(trial: TrialExecutor, name: InstanceName): Promise<string | undefined> {
  const record = lockAwaitedBy(trial, name, true);
  if (record !== undefined) return trial.testbed.store.nameOf(record);
  const statement = await blockedStatement(trial, name);
  return statement && `a lock in "${statement.channel}"`;
}
