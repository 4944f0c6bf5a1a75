/** Runs the instances in turns while both keep their leases, so that a schedule can be repeated. */
import { amount } from '../../base/domain/amount.ts';
import type { Breakpoint, Trap } from '../record/action.ts';
import type { InstanceState, TrialState } from './state.ts';
import { locksLeaseRow } from './open-writes.ts';
import { deadlocked, notReached, undelivered, unplanned } from './outcomes.ts';
import { conclude, note, wait, start } from './steps.ts';
import type { StrategyResult, ProgramFacts, Script } from './strategy.ts';
import { maxStandbyMs } from '../testbed/timing.ts';
import type { TrialVariant } from '../../chaos/model/app-faults.ts';

/** Lets B start up first if it can, so that its start does not use up the lease of A. */
export function* startBoth(
  breakpoint: Breakpoint,
  { unit, profile }: ProgramFacts,
  trap?: Trap,
): Script {
  const isSlow = !unit.canStandBy && profile.workMs >= Math.max(maxStandbyMs, profile.startupMs);
  if (isSlow || (unit.endsWithExit && profile.subscribesFirst === true))
    return yield { ...start('A', trap), breakpoint };
  yield { ...start('A', trap), standby: true };
  if (profile.writesAtStartup) yield wait('A', 'ready');
  yield { ...start('B', trap), standby: true };
  yield wait('A', 'ready');
  yield wait('B', 'ready');
  return yield { type: 'deliver', instance: 'A', breakpoint };
}

export function* runBothTo(breakpoint: Breakpoint, program: ProgramFacts): Script {
  yield* startBoth(breakpoint, program);
  return yield wait('A', 'point');
}

/** Gives the held A its turn, then B, then lets both finish. @param state at the end of B's turn */
export function* takeTurns({ B }: TrialState, program: ProgramFacts): Script {
  if (!B.held) yield { type: 'suspend', instance: 'B', what: 'work' };
  yield { type: 'deliver', instance: 'A' };
  const { A } = yield wait('A', 'turn');
  if (A.blockedBy !== undefined && B.held) {
    yield { type: 'suspend', instance: 'A', what: 'work' };
    yield { type: 'deliver', instance: 'B' };
    yield wait('B', 'turn');
    yield { type: 'deliver', instance: 'A' };
  } else if (A.finished && A.locks.length > 0 && !B.finished && !program.profile.keepsLock) {
    yield note('A', 'left its lock behind');
    yield { type: 'expire', instance: 'A', situation: 'had finished' };
  }
  yield { type: 'deliver', instance: 'B' };
  return yield* conclude(program);
}

/**
 * The outcome, unless both instances took their turns and kept their leases.
 * @param turn the state at the end of B's turn
 */
export function notInterleaved(
  turn: TrialState,
  end: TrialState,
  { profile, unit }: ProgramFacts,
  variant?: TrialVariant,
): StrategyResult | undefined {
  if (end.deadlocked) return deadlocked;
  if (end.disturbance !== undefined)
    return afterDisturbance(turn, end, profile.outlivesLease, variant === 'gives-up');
  if (turn.B.blockedBy?.kind === 'lease') return atLeaseEnd(turn, variant);
  const onlyPolled = turn.B.requests.length > 0 && requestsOfWork(turn.B) === 0;
  if (unit.isUnprompted && variant !== 'same-process' && onlyPolled)
    return notReached('B had no work while A was delayed, and only polled');
  return undelivered(end, ['A', 'B']);
}

function atLeaseEnd({ A }: TrialState, variant: TrialVariant | undefined): StrategyResult {
  if (variant !== 'gives-up')
    return unplanned('B was still running when the lease of A was about to end');
  const text =
    'B was still waiting for the lock when the lease of A was about to end, so its code for a busy lock did not run';
  // No one can renew a lease whose row is locked, so A can never keep its lease for longer at this point.
  return locksLeaseRow(A) ? notReached(text) : unplanned(text);
}

function afterDisturbance(
  turn: TrialState,
  { disturbance = '', disturbedAs }: TrialState,
  outlivesLease: boolean,
  awaitsGivingUp: boolean,
): StrategyResult {
  if (outlivesLease && !(awaitsGivingUp && turn.takeover))
    return { outcome: 'passed', need: 'lost-lease', evidence: ranMeanwhile(turn) };
  // No request can be delayed for longer than its client's timeout, so B has waited for as long as it ever must.
  const isTimeout = awaitsGivingUp && disturbedAs === 'lose-reply';
  return { ...(isTimeout ? notReached : unplanned)(disturbance), disturbed: true };
}

/** A poll counts only if it competes for the lock of the other instance. */
function requestsOfWork({ requests }: InstanceState): number {
  return requests.filter(({ role, idle, contests }) => role !== 'setup' && (!idle || contests))
    .length;
}

export function ranMeanwhile({ B }: TrialState): NonNullable<StrategyResult['evidence']> {
  const sent = B.requests.filter(({ role }) => role !== 'setup').length;
  const fact = `B sent ${amount(sent, 'request')} while A was delayed${sent > 0 ? '' : ` (${B.summary})`}`;
  return [{ source: 'proxies', fact, proves: 'the instances overlapped', holds: sent > 0 }];
}
