/**
 * `pause`: A is stopped before a request, its lease ends, B takes over, and A resumes. `lose-replica` and
 * `change-leader` take the same steps, with their fault during the pause.
 */
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import { neverExpires, noTakeover, pointNotReached, afterTakeover } from './outcomes.ts';
import { pairsOf, pointsAfterTakeover } from './pairs.ts';
import type { TrialState } from './state.ts';
import { expireBeforeB, finish, injectOnServers, runTo, takeOver, wait } from './steps.ts';
import type { StrategyResult, Place, ProgramFacts, Script, Strategy } from './strategy.ts';
import { leaderIdleMs, reactionMs } from '../testbed/timing.ts';
import { withCommits } from '../traffic/commit-points.ts';
import { isServerFault } from '../../chaos/fault-table/table.ts';
import { lockChannel, type TrialSpec, type PausePoint } from '../../chaos/model/app-report.ts';

export const pause: Strategy = {
  plan: (program) => [
    ...idlePlaces(program),
    ...withCommits(program.points).map((point) => ({ point })),
  ],
  followUps: pairsOf,
  standInFor,
  pairsAtEveryPoint: true,
  run,
  fix: 'Make the write conditional on a fencing token, or on the state that was read',
};

function standInFor(plan: TrialSpec, { points }: ProgramFacts): TrialSpec | undefined {
  const [point, pair] = [plan.point, plan.pair].map((one) => one && pastBegin(one, points));
  if (point === undefined || pair === undefined) return undefined;
  return point === plan.point && pair === plan.pair ? undefined : { ...plan, point, pair };
}

/** A plain BEGIN takes no lock and no snapshot, so the next request stands for it. Other forms may take either. */
function pastBegin(point: PausePoint, points: readonly PausePoint[]): PausePoint | undefined {
  if (point.begins !== true || !/^(?:BEGIN|START TRANSACTION);?$/i.test(point.request))
    return point;
  const index = points.findIndex(({ id }) => id === point.id);
  return index === -1 ? undefined : points[index + 1];
}

/** A held request can time out and warn a leader. One that is paused between requests has no warning.
 * The last write comes first, because a leader is most settled after it. */
function idlePlaces({ unit, profile, acquirePoints, points }: ProgramFacts): readonly Place[] {
  if (unit.endsWithExit || !profile.keepsLock) return [];
  return [...acquirePoints, ...points]
    .filter(({ writes, occurrence }) => writes && occurrence <= 1)
    .map((point): Place => ({ point, timing: 'after' }))
    .reverse();
}

function* run(plan: TrialSpec, program: ProgramFacts): Script<StrategyResult> {
  const { point, pair } = plan;
  const isIdle = plan.timing === 'after';
  const held = yield* runTo({ point, at: isIdle ? 'reply' : 'request', suspends: 'all' });
  if (!held.A.held) return pointNotReached(plan, program, held);
  if (isIdle) yield* pauseWhenIdle(program);
  else yield { type: 'pause', instance: 'A' };
  const hasOutage = isServerFault(plan.fault);
  yield* duringPause(plan);
  const taken = yield* takeOver(yield expireBeforeB('was paused'), pair);
  if (taken.unexpired === 'no-expiry') return neverExpires;
  const end = yield* finish(yield { type: 'resume', instance: 'A' }, program);
  if (hasOutage) yield { type: 'server', instance: 'A', fault: 'restore-replication' };
  if (!taken.takeover) return noTakeover(taken, end);
  requireProvenPause(end);
  // An outage closes connections to the lock service, so a request lost there is part of the fault.
  const outcome = afterTakeover(plan, end, hasOutage && point.channel === lockChannel);
  const pairs = isIdle ? [] : withCommits(pointsAfterTakeover(taken, program));
  return { ...outcome, ...(hasOutage && { need: 'lost-lease' }), pairs };
}

function* duringPause(plan: TrialSpec): Script<void> {
  const isReal = plan.variant === 'real-pause';
  if (isServerFault(plan.fault)) {
    if (isReal) yield { type: 'time-pause', instance: 'A' };
    yield* injectOnServers(plan);
  }
  if (isReal) yield { type: 'outlast', instance: 'A' };
}

/** @throws {Inconclusive} */
function requireProvenPause({ evidence }: TrialState): void {
  const missing = evidence.find(({ holds }) => !holds);
  if (missing === undefined) return;
  throw new Inconclusive(
    'pause-not-proven',
    `program instance A kept running during the pause: ${missing.fact}`,
    'Run the program as a child process of app.command. For a container, check app.container.',
  );
}

function* pauseWhenIdle(program: ProgramFacts): Script<void> {
  yield { type: 'deliver', instance: 'A' };
  const gapMs = program.profile.routine?.gapMs ?? 0;
  const quietMs = Math.min(leaderIdleMs.max, Math.max(leaderIdleMs.min, gapMs / 3));
  yield { ...wait('A', 'idle', reactionMs + 3 * quietMs), quietMs };
  yield { type: 'suspend', instance: 'A', what: 'all' };
  yield { type: 'pause', instance: 'A', timersFirst: true };
}
