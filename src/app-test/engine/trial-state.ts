/** Describes a running trial to its strategy, as plain data. */
import type { InstanceName } from '../../chaos/model/app-report.ts';
import type { Instance } from '../instance/instance.ts';
import { reachedLockServer } from '../lock/grant.ts';
import type { RecordedRequest } from '../record/trial.ts';
import type { BlockedBy, InstanceState, TrialState, LockRequest } from '../strategies/state.ts';
import { isDataWrite, type Exchange, anyPointOf } from '../traffic/trace.ts';
import { recordedRequests } from './recorder.ts';
import type { TrialExecutor } from './trial-executor.ts';
import { hasTimedOut } from './disturbance.ts';

export function stateOf(trial: TrialExecutor): TrialState {
  const requests = recordedRequests(trial);
  return {
    A: instanceState(trial, 'A', requests),
    B: instanceState(trial, 'B', requests),
    timedOut: trial.timedOut,
    takeover: trial.takeoverMs !== undefined,
    takeoverMs: trial.takeover?.fromMs,
    takeoverLimitMs: trial.testbed.file.app.takeover,
    recovering: isRecovering(trial, trial.obstacles.get('B')),
    isQueue: trial.isQueue,
    unexpired: trial.unexpired,
    disturbance: trial.disturbance?.note,
    disturbedAs: trial.disturbance?.fault,
    prolonged: performance.now() > (trial.overdueMs ?? Infinity),
    deadlocked: trial.deadlock !== undefined,
    trapped: trial.isTrapped,
    hasSessions: trial.tracker.sessions.some(({ timeoutMs }) => timeoutMs !== undefined),
    endedSession: trial.expiry === 'session',
    evidence: [...trial.evidence],
    violated: trial.violations.after,
  };
}

function instanceState(
  trial: TrialExecutor,
  name: InstanceName,
  requests: readonly RecordedRequest[],
): InstanceState {
  const instance = trial.actors.get(name);
  if (instance === undefined) return notStarted;
  const { program, triggers } = instance;
  return {
    started: true,
    held: trial.isHeld(name),
    lastHeld: instance.name === name ? lastHeldOf(trial, instance) : undefined,
    finished: trial.isFinished(name),
    exited: program.closed,
    answered: triggers.get(name) !== undefined,
    failed: instance.hasFailed(name),
    gaveUp: trial.gaveUp.includes(name),
    blockedBy: trial.obstacles.get(name),
    locks: locksOf(trial, name),
    requests: requests.filter((request) => request.instance === name),
    controls: instance.valve.controls.exchanges.map(controlOf),
    summary: instance.summary,
  };
}

function controlOf(exchange: Exchange): LockRequest {
  const { arrivedMs, request } = exchange;
  return { point: anyPointOf(exchange), arrivedMs, control: request.opens ?? 'keepalive' };
}

function locksOf(trial: TrialExecutor, name: InstanceName): InstanceState['locks'] {
  const { testbed } = trial;
  return trial.heldBy(name).flatMap(({ owner, record, leaseMs }) =>
    trial.tracker
      .entriesOf(owner, record)
      .slice(0, 1)
      .map(({ expiry, ttlMs, sessionId }) => ({
        name: testbed.store.nameOf(record),
        expiry,
        leftMs: ttlMs ?? leaseMs ?? (expiry === 'never' ? undefined : 0),
        unknownLease: expiry === 'server' && (ttlMs ?? leaseMs) === undefined,
        inSession: sessionId !== undefined,
      })),
  );
}

function isRecovering(trial: TrialExecutor, blockedBy: BlockedBy | undefined): boolean {
  const { vacancy, testbed, actors } = trial;
  if (vacancy?.owner !== 'A' || trial.takeover !== undefined || trial.isHeld('B')) return false;
  if (actors.get('B')?.program.closed !== false || blockedBy?.kind === 'database') return false;
  if (testbed.file.app.takeover !== undefined) return true;
  return trial.completion.traits.triesAgain && asksForWork(trial);
}

/** The poll of a queue names no job, but it may write. A program that only reads has found the work done. */
function asksForWork(trial: TrialExecutor): boolean {
  const isPoll = (one: Exchange): boolean =>
    reachedLockServer(one) && one.ordinal > 0 && isDataWrite(one);
  return trial
    .exchangesOf('B')
    .some((one) => trial.contests(one) || (trial.isQueue && isPoll(one)));
}

function lastHeldOf(
  trial: TrialExecutor,
  { name, valve, program }: Instance,
): InstanceState['lastHeld'] {
  if (valve.hold === undefined) return undefined;
  const { exchange, toMs = Infinity, closedMs = Infinity } = valve.hold;
  return {
    channel: exchange.channel,
    text: exchange.request.text,
    delivered: valve.delivered,
    closed: closedMs < toMs,
    blocksOthers: valve.isQueuedBehindHold,
    fromMs: valve.hold.fromMs,
    toMs: valve.hold.toMs,
    abandoned: (program.endedMs ?? Infinity) < toMs,
    timedOut: hasTimedOut(trial, name, valve.hold),
  };
}

const notStarted: InstanceState = {
  started: false,
  held: false,
  finished: false,
  exited: false,
  answered: false,
  failed: false,
  locks: [],
  requests: [],
  summary: 'not started',
};
