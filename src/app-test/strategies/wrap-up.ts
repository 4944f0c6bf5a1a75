/** What follows a strategy that has returned before the `after` check, so that every trial has its data checked. */
import type { Action } from '../record/action.ts';
import type { InstanceState, TrialState } from './state.ts';
import { beginB, conclude, note, stillLeads, wait } from './steps.ts';
import type { ProgramFacts, Script, StrategyResult } from './strategy.ts';

/**
 * Lets both instances finish their work, and checks the invariants. It does nothing if the work
 * cannot finish, or only through a further fault.
 * @param schedule the actions of the strategy
 */
export function* wrapUp(
  result: StrategyResult,
  state: TrialState,
  schedule: readonly Action[],
  program: ProgramFacts,
): Script<StrategyResult> {
  const isChecked = schedule.some((action) => action.type === 'check' && action.when === 'after');
  if (isChecked || !mayFinish(result, state, schedule)) return result;

  const end = yield* finishWork(state, program);
  if (end === undefined || end.A.lastHeld !== undefined || end.trapped === true) return result;
  // No fault was injected.
  return { ...result, countsAs: 'overlap', disturbed: end.disturbance !== undefined };
}

/** @returns the state after the check, unless a lock that never expires is in the way */
function* finishWork(state: TrialState, program: ProgramFacts): Script<TrialState | undefined> {
  for (const instance of ['A', 'B'] as const)
    if (state[instance].started) yield { type: 'end-delay', instance };
  yield { type: 'deliver', instance: 'A' };
  const afterA = yield wait('A', 'stuck');
  const { A, B } = afterA;
  const leads = stillLeads(afterA, program);
  if (!leads && [A, B].some(leftLockForever)) return undefined;
  if (!leads && A.finished && A.locks.length > 0) {
    yield note('A', 'left its lock behind');
    yield { type: 'expire', instance: 'A', situation: 'had finished' };
  }
  if (!leads || B.started) yield* beginB(afterA);
  return yield* conclude(program);
}

function mayFinish(
  { outcome, observation }: StrategyResult,
  { A, deadlocked }: TrialState,
  schedule: readonly Action[],
): boolean {
  const isStuck = outcome === 'stuck' || observation !== undefined || deadlocked;
  const lacksServers = schedule.some(({ type }) => type === 'server');
  return A.started && !isStuck && !lacksServers && !waitsWithoutLease(A);
}

/** To resume it would be a pause, which this trial is not meant to be. */
function waitsWithoutLease({ finished, lastHeld, locks, requests }: InstanceState): boolean {
  const change = requests.findLast(
    ({ lockEffect }) => lockEffect === 'acquire' || lockEffect === 'release',
  );
  const hasLost = change?.lockEffect === 'acquire' && locks.length === 0;
  return hasLost && !finished && lastHeld?.timedOut !== true;
}

function leftLockForever({ finished, locks }: InstanceState): boolean {
  return finished && locks.some(({ expiry }) => expiry === 'never');
}
