/** `lose-primary`: the primary dies before it replicates A's writes, and B acquires on a replica. */
import { lockChannel, type PausePoint, type TrialSpec } from '../../chaos/model/app-report.ts';
import { noTakeover, notReached, pointNotReached, afterTakeover } from './outcomes.ts';
import { pairsOf, pointsAfterTakeover } from './pairs.ts';
import { serverOutage } from './server-outage.ts';
import { finish, note, requireProof, takeOver, wait } from './steps.ts';
import type { Place, StrategyResult, ProgramFacts, Script, Strategy } from './strategy.ts';
import type { TrialState } from './state.ts';
import { withCommits } from '../traffic/commit-points.ts';
import { signatureOf } from '../traffic/trace.ts';

export const losePrimary: Strategy = {
  plan: (program) => [
    ...replicatedPlaces(program),
    ...withCommits(program.points).map((point) => ({ point })),
  ],
  followUps: pairsOf,
  pairsAtEveryPoint: true,
  run,
  fix: 'A failover loses the latest writes to the lock service: locks, counters and any other data. Take the fencing token from the database that checks it, or make the write conditional on the state that was read. For data in Redis itself, also require a replica to confirm the write (WAIT)',
};

/** `WAIT` counts as a write, but is part of the acquire. */
export function isReplicaWait(point: PausePoint, { replicaWaits = [] }: ProgramFacts): boolean {
  return replicaWaits.includes(signatureOf(point));
}

/**
 * A client that waits for replication may refuse an unreplicated lock, so that no other trial reaches its work.
 * A replicated lock keeps B out at every point, so one trial is enough: before the first write.
 */
function replicatedPlaces(program: ProgramFacts): readonly Place[] {
  const work = program.points.filter((point) => !isReplicaWait(point, program));
  const point = work.find(({ writes }) => writes) ?? work[0];
  return program.needsReplicatedFailover === true && point
    ? [{ point, variant: 'replicated' }]
    : [];
}

/** Cuts the primary from its replicas, and then runs A to the point of the trial. */
export function* runUnreplicated(
  fault: 'hold-replication' | 'partition',
  plan: TrialSpec,
  program: ProgramFacts,
): Script {
  // The primary may soon refuse writes, so the fault waits for A's first request.
  const standby = !program.profile.writesAtStartup;
  if (standby) {
    yield { type: 'start', instance: 'A', standby };
    yield wait('A', 'ready');
  }
  requireProof(yield { type: 'server', instance: 'A', fault }, plan);
  const earlier = fault === 'hold-replication' ? replyBefore(plan.point, program) : undefined;
  const at = earlier === undefined ? 'request' : 'reply';
  const breakpoint = { point: earlier ?? plan.point, at, suspends: 'requests' } as const;
  yield { type: standby ? 'deliver' : 'start', instance: 'A', breakpoint };
  return yield wait('A', 'point');
}

/**
 * A write that waits on a connection to the primary is lost with it, and does no damage. So A waits for the reply
 * before such a write instead, and can then send the write to the new primary. A release is such a write too.
 */
function replyBefore(point: PausePoint, program: ProgramFacts): PausePoint | undefined {
  const { acquirePoints, points, stable, replicaWaits = [] } = program;
  if (point.channel !== lockChannel || replicaWaits.length > 0) return undefined;
  const at = points.findIndex(({ id }) => id === point.id);
  const previous = points[at - 1];
  const isDataWrite = point.dataUse === 'write' && point.lockEffect === undefined;
  // A timer sends a renewal, so it follows no reply but that to its own check of the owner.
  const followsCheck = previous?.channel === lockChannel && !previous.writes;
  const isRenewal = point.lockEffect === 'renew' && followsCheck;
  if (!isDataWrite && !isRenewal && point.lockEffect !== 'release') return undefined;
  if (at === 0) return acquirePoints[0];
  return stable.find(({ id }) => id === previous?.id);
}

/** The outcome if A did not get that far. @throws {Inconclusive} */
export function stoppedEarly(
  plan: TrialSpec,
  program: ProgramFacts,
  state: TrialState,
): StrategyResult {
  const { requests } = state.A;
  if (!requests.some(({ awaitsReplicas }) => awaitsReplicas === true))
    return pointNotReached(plan, program, state);
  return {
    ...notReached(
      'the program stopped before its work, because no replica confirmed its lock write',
    ),
    reachable: [...new Set(requests.flatMap(({ point }) => (point ? signatureOf(point) : [])))],
  };
}

function* run(plan: TrialSpec, program: ProgramFacts): Script<StrategyResult> {
  if (plan.variant === 'replicated')
    return yield* serverOutage.run({ ...plan, fault: 'crash-primary' }, program);
  const held = yield* runUnreplicated('hold-replication', plan, program);
  if (held.A.held) yield { type: 'server', instance: 'A', fault: 'lose-primary' };
  const lost = yield { type: 'server', instance: 'A', fault: 'restore-replication' };
  if (!held.A.held) return stoppedEarly(plan, program, held);
  requireProof(lost, plan);
  const text = 'the primary died before it replicated the lock of A';
  yield { ...note('A', text), isOnServers: true };
  return yield* overtake(lost, plan, program);
}

/** The steps after the servers have lost the lock of the held A: B takes it, and then A goes on. */
export function* overtake(
  lost: TrialState,
  plan: TrialSpec,
  program: ProgramFacts,
): Script<StrategyResult> {
  const { point, pair } = plan;
  const isPaused = plan.variant === 'real-pause';
  if (isPaused) {
    yield { type: 'pause', instance: 'A' };
    yield { type: 'outlast', instance: 'A' };
  }
  const taken = yield* takeOver(lost, pair);
  if (isPaused) yield { type: 'resume', instance: 'A' };
  const end = yield* finish(yield { type: 'deliver', instance: 'A' }, program);
  if (!taken.takeover) return noTakeover(taken, end);
  // The loss of a request to the failed server is part of the fault.
  const outcome = afterTakeover(plan, end, point.channel === lockChannel);
  return { ...outcome, pairs: withCommits(pointsAfterTakeover(taken, program)) };
}
