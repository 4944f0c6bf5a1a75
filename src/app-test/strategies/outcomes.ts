/** The outcomes of a trial in which the planned schedule did not take place. */
import { lockChannel, type InstanceName, type TrialSpec } from '../../chaos/model/app-report.ts';
import { pointText } from '../../chaos/model/trial-names.ts';
import { exitedBeforeLock } from '../../chaos/result/untested.ts';
import type { TrialState } from './state.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import { locksLeaseRow } from './open-writes.ts';
import { isSamePoint } from './points.ts';
import type { StrategyResult, ProgramFacts } from './strategy.ts';

const didNotRequestLock = 'the second instance, B, did not request the lock';

export const passed: StrategyResult = { outcome: 'passed' };

export const deadlocked: StrategyResult = { outcome: 'stuck' };

export const neverExpires: StrategyResult = {
  outcome: 'stuck',
  note: 'the trial ended early, because the lock never expires',
};

/** The program has shown that it cannot have this ordering, or the fault does not apply to it. */
export function notReached(note: string): StrategyResult {
  return { outcome: 'not-reached', note };
}

/** The ordering can occur, but a timeout, a busy machine or chance has prevented it. */
export function unplanned(note: string): StrategyResult {
  return { ...notReached(note), unplanned: true };
}

/** @throws {Inconclusive} every baseline sent the request, or a leader may still send it */
export function pointNotReached(
  { point }: TrialSpec,
  { stable, unit }: ProgramFacts,
  { A }: TrialState,
): StrategyResult {
  const isStable = stable.some((one) => isSamePoint(one, point));
  if (point.writes && (isStable || point.lockEffect === 'acquire')) {
    throw new Inconclusive(
      'point-not-reached',
      `the fault was not injected, because the program finished without sending ${pointText(point)} (${A.summary})`,
      'The program must do the same work after every "setup".',
    );
  }
  // Work may end before its first renewal, but then it releases the lock.
  const hasEnded = A.exited || A.requests.some((one) => one.point?.lockEffect === 'release');
  if (point.lockEffect === 'renew' && unit.isUnprompted && !hasEnded) {
    throw new Inconclusive(
      'point-not-reached',
      `the fault was not injected, because the program neither released its lock nor sent ${pointText(point)} (${A.summary})`,
      'Run the test again on a less busy machine, or raise app.timeout.',
    );
  }
  return (isStable ? unplanned : notReached)(
    'the fault was planned for a request that instance A did not send in this trial',
  );
}

/**
 * A program may check for work before it takes the lock, and find none.
 * @param state at the `during` check
 * @throws {Inconclusive}
 */
export function noTakeover({ unexpired, A, B }: TrialState, end: TrialState): StrategyResult {
  const { requests, summary, exited, failed } = end.B;
  if (unexpired === 'row-locked' || locksLeaseRow(A)) {
    return notReached(
      'the second instance could not take over the lock, because an open transaction locked the lease row',
    );
  }
  if (B.blockedBy?.kind === 'database')
    return notReached('a database lock blocked instance B before it took the lock under test');
  if (requests.length > 0 && !requests.some(({ contests }) => contests === true))
    return notReached(`${exited && failed ? exitedBeforeLock : didNotRequestLock} (${summary})`);
  throw new Inconclusive(
    'no-takeover',
    `no takeover: the second program instance (B) did not acquire the lock after the first instance's lease ended (${summary})`,
    `Two instances must be able to run at once, and use the same lock name.${B.exited ? '' : ' If B recovers the work on a timer, raise app.takeover.'}`,
  );
}

/** The outcome of a trial in which B took over. @param mayBeLost the fault itself may have lost the held request of A */
export function afterTakeover(
  plan: TrialSpec,
  end: TrialState,
  mayBeLost: boolean,
): StrategyResult {
  const { B, takeoverMs = -Infinity } = end;
  if (plan.pair !== undefined && (B.lastHeld?.toMs ?? Infinity) < takeoverMs)
    return notReached('instance B did its own task first, and then skipped that request');
  return pairNotReached(plan, end) ?? undelivered(end, mayBeLost ? ['B'] : ['A', 'B']) ?? passed;
}

export function pairNotReached({ pair }: TrialSpec, { B }: TrialState): StrategyResult | undefined {
  if (pair === undefined || B.lastHeld !== undefined) return undefined;
  // B sent it in the single trial. A timer may be the reason for a renewal, a read or a repetition.
  const isDue = pair.dataUse === 'write' && pair.occurrence === 1 && pair.lockEffect !== 'renew';
  const note = 'instance B never sent the request at which this trial pauses it';
  return isDue ? unplanned(note) : notReached(note);
}

/** Checks that the servers answered the held requests of these instances. @throws {Inconclusive} */
export function undelivered(
  state: TrialState,
  names: readonly InstanceName[],
): StrategyResult | undefined {
  const lost = names.map((name) => state[name].lastHeld).find((held) => held?.delivered === false);
  if (lost === undefined) return undefined;
  if (lost.abandoned === true)
    return { outcome: 'not-delivered', note: 'the program exited without waiting for the request' };
  // The end of a database session is the fault itself, and it protects whatever the session sends.
  if (lost.channel === lockChannel && state.endedSession === true) return undefined;
  // ZooKeeper always closes the connection of an expired session.
  if (lost.channel === lockChannel && state.hasSessions) {
    return {
      outcome: 'not-delivered',
      note: 'the server closed the connection when the session expired',
    };
  }
  throw new Inconclusive(
    'not-delivered',
    `${lost.text} was not delivered: "${lost.channel}" closed the connection while fencepost delayed the request`,
    'Raise the idle timeouts of that server for the test.',
  );
}
