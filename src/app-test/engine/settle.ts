/** The `wait` action: it waits until a condition holds, or nothing more happens. */
import { isLedAgain } from '../verdict/interruptions.ts';
import { lockChannel, otherInstance, type InstanceName } from '../../chaos/model/app-report.ts';
import type { Action, Condition } from '../record/action.ts';
import { isDeadlocked, noteStuckQueue } from './deadlock.ts';
import type { TrialExecutor } from './trial-executor.ts';
import type { BlockedBy } from '../strategies/state.ts';
import { blockedStatement, lockAwaitedBy, obstacleOf } from './waiting.ts';
import { idleMs, lockPollMs, maxLeaseReserveMs, lateTimerMs } from '../testbed/timing.ts';
import { formatDuration } from '../../base/domain/duration.ts';
import { noteHold } from './proxy-faults.ts';
import { prolong } from './waiter-faults.ts';
import { processTable } from '../../base/platform/processes/system-table.ts';
import { isApparentLock } from '../traffic/apparent-locks.ts';
import { profileFor } from '../instance/profile.ts';
import type { Exchange } from '../traffic/trace.ts';

/** False while the wait goes on. */
type Ending = boolean | BlockedBy;
type Check = (trial: TrialExecutor, name: InstanceName, forMs: number) => Ending | Promise<Ending>;

/** A held instance resumes when this share of its lease is left, plus the time that its work takes. */
const leaseReserve = 1 / 4;
/** fencepost renews a lease when less than this share of it is left. Most clients that renew do so sooner. */
const prolongedShare = 0.55;

const checks: Readonly<Record<Condition, Check>> = {
  ready: (trial, name) => canBegin(trial, name) || blocked(trial, name),
  point: (trial, name) => hasStopped(trial, name) && !mayTakeTask(trial, name),
  stuck: (trial, name) => hasStopped(trial, name) || blocked(trial, name),
  turn: async (trial, name) =>
    hasStopped(trial, name) ||
    ((await obstacleOf(trial, name, true)) ??
      (!trial.baseline.profile.outlivesLease && leaseEnd(trial, name))),
  'gives-up': (trial, name) => hasStopped(trial, name) || hasGivenUp(trial, name),
  overtakes: (trial, name) => {
    const isDone = trial.tracker.grantsOf(name).length > 0 && trial.isFinished(name);
    return isDone || trial.isHeld(name) || trial.instance(name).program.closed;
  },
  'stops-waiting': hasStoppedWaiting,
  quiet: (trial, name, quietMs) => {
    const { program, valve } = trial.instance(name);
    return program.closed || trial.wakeups.hasPassed(valve.trace.progressMs, quietMs);
  },
  idle: (trial, name, quietMs) => {
    const { program, valve } = trial.instance(name);
    return program.closed || trial.wakeups.hasPassed(valve.activeMs, quietMs);
  },
  takeover: hasTakenOver,
  works: async (trial, name) => (await isUnlocked(trial, name)) || works(trial, name),
  unlocked: isUnlocked,
  led: (trial) => {
    const { events, baseline } = trial;
    const hasExited = trial.instances.every(({ program }) => program.closed);
    return hasExited || isLedAgain(events, trial.exchanges, baseline.leaderWork);
  },
  trapped: (trial, name) => {
    const { valve, program } = trial.instance(name);
    trial.wakeups.poll();
    return valve.trap?.sprungMs !== undefined || program.closed;
  },
  'trap-answered': (trial, name) => {
    trial.wakeups.poll();
    return trial.instance(name).valve.trap?.isAnswered === true;
  },
  finished: async (trial, name) => {
    await refresh(trial);
    return trial.isFinished(name);
  },
  end: hasEnded,
};

/** @throws {Inconclusive} a wait without a limit took longer than `app.timeout` */
export async function settle(trial: TrialExecutor, wait: Action<'wait'>): Promise<void> {
  const { instance: name, until, withinMs, quietMs = 0 } = wait;
  trial.lockReadMs = 0;
  trial.timedOut = !(await trial.until(async () => {
    if (wait.prolongs === true) await prolongIfDue(trial, otherInstance(name));
    const ending = await checks[until](trial, name, quietMs);
    trial.obstacles.set(name, typeof ending === 'object' ? ending : undefined);
    return ending !== false;
  }, withinMs));
  if (trial.timedOut && (withinMs ?? Infinity) >= trial.baseline.timeoutMs)
    await noteStuckQueue(trial);
  if (trial.timedOut && withinMs === undefined) {
    const running = [name, ...trial.actors.keys()].find((one) => !trial.isFinished(one));
    throw trial.timeoutOf(trial.instance(running ?? name));
  }
  const blockedBy = trial.obstacles.get(name);
  if (blockedBy !== undefined && until !== 'ready') noteBlocked(trial, name, blockedBy);
  noteHold(trial, name);
}

function noteBlocked(trial: TrialExecutor, name: InstanceName, blockedBy: BlockedBy): void {
  trial.addEvent(name, 'blocked', blockedBy.text);
  trial.hasUnexplainedWait ||= !['lock', 'database'].includes(blockedBy.kind);
  if (blockedBy.kind === 'silence' && isStarved(trial, name)) trial.starved = name;
}

/** A process that has not been seen asleep since its last request was not waiting, but short of a processor. */
function isStarved(trial: TrialExecutor, name: InstanceName): boolean {
  const instance = trial.instance(name);
  const silenceMs = trial.completion.silenceMs(instance) ?? Infinity;
  const isRestless = performance.now() > instance.valve.trace.progressMs + silenceMs + idleMs;
  return isRestless && processTable().isRunnable(instance.program.family()) === true;
}

export async function awaitTakeover(trial: TrialExecutor, action: Action<'wait'>): Promise<void> {
  const { takeovers } = trial.settings;
  const { file, onProgress } = trial.testbed;
  const withinMs = takeovers.limitMs(file.app.takeover ?? usualExpiryMs(trial));
  if (withinMs > 0) onProgress(`waiting up to ${formatDuration(withinMs)} for B to take over`);
  await settle(trial, { ...action, withinMs });
  const { startedMs } = trial.instance(action.instance);
  if (trial.takeover !== undefined) takeovers.add(trial.takeover.fromMs - startedMs);
  else if (trial.timedOut) takeovers.add(undefined);
}

/** A lock that usually has a lease, and was left without one, should be free by the end of that lease. */
function usualExpiryMs({ tracker, baseline: { profile } }: TrialExecutor): number | undefined {
  return tracker.isAbandonedBy('A') && profile.leaseMs ? profile.leaseMs + lateTimerMs : undefined;
}

async function hasTakenOver(trial: TrialExecutor, name: InstanceName): Promise<Ending> {
  if (trial.takeover !== undefined || trial.instance(name).program.closed) return true;
  const obstacle = await obstacleOf(trial, name, false);
  return obstacle?.kind === 'database' && obstacle;
}

/** A queue grants the lock even to a waiter that never notices, so a grant alone does not end the wait. */
async function hasStoppedWaiting(trial: TrialExecutor, name: InstanceName): Promise<boolean> {
  await refresh(trial);
  const { program, triggered } = trial.instance(name);
  const { triggerWaits } = profileFor(trial.baseline.profile, name);
  const isPastWait = ({ signature, lockEffect }: Exchange): boolean =>
    trial.guarded.has(signature) || lockEffect === 'release';
  if (program.closed || trial.exchangesOf(name).some(isPastWait)) return true;
  const { hasCaller, isBounded, endsWithExit } = trial.completion.traits;
  if (hasCaller) return triggerWaits && triggered !== undefined;
  // While the other instance holds the lock, a silent tick or task may still be waiting.
  const isFree = trial.heldBy(otherInstance(name)).length === 0;
  const mayHaveEnded = isFree || trial.completion.unit.awaitsNext?.(trial.instance(name)) === true;
  return isBounded && !endsWithExit && mayHaveEnded && trial.isFinished(name);
}

function hasStopped(trial: TrialExecutor, name: InstanceName): boolean {
  const isDelayed = trial.actors.get(name)?.valve.trap?.isDelaying === true;
  return isDelayed || trial.isHeld(name) || trial.isFinished(name);
}

/** The blocking read of a held worker would receive the task that is meant for the other. */
function mayTakeTask(trial: TrialExecutor, name: InstanceName): boolean {
  const { valve } = trial.instance(name);
  const limitMs = Math.min(idleMs, (trial.baseline.profile.leaseMs ?? Infinity) / 3);
  return valve.awaitsTimeout && !trial.wakeups.hasPassed(valve.hold?.fromMs ?? 0, limitMs);
}

async function blocked(trial: TrialExecutor, name: InstanceName): Promise<BlockedBy | false> {
  return (await obstacleOf(trial, name, false)) ?? false;
}

function canBegin(trial: TrialExecutor, name: InstanceName): boolean {
  const { isReady, valve, program } = trial.instance(name);
  return isReady || valve.hasSuspendedRequests || program.closed || valve.trap?.isDelaying === true;
}

async function hasGivenUp(trial: TrialExecutor, name: InstanceName): Promise<BlockedBy | false> {
  const obstacle = await obstacleOf(trial, name, false);
  if (obstacle?.kind !== 'database') return leaseEnd(trial, name);
  // A statement that is itself an acquire may time out.
  const statement = await blockedStatement(trial, name);
  return statement && isApparentLock(statement.request) ? leaseEnd(trial, name) : obstacle;
}

/** Whether the other actor must go on now to keep its lease. Under `overlap`, fencepost renews that in good time. */
async function leaseEnd(trial: TrialExecutor, name: InstanceName): Promise<BlockedBy | false> {
  const other = otherInstance(name);
  if (trial.heldBy(other).length === 0) return false;
  await refresh(trial);
  if (trial.fault === 'overlap') {
    const dueMs = performance.now() + timeToResumeMs(trial, other);
    if (await prolongIfDue(trial, other)) trial.overdueMs ??= dueMs;
  }
  const text = `the end of ${other}'s turn, before its lease expired`;
  return timeToResumeMs(trial, other) < 0 && { kind: 'lease', text };
}

/** @returns whether it has renewed the lease */
async function prolongIfDue(trial: TrialExecutor, name: InstanceName): Promise<boolean> {
  if (trial.testbed.store.prolong === undefined || trial.heldBy(name).length === 0) return false;
  await refresh(trial);
  if (timeAboveMs(trial, name, (leaseMs) => leaseMs * prolongedShare) >= 0) return false;
  await prolong(trial, { type: 'prolong', instance: name });
  await trial.tracker.refresh();
  trial.wakeups.poll();
  return true;
}

function timeToResumeMs(trial: TrialExecutor, name: InstanceName): number {
  return timeAboveMs(trial, name, (leaseMs) => {
    const reserveMs = Math.min(maxLeaseReserveMs, leaseMs * leaseReserve);
    return Math.min(leaseMs / 2, reserveMs + trial.baseline.profile.sectionMs);
  });
}

/** By how much the time left of its shortest lease exceeds a part of that lease. */
function timeAboveMs(
  trial: TrialExecutor,
  name: InstanceName,
  partOf: (leaseMs: number) => number,
): number {
  const timesMs = trial.heldBy(name).flatMap(({ owner, record, leaseMs = 0 }) =>
    trial.tracker
      .entriesOf(owner, record)
      // A session is renewed by keepalives, which are never held.
      .filter(({ sessionId }) => sessionId === undefined)
      .map(({ ttlMs = Infinity }) => ttlMs - partOf(leaseMs)),
  );
  return Math.min(...timesMs);
}

async function isUnlocked(trial: TrialExecutor, name: InstanceName): Promise<boolean> {
  await refresh(trial);
  return trial.instance(name).program.closed || trial.heldBy(name).length === 0;
}

/** Whether it has sent any of the work that the baseline did under the lock, if there is any. */
function works(trial: TrialExecutor, name: InstanceName): boolean {
  const work = trial.baseline.points
    .filter(({ channel, writes, lockEffect }) => channel !== lockChannel || (writes && !lockEffect))
    .map(({ id }) => id);
  const sent = trial.exchangesOf(name).filter(({ occurrence }) => occurrence > 0);
  return work.length === 0 || sent.some(({ signature }) => work.includes(signature));
}

async function hasEnded(trial: TrialExecutor): Promise<boolean> {
  const running = [...trial.actors.keys()].filter((name) => !trial.isFinished(name));
  const [last] = running;
  if (last === undefined) return trial.completion.isOver(trial.instances);
  await refresh(trial);
  if (running.length > 1) return !trial.sharesProcess && isDeadlocked(trial);
  if (!trial.baseline.profile.keepsLock || trial.expiry !== 'none') return false;
  // The other has finished and keeps the lock, as it does in the baseline.
  if (lockAwaitedBy(trial, last, true) === undefined) return false;
  const { valve } = trial.instance(last);
  if (valve.hold !== undefined && valve.trace.inFlight.has(valve.hold.exchange)) return false;
  valve.suspend('work');
  return true;
}

async function refresh(trial: TrialExecutor): Promise<void> {
  if (!trial.wakeups.hasPassed(trial.lockReadMs, lockPollMs)) return;
  await trial.tracker.refresh();
  trial.lockReadMs = performance.now();
  // What was decided before this read may be out of date.
  trial.wakeups.poll();
}
