/**
 * `slow-holder`: one step of A's work takes longer than its lease, while its renewals get through.
 * Then B asks for the lock. In further trials, each of those renewals is late, fails or loses its reply.
 */
import { lockChannel, type PausePoint, type TrialSpec } from '../../chaos/model/app-report.ts';
import type { Renewal } from '../../chaos/model/violation.ts';
import {
  idleMs,
  maxOutwaitedLeaseMs,
  reactionMs,
  slowHolderLeases,
  waiterReactionMs,
} from '../testbed/timing.ts';
import { guardedPoints, lastWrite, vacate, whyNotOutwait } from './handover.ts';
import { lateRenewal } from './late-renewal.ts';
import { notReached, passed, pointNotReached } from './outcomes.ts';
import type { InstanceState, LockRequest, TrialState } from './state.ts';
import { conclude, start, turnOfB, wait } from './steps.ts';
import type { ProgramFacts, Script, Strategy, StrategyResult } from './strategy.ts';
import { lockRequestsOf, targetNotReached, targetsOf, targetTrials, trapOf } from './targets.ts';
import { signatureOf } from '../traffic/trace.ts';
import { isCommittedData } from '../record/trial.ts';

export const slowHolder: Strategy = {
  plan(program) {
    const point = slowStep(program);
    const { leaseMs, releases } = program.profile;
    return point && leaseMs && program.unit.isBounded && releases.length > 0 ? [{ point }] : [];
  },
  followUps: targetTrials,
  run,
  fix: 'Renew the lease while the work runs, or limit the work to less than the lease. A paused process cannot renew, so also make the data store reject a stale write, with a conditional write or a fencing token',
};

/** The last write is still to come, if possible. A slow reply of the lock's own server could hold up the renewals. */
function slowStep(program: ProgramFacts): PausePoint | undefined {
  const [work, last] = [guardedPoints(program), lastWrite(program)];
  const steps = last === undefined ? [] : [...work.slice(0, work.indexOf(last)).reverse(), last];
  return steps.find(({ channel }) => channel !== lockChannel) ?? steps[0];
}

/** Whether this is the trial that shows if the client renews, and it waits for longer than others may by default. */
export function waitsOutLongLease(
  { fault, target }: TrialSpec,
  { profile: { leaseMs = 0 }, maxRenewalLeaseMs = 0 }: ProgramFacts,
): boolean {
  const isLong = leaseMs > maxOutwaitedLeaseMs.implied && leaseMs <= maxRenewalLeaseMs;
  return fault === 'slow-holder' && target === undefined && isLong;
}

/** The longest that one of its trials waits for the lease. */
export function slowStepMs(program: ProgramFacts): number {
  const [place] = slowHolder.plan(program);
  const plan = place && { ...place, fault: 'slow-holder' };
  return plan && obstacleTo(plan, program) === undefined
    ? slowHolderLeases * (program.profile.leaseMs ?? 0)
    : 0;
}

function obstacleTo(plan: TrialSpec, program: ProgramFacts): string | undefined {
  return waitsOutLongLease(plan, program) ? undefined : whyNotOutwait(plan, program);
}

function* run(plan: TrialSpec, program: ProgramFacts): Script<StrategyResult> {
  const tooLong = obstacleTo(plan, program);
  if (tooLong !== undefined) return notReached(tooLong);
  return yield* plan.variant === 'holder-delay' && plan.target !== undefined
    ? lateRenewal(plan, plan.target, program)
    : outlastLease(plan, program);
}

function* outlastLease(plan: TrialSpec, program: ProgramFacts): Script<StrategyResult> {
  yield { ...start('A', trapOf(plan)), breakpoint: { point: plan.point, at: 'reply' } };
  const held = yield wait('A', 'point');
  if (!held.A.held) return pointNotReached(plan, program, held);

  const slow = yield* workSlowly(plan, program);
  const hasReleased = slow.A.requests.some(({ lockEffect }) => lockEffect === 'release');
  // A program that has timed out releases its lock before it ends. A renewal that deletes the lock leaves it waiting.
  const settled = hasReleased ? yield wait('A', 'finished', idleMs) : slow;
  if (hasGivenUp(settled)) return afterTimeout(settled);
  if (slow.A.locks.length === 0 && !hasReleased)
    yield { type: 'expire', instance: 'A', situation: 'was slow', only: 'wait' };
  yield* turnOfB(slow);
  yield { type: 'deliver', instance: 'A' };
  const leftBehind = yield* vacate('A', plan, program);
  if (leftBehind !== undefined) return leftBehind;

  const end = yield* conclude(program);
  if (plan.target !== undefined) return targetNotReached(plan, end) ?? passed;
  const targets = [
    ...faultsAt(sentMeanwhile(slow)),
    ...targetsOf('A', warningRenewal(slow, end, program)).filter(
      ({ variant }) => variant === 'holder-error',
    ),
  ];
  const renewal = renewalOf(slow, program);
  const hasStopped = renewal === 'ineffective' && renewalsMeanwhile(slow).length > 0;
  const observation = hasStopped ? ({ kind: 'stopped-renewing' } as const) : undefined;
  return { ...passed, renewal, observation, targets };
}

/**
 * A late renewal needs a schedule of its own, in which B has the lock when it arrives. A keepalive
 * names only the session of its sender, so it cannot affect the lock of B.
 */
function faultsAt(requests: readonly LockRequest[]): NonNullable<StrategyResult['targets']> {
  const renewal = requests.find(({ control, point }) => !control && point.lockEffect === 'renew');
  const late = renewal ? [{ variant: 'holder-delay', target: renewal.point } as const] : [];
  return [...late, ...targetsOf('A', requests)];
}

/** The refused renewal that kept A from its write. An error in its place must do that too. */
function warningRenewal(
  slow: TrialState,
  end: TrialState,
  program: ProgramFacts,
): readonly LockRequest[] {
  if (renewalOf(slow, program) !== 'none') return [];
  const fromMs = slow.A.lastHeld?.fromMs ?? 0;
  const later = end.A.requests.filter(({ arrivedMs, rerun }) => arrivedMs > fromMs && !rerun);
  if (later.some((one) => one.guarded && isCommittedData(one))) return [];
  const renewal = later.find(({ signature }) => program.profile.renewals.includes(signature));
  return renewal?.anyPoint ? [{ point: renewal.anyPoint, arrivedMs: renewal.arrivedMs }] : [];
}

/** After a failed renewal, only the reaction of the client is new. */
function* workSlowly({ target }: TrialSpec, program: ProgramFacts): Script {
  const slowMs = slowHolderLeases * (program.profile.leaseMs ?? 0) + reactionMs;
  if (target !== undefined) {
    yield wait('A', 'trapped', slowMs);
    return yield wait('A', 'unlocked', waiterReactionMs);
  }
  const slow = yield wait('A', 'unlocked', slowMs);
  const restMs = slow.timedOut ? pastOnlyRenewalMs(slow, program) - slowMs : 0;
  return restMs > 0 ? yield wait('A', 'unlocked', restMs) : slow;
}

/** How long the step must take to show that a client which has renewed once does so again. */
function pastOnlyRenewalMs(slow: TrialState, { profile }: ProgramFacts): number {
  const [first, second] = renewalsMeanwhile(slow);
  if (first === undefined || second !== undefined) return 0;
  const renewedMs = first.arrivedMs - (slow.A.lastHeld?.fromMs ?? 0);
  return renewedMs + (profile.leaseMs ?? 0) + reactionMs;
}

function renewalsMeanwhile(slow: TrialState): readonly LockRequest[] {
  return sentMeanwhile(slow).filter(
    ({ control, point }) => control === 'keepalive' || point.lockEffect === 'renew',
  );
}

/** The renewals until then still show what the client does. */
function afterTimeout(slow: TrialState): StrategyResult {
  const untilMs = movedOnMs(slow.A) ?? Infinity;
  const renewals = renewalsMeanwhile(slow).filter(({ arrivedMs }) => arrivedMs < untilMs);
  return {
    ...notReached(
      `the program timed out while fencepost delayed one reply past the lease. For the test, set the program's request timeout above ${slowHolderLeases} times the lease`,
    ),
    disturbed: true,
    renewal: renewals.length > 0 ? 'renews' : undefined,
    targets: faultsAt(renewals),
  };
}

/** A program that stops after a failed renewal has not run into a timeout of its own. */
function hasGivenUp({ A, trapped = false }: TrialState): boolean {
  const { timedOut = false, closed = false } = A.lastHeld ?? {};
  const hasMovedOn = movedOnMs(A) !== undefined;
  return timedOut && (hasMovedOn || (!trapped && (closed || A.exited || A.answered)));
}

/** When its first data request after the start of the slow step arrived. */
function movedOnMs({ requests, lastHeld }: InstanceState): number | undefined {
  const fromMs = lastHeld?.fromMs ?? 0;
  return requests.find(({ role, arrivedMs }) => role === 'data' && arrivedMs > fromMs)?.arrivedMs;
}

function sentMeanwhile({ A }: TrialState): readonly LockRequest[] {
  const sent = lockRequestsOf(A).filter(({ arrivedMs }) => arrivedMs > (A.lastHeld?.fromMs ?? 0));
  const effects = sent.map(({ point }) => point.lockEffect);
  // Another job of the service takes and releases its own lock.
  const hasOtherJob = effects.includes('acquire') && effects.includes('release');
  return sent.filter(
    (_, at) => !hasOtherJob || (effects[at] !== 'acquire' && effects[at] !== 'release'),
  );
}

/** A read of the lock is no attempt to renew it. */
function renewalOf(slow: TrialState, { profile }: ProgramFacts): Renewal {
  if (slow.timedOut) return 'renews';
  if (slow.A.lastHeld?.blocksOthers === true) return 'blocked';
  const isAttempt = ({ point, control }: LockRequest): boolean =>
    point.writes || control === 'keepalive' || profile.renewals.includes(signatureOf(point));
  return sentMeanwhile(slow).some(isAttempt) ? 'ineffective' : 'none';
}
