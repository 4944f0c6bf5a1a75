/** The parts of a schedule that strategies share. */
import type { InstanceName, PausePoint, TrialSpec } from '../../chaos/model/app-report.ts';
import type { Action, Breakpoint, Condition, Trap } from '../record/action.ts';
import { occurrencesBeforeTakeover } from './pairs.ts';
import type { TrialState } from './state.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import type { ProgramFacts, Script } from './strategy.ts';
import { defaultTakeoverMs } from '../testbed/timing.ts';
import { repetitionOf } from '../traffic/trace.ts';
import { proofProblem } from '../../chaos/result/proof.ts';

export function wait(instance: InstanceName, until: Condition, withinMs?: number): Action<'wait'> {
  return { type: 'wait', instance, until, ...(withinMs !== undefined && { withinMs }) };
}

/** Adds what a fault did to an instance to the record. */
export function note(instance: InstanceName, text: string): Action<'note'> {
  return { type: 'note', instance, kind: 'fault', text };
}

/** @param situation completes "the lock had no expiry when A" */
export function expireBeforeB(situation: string): Action<'expire'> {
  return { type: 'expire', instance: 'A', situation, beforeB: true };
}

export function before(point: PausePoint | undefined): Breakpoint | undefined {
  return point && { point, at: 'request' };
}

/** @param trap applies only if it is for this instance */
export function start(instance: InstanceName, trap?: Trap): Action<'start'> {
  return { type: 'start', instance, ...(trap?.instance === instance && { trap }) };
}

/** Starts A, and waits until it is at the breakpoint or has finished. */
export function* runTo(breakpoint: Breakpoint): Script {
  yield { type: 'start', instance: 'A', breakpoint };
  return yield wait('A', 'point');
}

/** Lets B begin its work. */
export function* beginB({ B }: TrialState, holdAt?: PausePoint): Script {
  return yield { type: B.started ? 'deliver' : 'start', instance: 'B', breakpoint: before(holdAt) };
}

/** Gives B a turn while A is held, and checks the `during` invariants. */
export function* turnOfB(state: TrialState): Script {
  yield* beginB(state);
  yield wait('B', 'turn');
  return yield { type: 'check', instance: 'B', when: 'during' };
}

/**
 * Runs B until it has finished, is blocked or is held, and checks the `during` invariants.
 * B begins only now, because a program that tries once would give up while A holds the lock.
 */
export function* takeOver(state: TrialState, holdAt?: PausePoint): Script {
  yield* beginB(state, holdAt);
  const stuck = yield* holdAt === undefined ? untilStuck() : untilHeldAfterTakeover(holdAt);
  if (holdAt !== undefined && !stuck.B.held) yield { type: 'deliver', instance: 'B' };
  return yield { type: 'check', instance: 'B', when: 'during' };
}

function* untilStuck(): Script {
  const stuck = yield wait('B', 'stuck');
  const hasRecovered = stuck.recovering === true && !(yield wait('B', 'takeover')).timedOut;
  return hasRecovered ? yield wait('B', 'stuck') : stuck;
}

/**
 * Lets a held B go on until it is at the point, as `pointsAfterTakeover` has numbered it. A B that only polls with
 * that request stays held after `app.takeover`, and the trial then lacks its takeover.
 */
function* untilHeldAfterTakeover(point: PausePoint): Script {
  const lastRequestMs = ({ B }: TrialState): number => B.requests.at(-1)?.arrivedMs ?? 0;
  let state = yield* untilStuck();
  const endsAtMs = lastRequestMs(state) + (state.takeoverLimitMs ?? defaultTakeoverMs);
  for (let heldAt = point.occurrence; state.B.held;) {
    const due = occurrencesBeforeTakeover(state, point) + point.occurrence;
    if (due <= heldAt || lastRequestMs(state) > endsAtMs) break;
    heldAt = due;
    yield { type: 'deliver', instance: 'B', breakpoint: before(repetitionOf(point, due)) };
    state = yield* untilStuck();
  }
  return state;
}

/** Resumes a held B once A can go no further, waits for both, and checks the invariants. */
export function* finish({ B }: TrialState, program: ProgramFacts): Script {
  if (B.held) {
    yield wait('A', 'stuck');
    yield { type: 'deliver', instance: 'B' };
  }
  return yield* conclude(program);
}

/**
 * Waits for the instances, and checks the invariants. If one of the user's own fails and an instance gave up without
 * writing, that instance runs once more, as its caller would make it: the work may only be undone.
 */
export function* conclude(program: ProgramFacts): Script {
  if (program.leaderWork.length > 0) yield wait('A', 'led', program.recoveryMs);
  const ended = yield wait('A', 'end');
  if (ended.deadlocked) return ended;
  let state = yield { type: 'check', instance: 'A', when: 'after' };
  const started = (['A', 'B'] as const).filter((name) => state[name].started);
  const idle = started.filter((name) => state[name].gaveUp);
  // A lock that is kept on purpose shuts out the second run.
  const isKept = started.some((name) => state[name].locks.length > 0 && !idle.includes(name));
  for (const instance of program.profile.keepsLock && isKept ? [] : idle) {
    if (state.violated.length === 0) break;
    yield { type: 'rerun', instance };
    state = yield { type: 'check', instance, when: 'after' };
  }
  return state;
}

/** Waits while A recovers from a failed request. It may be about to retry, so its lease is left alone. */
export function* recover({ unit, timeoutMs }: ProgramFacts): Script {
  // A service counts as busy while it holds a lock.
  return yield wait('A', 'finished', unit.endsWithExit ? undefined : timeoutMs);
}

/** The baseline did not run B after a program that keeps its lock either. */
export function stillLeads({ A }: TrialState, { unit, profile }: ProgramFacts): boolean {
  const hasQuit = A.exited && (A.failed || !unit.endsWithExit);
  return profile.keepsLock && A.locks.length > 0 && !hasQuit;
}

/** Ends the lease of a lock that A left behind, and runs B. */
export function* succeed(state: TrialState): Script {
  if (state.A.locks.length > 0) {
    yield note('A', 'left its lock behind');
    yield expireBeforeB('had finished');
  }
  return yield* takeOver(state);
}

/** @throws {Inconclusive} the fault of the trial is not proven */
export function* injectOnServers(plan: TrialSpec): Script {
  const injected = yield { type: 'server', instance: 'A', fault: plan.fault };
  requireProof(injected, plan);
  const text = `${plan.fault} was injected`;
  return yield { ...note('A', text), isOnServers: true };
}

/** @throws {Inconclusive} some evidence does not hold */
export function requireProof(
  { evidence }: Pick<TrialState, 'evidence'>,
  { fault }: TrialSpec,
  hint?: string,
): void {
  const problem = proofProblem(fault, evidence);
  if (problem !== undefined)
    throw new Inconclusive(problem.code, problem.message, hint ?? problem.hint);
}
