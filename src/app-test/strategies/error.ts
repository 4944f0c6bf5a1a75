/** `error`: one request of A fails without effect. B runs afterwards, or between A's later writes. */
import type { TrialSpec } from '../../chaos/model/app-report.ts';
import { pointText } from '../../chaos/model/trial-names.ts';
import { isCommittedData, type RecordedRequest } from '../record/trial.ts';
import type { HeldLock, InstanceState, TrialState } from './state.ts';
import { neverExpires, notReached, passed, pointNotReached } from './outcomes.ts';
import { anyPointsOf, pairsOf } from './pairs.ts';
import {
  before,
  turnOfB,
  conclude,
  recover,
  requireProof,
  runTo,
  succeed,
  wait,
  stillLeads,
} from './steps.ts';
import type { StrategyResult, ProgramFacts, Script, Strategy } from './strategy.ts';
import { notInterleaved, ranMeanwhile, runBothTo, takeTurns } from './turns.ts';
import { maxWatchedLeaseMs } from '../testbed/timing.ts';

export const error: Strategy = {
  plan: ({ anyPoints }) => anyPoints.map((point) => ({ point })),
  followUps: pairsOf,
  run: (plan, program) => (plan.pair === undefined ? thenB : betweenWrites)(plan, program),
  fix: 'Stop at the first error, make related writes in one transaction, and make the work safe to repeat',
};

function* thenB(plan: TrialSpec, program: ProgramFacts): Script<StrategyResult> {
  const held = yield* runTo({ point: plan.point, at: 'request' });
  if (!held.A.held) return pointNotReached(plan, program, held);
  const failed = yield { type: 'fail', instance: 'A' };
  requireProof(failed, plan);
  const mustRelease = held.A.locks.length > 0 && mustReleaseAfter(failed.A, plan, program);
  const { state, left } = yield* watchLock(mustRelease, program);
  const isUnknown = state.A.locks.some(({ unknownLease }) => unknownLease === true);
  const exercised = mustRelease && !isUnknown ? ['lock-released'] : [];
  const observation = left && skippedRelease(left, plan, state, program);
  const found = { exercised, observation, pairs: anyPointsOf(laterWrites(state.A), program) };
  if (left !== undefined && (state.timedOut || outlastsLimit(left, program)))
    return { ...found, ...notReached('the trial ended early, because A left its lock behind') };
  if (!stillLeads(state, program) && (yield* succeed(state)).unexpired === 'no-expiry')
    return neverExpires;
  yield* conclude(program);
  return { ...found, ...passed };
}

function* betweenWrites(plan: TrialSpec, program: ProgramFacts): Script<StrategyResult> {
  const held = yield* runBothTo({ point: plan.point, at: 'request' }, program);
  if (!held.A.held) return pointNotReached(plan, program, held);
  requireProof(yield { type: 'fail', instance: 'A', breakpoint: before(plan.pair) }, plan);
  const again = yield wait('A', 'point');
  if (!again.A.held) return notReached('instance A did not send the later write after the error');
  const turn = yield* turnOfB(again);
  const end = yield* takeTurns(turn, program);
  const overlapped = { ...passed, evidence: ranMeanwhile(turn) };
  return notInterleaved(turn, end, program) ?? overlapped;
}

/** A program cannot be expected to release a lock if the request that failed was the release. */
function mustReleaseAfter(
  { requests }: InstanceState,
  { point }: TrialSpec,
  { profile }: ProgramFacts,
): boolean {
  const concernsLock = requests.find(isFailure)?.role === 'lock' || point.lockEffect !== undefined;
  return profile.releases.length > 0 && !concernsLock;
}

/** Waits for A to recover. A running program may renew a lock for ever, so that is watched. */
function* watchLock(
  mustRelease: boolean,
  program: ProgramFacts,
): Script<{ state: TrialState; left?: HeldLock | undefined }> {
  let state = yield wait('A', 'stuck');
  const isLongLived = state.A.locks.some(
    ({ leftMs = Infinity }) => leftMs > (program.maxLeftBehindMs ?? maxWatchedLeaseMs),
  );
  if (mustRelease && !(state.A.finished && isLongLived)) {
    state = yield wait('A', 'unlocked', watchMs(program));
    if (state.timedOut) return { state, left: state.A.locks[0] };
  }
  if (!state.A.finished) state = yield* recover(program);
  const longest = state.A.locks.toSorted((a, b) => (b.leftMs ?? Infinity) - (a.leftMs ?? Infinity));
  return { state, left: mustRelease ? longest[0] : undefined };
}

function watchMs({ maxLeftBehindMs, timeoutMs, profile }: ProgramFacts): number {
  return maxLeftBehindMs ?? timeoutMs + Math.min(profile.leaseMs ?? Infinity, maxWatchedLeaseMs);
}

function outlastsLimit(
  { leftMs }: HeldLock,
  { maxLeftBehindMs = Infinity }: ProgramFacts,
): boolean {
  return leftMs === undefined || leftMs > maxLeftBehindMs;
}

function skippedRelease(
  { name, leftMs }: HeldLock,
  { point }: TrialSpec,
  { timedOut }: TrialState,
  program: ProgramFacts,
): StrategyResult['observation'] {
  const heldMs = timedOut ? watchMs(program) : undefined;
  return { kind: 'skipped-release', lock: name, after: pointText(point), leftMs, heldMs };
}

function isFailure({ reply }: RecordedRequest): boolean {
  return reply?.injected === true;
}

/** The writes to data that A made after the error, and the requests that committed them. */
function laterWrites({ requests }: InstanceState): readonly RecordedRequest[] {
  const later = requests.slice(requests.findIndex(isFailure) + 1);
  const commitsMs = new Set(later.filter(isCommittedData).map(({ committedMs }) => committedMs));
  return later.filter((one) => isCommittedData(one) || commitsMs.has(one.atMs));
}
