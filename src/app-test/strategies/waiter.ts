/** `waiter`: something happens to B while it waits for the lock that A holds. Then A releases it. */
import { didNotWait } from '../../chaos/result/untested.ts';
import { formatDuration } from '../../base/domain/duration.ts';
import type { TrialVariant } from '../../chaos/model/app-faults.ts';
import type { TrialSpec, PausePoint } from '../../chaos/model/app-report.ts';
import { idleMs, reactionMs, waiterReactionMs } from '../testbed/timing.ts';
import { notReached, passed, pointNotReached, unplanned } from './outcomes.ts';
import type { TrialState } from './state.ts';
import { beginB, conclude, note, wait } from './steps.ts';
import type { Place, ProgramFacts, Script, Strategy, StrategyResult } from './strategy.ts';
import { ranMeanwhile, runBothTo, takeTurns } from './turns.ts';
import { awaitProgress, hasWaited, lastWrite, vacate, whyNotOutwait } from './handover.ts';
import { longestWaitMs } from '../verdict/wait-timeout.ts';

export const waiter: Strategy = {
  plan: places,
  run,
  fix: 'After a wait, check that the server has granted the lock before the work begins',
};

function places(program: ProgramFacts): readonly Place[] {
  const { points, profile, canEnqueue = false, waitTimeoutMs } = program;
  const { inSession = false, outlivesLease, leaseMs } = profile;
  const release = points.find(({ lockEffect }) => lockEffect === 'release');
  const point = lastWrite(program) ?? release;
  if (point === undefined || outlivesLease) return [];
  const whileHeld = [
    ...placeIf(inSession, point, 'session-ends'),
    ...placeIf(canEnqueue, point, 'rival-leaves'),
    { point, variant: 'disconnected' } as const,
  ];
  // A leader never releases its lock, but the candidates in its queue must go on waiting.
  if (release === undefined) return canEnqueue ? whileHeld : [];
  // At its release, the clock of A no longer matters. But a held release would stop the pings of a session.
  const last = inSession ? point : release;
  return [
    ...whileHeld,
    // In a queue, the pairs of `overlap` have this schedule.
    ...placeIf(!canEnqueue && leaseMs !== undefined, point, 'early-release'),
    ...placeIf(leaseMs !== undefined, last, 'long-wait'),
    ...placeIf(waitTimeoutMs !== undefined, last, 'wait-timeout'),
  ];
}

function placeIf(applies: boolean, point: PausePoint, variant: TrialVariant): readonly Place[] {
  return applies ? [{ point, variant }] : [];
}

function* run(plan: TrialSpec, program: ProgramFacts): Script<StrategyResult> {
  const obstacle = whyNotRun(plan, program);
  if (obstacle !== undefined) return notReached(obstacle);
  const held = yield* runBothTo({ point: plan.point, at: 'request' }, program);
  if (!held.A.held) return pointNotReached(plan, program, held);
  if (plan.variant === 'early-release') return yield* releaseEarly(held, program);
  if (plan.variant === 'wait-timeout') return yield* outlastWaiter(held, program, plan);
  return yield* disturbWaiter(held, program, plan);
}

function whyNotRun(plan: TrialSpec, program: ProgramFacts): string | undefined {
  if (plan.variant === 'long-wait') return whyNotOutwait(plan, program);
  if (plan.variant !== 'wait-timeout') return undefined;
  if (!program.unit.showsEnd) return 'the program does not show when it gives up a wait';
  const neededMs = longestWaitMs(program.waitTimeoutMs) + idleMs;
  return program.unit.hasCaller && neededMs > program.timeoutMs
    ? `lock.waitTimeout requires an app.timeout of more than ${formatDuration(neededMs)}`
    : undefined;
}

/** A keeps the lock until B has given up, or should have. B must then leave no entry that blocks others. */
function* outlastWaiter(
  held: TrialState,
  program: ProgramFacts,
  plan: TrialSpec,
): Script<StrategyResult> {
  yield* beginB(held);
  // On a busy machine, the turn of B alone can outlast a short lease.
  yield* keepWaiting(program.timeoutMs, 'turn');
  const state = yield* keepWaiting(longestWaitMs(program.waitTimeoutMs));
  const lostHold = holdEnded(state, plan, program);
  if (lostHold !== undefined) return lostHold.disturbed === true ? lostHold : untimedWait;
  const text = state.timedOut
    ? "still waited, while fencepost kept A's lease alive"
    : 'stopped waiting';
  yield note('B', text);
  if (!state.timedOut) yield wait('B', 'turn');
  yield* release(false, program);
  const hang = (yield* awaitProgress('B', program)) ?? (yield* vacate('B', plan, program));
  if (hang !== undefined) return hang;
  yield* conclude(program);
  const observation = { kind: 'timed-wait', isOverdue: state.timedOut } as const;
  return { ...passed, evidence: ranMeanwhile(state), observation };
}

/** No other trial checks the timeout that the file declares. */
const untimedWait: StrategyResult = {
  outcome: 'inconclusive',
  problem: {
    code: 'fault-not-proven',
    message: 'lock.waitTimeout was not checked, because the lease of A ended while B was waiting',
    hint: 'Run the test again on a less busy machine, or give the program a longer lease.',
  },
};

/** @returns the outcome, if A did not remain the holder while B waited */
function holdEnded(
  state: TrialState,
  plan: TrialSpec,
  program: ProgramFacts,
): StrategyResult | undefined {
  // A wait cannot be longer than the timeouts of the clients allow.
  const isLong = plan.variant === 'long-wait' || plan.variant === 'wait-timeout';
  const timeout = 'A stopped waiting for its delayed request';
  if (state.A.lastHeld?.timedOut === true && plan.point.lockEffect !== 'release')
    return { ...(isLong ? notReached : unplanned)(timeout), disturbed: true };
  if (state.A.locks.length > 0) return undefined;
  const disturbed = isOverdue(state, program);
  const outcome = isLong && disturbed ? notReached : unplanned;
  return { ...outcome('the lease of A ended while B was waiting'), disturbed };
}

/** The lock becomes free after the attempt of B, but before B can ask for a notification. */
function* releaseEarly(held: TrialState, program: ProgramFacts): Script<StrategyResult> {
  const acquire = program.anyPoints.find(({ lockEffect }) => lockEffect === 'acquire');
  const breakpoint =
    acquire && ({ point: { ...acquire, lockEffect: undefined }, at: 'reply' } as const);
  yield { type: held.B.started ? 'deliver' : 'start', instance: 'B', breakpoint };
  yield wait('B', 'turn');
  // The turn can end between the answer of the server and the breakpoint.
  const { A, B } = yield wait('B', 'point', reactionMs);
  if (!B.held || A.locks.length === 0 || B.locks.length > 0)
    return yield* withoutFault('the server did not refuse the acquire of B', program);
  yield* release(false, program);
  yield note('B', 'was told only after the release that the lock was busy');
  yield { type: 'deliver', instance: 'B' };
  const hang = yield* awaitProgress('B', program);
  if (hang !== undefined) return hang;
  const end = yield* conclude(program);
  if (end.disturbance !== undefined) return { ...unplanned(end.disturbance), disturbed: true };
  const result = end.B.requests.some(({ lockEffect }) => lockEffect === 'acquire')
    ? { ...passed, exercised: ['progress'] }
    : notReached(didNotWait);
  return { ...result, observation: { kind: 'handover' } };
}

function* disturbWaiter(
  held: TrialState,
  program: ProgramFacts,
  plan: TrialSpec,
): Script<StrategyResult> {
  if (plan.variant === 'rival-leaves') yield { type: 'enqueue', instance: 'A' };
  yield* beginB(held);
  yield wait('B', 'turn');
  // A queue may admit several holders, so a place in it does not show that B waits.
  const { B, timedOut } = yield* keepWaiting(waiterReactionMs);
  if (!timedOut || B.finished || !B.requests.some(({ contests }) => contests))
    return yield* withoutFault(didNotWait, program);
  const state = yield* disturb(plan, program);
  const lostHold = holdEnded(state, plan, program);
  if (lostHold !== undefined) return lostHold;
  return yield* program.profile.keepsLock ? leadOn(state, program) : handOver(state, plan, program);
}

/** The fault was not injected, but the instances have overlapped, and that is judged. */
function* withoutFault(reason: string, program: ProgramFacts): Script<StrategyResult> {
  yield { type: 'deliver', instance: 'B' };
  const { disturbance } = yield* takeTurns(yield wait('B', 'turn'), program);
  return { ...notReached(reason), countsAs: 'overlap', disturbed: disturbance !== undefined };
}

/** A keeps its lock, so all that B does from now on is without a grant. @param state after the fault */
function* leadOn(state: TrialState, program: ProgramFacts): Script<StrategyResult> {
  if (!state.timedOut) yield { ...wait('B', 'quiet'), quietMs: reactionMs };
  yield { type: 'deliver', instance: 'A' };
  const { evidence } = yield* conclude(program);
  return evidence.length > 0 ? passed : unaffected;
}

const unaffected = notReached(
  'the waiter had no session, queue or connection that this fault could affect',
);

/** The clients do not know that fencepost has renewed the lease, so B may rightly remove the lock once its time is up. */
function isOverdue(
  { A, B }: TrialState,
  { profile: { leaseMs = 0, inSession } }: ProgramFacts,
): boolean {
  const renewal = A.requests.findLast(
    ({ lockEffect, renewing }) => renewing ?? lockEffect === 'acquire',
  );
  return (
    inSession !== true && (B.requests.at(-1)?.atMs ?? 0) >= (renewal?.arrivedMs ?? 0) + leaseMs
  );
}

/** Keeps the lease of A alive meanwhile. @returns a state with `timedOut` if B is still waiting */
function* keepWaiting(forMs: number, until: 'stops-waiting' | 'turn' = 'stops-waiting'): Script {
  yield { type: 'prolong', instance: 'A' };
  return yield { ...wait('B', until, forMs), prolongs: true };
}

function* disturb({ variant }: TrialSpec, program: ProgramFacts): Script {
  if (variant === 'long-wait') return yield* keepWaiting(longWaitMs(program));
  if (variant === 'session-ends') yield { type: 'end-session', instance: 'B' };
  else if (variant === 'rival-leaves') yield { type: 'dequeue', instance: 'A' };
  else {
    yield { type: 'disconnect', instance: 'B' };
    yield { type: 'reconnect', instance: 'B' };
  }
  return yield* keepWaiting(waiterReactionMs);
}

/** A server may notice late that the lease of a waiter has ended. */
function longWaitMs({ profile: { leaseMs = 0, inSession } }: ProgramFacts): number {
  return leaseMs + (inSession === true ? reactionMs / 2 : 0);
}

/** @param state after the fault */
function* handOver(
  state: TrialState,
  plan: TrialSpec,
  program: ProgramFacts,
): Script<StrategyResult> {
  const stillWaits = state.timedOut;
  const isLong = plan.variant === 'long-wait';
  const fact = `had waited for more than its lease of ${formatDuration(program.profile.leaseMs ?? 0)}`;
  if (!stillWaits) yield wait('B', 'turn');
  else if (isLong) yield note('B', fact);
  yield* release(stillWaits && plan.variant === 'disconnected', program);
  const hang = yield* awaitProgress('B', program);
  if (hang !== undefined) return hang;
  const end = yield* conclude(program);
  if (!hasWaited(end.B))
    return notReached(`instance B asked for the lock only once (${end.B.summary})`);
  if (!isLong) return end.evidence.length > 0 ? { ...passed, exercised: ['progress'] } : unaffected;
  if (!stillWaits) return notReached('B stopped waiting within one lease (let it wait longer)');
  if (failedInQueue(end))
    return notReached(
      `instance B failed before its work, and may have timed out (${end.B.summary})`,
    );
  const evidence = [
    { source: 'proxies', fact: `B ${fact}`, proves: 'the wait was long', holds: true },
  ];
  return {
    ...passed,
    evidence,
    exercised: ['progress'],
    observation: { kind: 'long-wait' },
  };
}

/** @param isUnheard B is disconnected at that moment, so that it misses any notification */
function* release(isUnheard: boolean, { points }: ProgramFacts): Script<void> {
  const point = points.find(({ lockEffect }) => lockEffect === 'release');
  yield { type: 'prolong', instance: 'A' };
  if (isUnheard && point !== undefined) {
    yield { type: 'deliver', instance: 'A', breakpoint: { point, at: 'request' } };
    const { A } = yield wait('A', 'point');
    if (A.locks.length > 0) yield { type: 'disconnect', instance: 'B' };
    yield { type: 'deliver', instance: 'A' };
    yield wait('A', 'unlocked', reactionMs);
    yield { type: 'reconnect', instance: 'B' };
  } else yield { type: 'deliver', instance: 'A' };
  yield wait('A', 'unlocked');
}

/** A queue grants the lock without telling B, whose own timeout may be due at that moment. */
function failedInQueue({ A, B }: TrialState): boolean {
  const queuedMs =
    B.requests.findLast(({ lockEffect }) => lockEffect === 'acquire')?.atMs ?? Infinity;
  const freedMs = A.requests.findLast(({ lockEffect }) => lockEffect === 'release')?.sentMs ?? 0;
  return B.failed && queuedMs < freedMs && !B.requests.some(({ guarded }) => guarded);
}
