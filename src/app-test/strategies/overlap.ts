/** `overlap`: nothing fails. B runs while A is held before a request and keeps its lease. */
import type { PausePoint, TrialSpec } from '../../chaos/model/app-report.ts';
import type { Evidence } from '../../base/domain/evidence.ts';
import { formatDuration } from '../../base/domain/duration.ts';
import type { InstanceState, TrialState } from './state.ts';
import { withCommits } from '../traffic/commit-points.ts';
import { planBothTasks, runBothTasks } from './both-tasks.ts';
import { mayRedeliver, planRedelivery, redeliver } from './redelivery.ts';
import { hasWaited } from './handover.ts';
import { planInSequence, runInSequence } from './in-sequence.ts';
import { priority } from './points.ts';
import { notReached, pairNotReached, passed, pointNotReached } from './outcomes.ts';
import { anyPointsOf, pairsOf } from './pairs.ts';
import { beginB, conclude, runTo, wait } from './steps.ts';
import type { FinishedTrial, StrategyResult, ProgramFacts, Script, Strategy } from './strategy.ts';
import { notInterleaved, ranMeanwhile, runBothTo, takeTurns } from './turns.ts';

export const overlap: Strategy = {
  plan(program) {
    if (program.failsInSequence === true) return planInSequence(program);
    const { anyPoints, canShareProcess, mustShareProcess = false, checksMemory = false } = program;
    // Holding a renewal would be a pause.
    const points = anyPoints.filter(({ lockEffect }) => lockEffect !== 'renew');
    // Before its first request, A has done nothing that a second request could share.
    const shared = canShareProcess ? points.slice(mustShareProcess ? 0 : 1) : [];
    // A stale reply reaches a cache between two requests.
    const replies =
      canShareProcess && checksMemory ? points.filter(({ begins }) => begins !== true) : [];
    return [
      ...(mustShareProcess ? [] : withCommits(points)).map((point) => ({
        point,
        delayMs: delayAt(point, program),
      })),
      ...shared.map((point) => ({ point, variant: 'same-process' }) as const),
      ...replies.map((point) => ({ point, timing: 'after', variant: 'same-process' }) as const),
      ...planBothTasks(program),
      ...planRedelivery(program),
    ];
  },
  followUps(finished) {
    const ran = finished.filter(({ report }) => report.variant === 'gives-up');
    const pending = untilGivingUp(finished).slice(ran.length);
    // Each one waits for B's timeout. The others are worth that only if B then uses the data.
    if (ran.length === 0 && pending.length > 0) return pending.slice(0, 1);
    if (pending.length > 0 && ran[0]?.outcome.busy === 'used-data') return pending;
    return pairsOf(finished);
  },
  run(plan, program) {
    if (plan.variant === 'in-sequence') return runInSequence(program);
    if (plan.delayMs !== undefined && mayRedeliver(program)) return redeliver(plan, program);
    if (plan.variant !== 'same-process') return inTwoProcesses(plan, program);
    return (program.unit.isQueued ? runBothTasks : inOneProcess)(plan, program);
  },
  fix: 'None is suggested, because the requests show no cause',
};

/** A queue hands out a task again if it stays without a lock. A short delay would meet that timer only by chance. */
function delayAt(
  { lockEffect, isCommit }: PausePoint,
  { unit, profile, timeoutMs }: ProgramFacts,
): number | undefined {
  if (isCommit === true) return undefined;
  if (lockEffect !== 'acquire' || !unit.isUnprompted || profile.claimsBeforeLock !== true)
    return undefined;
  // In whole seconds, because the lease is measured and the delay is part of the trial's ID.
  const delayMs = 3 * Math.ceil((profile.leaseMs ?? Infinity) / 1000) * 1000;
  return delayMs <= timeoutMs ? delayMs : undefined;
}

/** The trials in which B was still waiting when A resumed, most promising first. */
function untilGivingUp(finished: readonly FinishedTrial[]): readonly TrialSpec[] {
  return finished
    .filter(
      ({ report, outcome }) =>
        outcome.busy === 'waited' && !report.pair && !report.variant && !report.delayMs,
    )
    .map(({ report: { fault, point } }) => ({ fault, point, variant: 'gives-up' }) as const)
    .sort((a, b) => rank(a) - rank(b));
}

function rank({ point }: TrialSpec): number {
  return priority(point) + (point.lockEffect === undefined ? 0 : 8);
}

function* inTwoProcesses(plan: TrialSpec, program: ProgramFacts): Script<StrategyResult> {
  const { point, pair, variant } = plan;
  const held = yield* runBothTo({ point, at: 'request' }, program);
  if (!held.A.held) return pointNotReached(plan, program, held);
  yield* beginB(held, pair);
  if (plan.delayMs !== undefined) yield wait('B', 'overtakes', plan.delayMs);
  const patienceMs = program.timeoutMs / 2;
  const { timedOut } = yield variant === 'gives-up'
    ? wait('B', 'gives-up', patienceMs)
    : wait('B', 'turn');
  const turn = yield { type: 'check', instance: 'B', when: 'during' };
  const end = yield* takeTurns(turn, program);
  const pairs = hasPairs(plan, program)
    ? withCommits(anyPointsOf(turn.B.requests, program)).slice(1)
    : [];
  const impatient = `B had not given up waiting after ${formatDuration(patienceMs)} (half of app.timeout), so its code for a busy lock did not run`;
  const lost =
    held.A.locks.length > turn.A.locks.length ? afterLostLock(plan, turn, end) : undefined;
  if (lost !== undefined) return lost;
  const outcome: StrategyResult = notInterleaved(turn, end, program, variant) ??
    (timedOut ? notReached(impatient) : pairNotReached(plan, end)) ?? {
      outcome: 'passed',
      evidence: [...ranMeanwhile(turn), ...leaseKept(held)],
    };
  return {
    need: needAfter(end),
    ...outcome,
    pairs,
    busy: timedOut || isCutShort(plan, outcome) ? 'waited' : busyOutcome(turn.B),
    waits: waitsForLock(turn, end),
  };
}

/** The outcome, if A has lost its lock during B's turn, and that is no mishap. */
function afterLostLock(
  { delayMs }: TrialSpec,
  turn: TrialState,
  end: TrialState,
): StrategyResult | undefined {
  const lost = { ...passed, need: 'lost-lease', evidence: ranMeanwhile(turn) } as const;
  // The trial's ID has asked for a delay that may outlast the lease.
  if (delayMs !== undefined) return lost;
  // B knows nothing of the renewals by fencepost, and may rightly remove a lock whose time is up.
  const isOverdue = turn.prolonged === true && end.disturbance === undefined;
  return isOverdue ? { ...lost, countsAs: 'pause' } : undefined;
}

/** A holder that thinks its lease has ended may rightly fail. */
function needAfter({ prolonged }: TrialState): StrategyResult['need'] {
  return prolonged === true ? 'wait' : undefined;
}

function isCutShort({ variant }: TrialSpec, { disturbed }: StrategyResult): boolean {
  return variant !== undefined && disturbed === true;
}

function waitsForLock({ A, B }: TrialState, end: TrialState): boolean | undefined {
  if (A.locks.length === 0) return undefined;
  if (B.finished || wasOnlyExiting(B, end.B)) return false;
  return B.blockedBy === undefined
    ? undefined
    : B.requests.some(({ busyLock }) => busyLock !== undefined);
}

/** Silence after one attempt looks like a wait, until the program exits without another request. */
function wasOnlyExiting(silent: InstanceState, ended: InstanceState): boolean {
  const requests = ended.requests.filter(({ rerun }) => rerun !== true);
  return (
    ended.exited &&
    requests.length === silent.requests.length &&
    !hasWaited(silent) &&
    ended.controls?.some(({ control }) => control === 'subscription') !== true
  );
}

/** With equal instances, the pairs of the first point are the single trials with A and B swapped. */
export function mirroredPoint({ anyPoints, profile }: ProgramFacts): PausePoint | undefined {
  return profile.b === undefined ? anyPoints.find(({ begins }) => begins !== true) : undefined;
}

function hasPairs({ point, delayMs }: TrialSpec, program: ProgramFacts): boolean {
  if (delayMs !== undefined) return !program.unit.isQueued;
  return point.begins !== true && point.id !== mirroredPoint(program)?.id;
}

function* inOneProcess(plan: TrialSpec, program: ProgramFacts): Script<StrategyResult> {
  const at = plan.timing === 'after' ? 'reply' : 'request';
  const held = yield* runTo({ point: plan.point, at });
  if (!held.A.held) return pointNotReached(plan, program, held);
  yield { type: 'start', instance: 'B', sameProcess: true };
  yield wait('B', 'turn');
  const turn = yield { type: 'check', instance: 'B', when: 'during' };
  yield { type: 'deliver', instance: 'A' };
  const end = yield* conclude(program);
  // The process may handle one request at a time, so B need not have sent anything.
  const answered = {
    source: 'trigger',
    fact: `a second trigger was sent while A was delayed, and was ${end.B.answered ? '' : 'not '}answered`,
    proves: 'the requests overlapped',
    holds: end.B.answered,
  };
  const evidence = [answered, ...leaseKept(held)];
  return notInterleaved(turn, end, program) ?? { outcome: 'passed', evidence };
}

/** Call it only if the trial was not disturbed. */
function leaseKept({ A }: TrialState): readonly Evidence[] {
  return A.locks.map(({ name }) => ({
    source: 'lock service',
    fact: `the lease of A on ${name} did not expire while A was working`,
    proves: 'holding A was not a pause',
    holds: true,
  }));
}

function busyOutcome({ blockedBy, requests }: InstanceState): StrategyResult['busy'] {
  // A wait for a row lock has no timeout worth testing, but a wait for a session lock may.
  const waitsForRow = blockedBy?.kind === 'database' && requests.at(-1)?.apparentLock === undefined;
  if (blockedBy !== undefined && !waitsForRow) return 'waited';
  const attempt = requests.findIndex(
    ({ busyLock, apparentLock, anyPoint }) =>
      busyLock !== undefined || apparentLock !== undefined || anyPoint?.occurrence === 2,
  );
  const usedData = requests
    .slice(attempt + 1)
    .some(
      ({ role, apparentLock, signature }) =>
        role === 'data' && apparentLock === undefined && signature !== requests[attempt]?.signature,
    );
  return usedData ? 'used-data' : 'left';
}
