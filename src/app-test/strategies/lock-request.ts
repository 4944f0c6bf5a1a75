/**
 * `lock-request`: A takes the lock, B asks for it, and A releases it. The first trial shows the
 * requests of both lock clients. In each further one, one of them is delayed, fails or loses its reply.
 */
import type { InstanceName, TrialSpec } from '../../chaos/model/app-report.ts';
import { reactionMs, waiterReactionMs } from '../testbed/timing.ts';
import { awaitProgress, lastWrite, vacate } from './handover.ts';
import { deadlocked, unplanned, passed, pointNotReached } from './outcomes.ts';
import type { TrialState } from './state.ts';
import { conclude, start, turnOfB, wait } from './steps.ts';
import type { Place, ProgramFacts, Script, Strategy, StrategyResult } from './strategy.ts';
import { lockRequestsOf, targetNotReached, targetsOf, targetTrials, trapOf } from './targets.ts';
import { notInterleaved, ranMeanwhile, startBoth, takeTurns } from './turns.ts';

export const lockRequest: Strategy = {
  plan: places,
  followUps: targetTrials,
  run,
  fix: 'A lock request that failed may have taken effect or not. Work only after the server has confirmed the lock, and stop renewing a lock that you have given up',
};

/** A program that keeps its lock hands nothing over, but its acquire can still fail. */
function places(program: ProgramFacts): readonly Place[] {
  const point = lastWrite(program);
  if (point === undefined || !program.unit.isBounded) return [];
  if (passesLockOn(program)) return [{ point }];
  const acquire = program.anyPoints.find(({ lockEffect }) => lockEffect === 'acquire');
  return acquire === undefined ? [] : [{ point, variant: 'holder-error', target: acquire }];
}

function passesLockOn({ profile }: ProgramFacts): boolean {
  return (profile.releases.length > 0 || profile.outwaitsLock === true) && !profile.outlivesLease;
}

type Obstacle = Script<StrategyResult | undefined>;

function* run(plan: TrialSpec, program: ProgramFacts): Script<StrategyResult> {
  const trap = trapOf(plan);
  yield* startBoth({ point: plan.point, at: 'request' }, program, trap);
  if (!passesLockOn(program)) return yield* failAcquire(plan, program);
  const hang = trap?.instance === 'A' ? yield* untilWork('A', program) : undefined;
  if (hang !== undefined) return hang;
  const held = yield wait('A', 'point');
  if (!held.A.held && held.trapped !== true) return pointNotReached(plan, program, held);

  // If A has given up, B is the newcomer.
  const leftBehind = held.A.held ? undefined : yield* vacate('A', plan, program);
  if (leftBehind !== undefined) return leftBehind;
  const turn = yield* contend(held, plan);
  return (yield* handOver(plan, program)) ?? outcomeOf(turn, yield* conclude(program), plan);
}

/** If A works in spite of the error, B runs before its last write. No lease is ended. */
function* failAcquire(plan: TrialSpec, program: ProgramFacts): Script<StrategyResult> {
  const turn = yield* turnOfB(yield wait('A', 'point'));
  const end = yield* takeTurns(turn, program);
  return targetNotReached(plan, end) ?? notInterleaved(turn, end, program) ?? passed;
}

/** Runs B until it waits or has finished, and has had time to react to its fault. */
function* contend({ B }: TrialState, plan: TrialSpec): Script {
  const trap = trapOf(plan);
  yield B.started ? { type: 'deliver', instance: 'B' } : start('B', trap);
  let state = yield wait('B', 'turn');
  if (trap?.instance !== 'A' && !state.B.finished) {
    if (trap !== undefined) yield wait('B', 'trapped', waiterReactionMs);
    if (trap?.effect !== 'delay') state = yield wait('B', 'stops-waiting', waiterReactionMs);
    // A place in the queue ends a turn, even if B then begins its work.
    if (state.B.requests.some(({ guarded }) => guarded)) yield wait('B', 'finished', reactionMs);
  }
  return yield { type: 'check', instance: 'B', when: 'during' };
}

function* handOver(plan: TrialSpec, program: ProgramFacts): Obstacle {
  yield { type: 'deliver', instance: 'A' };
  const leftBehind = yield* vacate('A', plan, program);
  if (leftBehind !== undefined) return leftBehind;
  yield { type: 'end-delay', instance: 'B' };
  return (yield* untilWork('B', program)) ?? (yield* vacate('B', plan, program));
}

/** After a lost reply, a client may wait for its own lock. A lease would end that wait, so it is shortened. */
function* untilWork(name: InstanceName, program: ProgramFacts): Obstacle {
  const state = yield wait(name, 'stops-waiting', waiterReactionMs + program.profile.workMs);
  if (!state.timedOut) return undefined;
  const { locks, requests } = state[name];
  const acquire = requests.findLast(({ lockEffect }) => lockEffect === 'acquire');
  const isRefused = requests.some(
    ({ signature, atMs, effect }) =>
      signature === acquire?.signature && atMs > acquire.atMs && effect === 'wrote-nothing',
  );
  if (isRefused && locks.some(({ inSession, expiry }) => !inSession && expiry === 'server'))
    yield { type: 'expire', instance: name, situation: 'lost the reply', only: 'shorten' };
  return yield* awaitProgress(name, program);
}

/** @param turn the state before A resumed */
function outcomeOf(turn: TrialState, end: TrialState, plan: TrialSpec): StrategyResult {
  if (end.deadlocked) return deadlocked;
  if (end.A.lastHeld?.timedOut === true && trapOf(plan)?.instance !== 'A')
    return { ...unplanned('A stopped waiting for its delayed request'), disturbed: true };
  const isPlain = plan.target === undefined;
  // A client may time out on a delayed acquire, and then has to wait for its own lock.
  const losesNothing = isPlain || (plan.variant === 'waiter-delay' && !plan.target.writes);
  return {
    ...(targetNotReached(plan, end) ?? passed),
    ...(isPlain && { evidence: ranMeanwhile(turn), targets: targetsIn(end), countsAs: 'overlap' }),
    exercised: ['progress'],
    observation: losesNothing ? { kind: 'handover' } : undefined,
  };
}

/** From its first work on, B is a holder like A. Only a slow holder is sure to send a keepalive. */
function targetsIn({ A, B }: TrialState): NonNullable<StrategyResult['targets']> {
  const workMs = B.requests.find(({ guarded }) => guarded)?.arrivedMs ?? Infinity;
  const freedMs = A.requests.findLast(({ lockEffect }) => lockEffect === 'release')?.sentMs ?? 0;
  const ofHolder = lockRequestsOf(A).filter(({ control }) => control !== 'keepalive');
  const ofWaiter = lockRequestsOf(B).filter(
    ({ control = 'subscription', arrivedMs }) => control === 'subscription' && arrivedMs < workMs,
  );
  const late = ofWaiter.filter(({ arrivedMs }) => arrivedMs > freedMs).map(({ point }) => point);
  return [
    ...targetsOf('A', ofHolder),
    ...targetsOf('B', ofWaiter).filter(
      ({ variant, target }) => variant !== 'waiter-delay' || !late.some((one) => one === target),
    ),
  ];
}
