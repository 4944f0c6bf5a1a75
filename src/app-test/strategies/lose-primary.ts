/** `lose-primary`: the primary dies before it replicates A's writes, and B acquires on a replica. */
import { lockChannel, type TrialSpec } from '../../domain/run/app-report.ts';
import { noTakeover, notReached, pointNotReached, afterTakeover } from './outcomes.ts';
import { pairsOf, pointsAfterTakeover } from './pairs.ts';
import { finish, requireProof, takeOver, wait } from './steps.ts';
import type { StrategyResult, ProgramFacts, Script, Strategy } from './strategy.ts';

export const losePrimary: Strategy = {
  needsLock: true,
  plan: ({ points }) => points.map((point) => ({ point })),
  followUps: pairsOf,
  run,
  fix: 'A failover loses the latest writes to the lock service: locks, counters and any other data. Take the fencing token from the database that checks it, or make the write conditional on the state that was read. For data in Redis itself, also require a replica to confirm the write (WAIT)',
};

function* run(plan: TrialSpec, program: ProgramFacts): Script<StrategyResult> {
  const { point, pair } = plan;
  // The replicas are frozen as briefly as possible, so the hold waits for A's first request.
  const standby = !program.profile.writesAtStartup;
  if (standby) {
    yield { type: 'start', instance: 'A', standby };
    yield wait('A', 'ready');
  }
  const cutOff = yield { type: 'server', instance: 'A', fault: 'hold-replication' };
  requireProof(cutOff, plan);
  const breakpoint = { point, at: 'request', suspends: 'requests' } as const;
  yield { type: standby ? 'deliver' : 'start', instance: 'A', breakpoint };
  const held = yield wait('A', 'point');
  if (held.A.held) yield { type: 'server', instance: 'A', fault: 'lose-primary' };
  const lost = yield { type: 'server', instance: 'A', fault: 'restore-replication' };
  if (!held.A.held && held.A.requests.some(({ awaitsReplicas }) => awaitsReplicas === true))
    return notReached(
      'the program stopped before its work, because no replica confirmed its lock write',
    );
  if (!held.A.held) return pointNotReached(plan, program, held);
  requireProof(lost, plan);
  const text = 'lost the lock: the primary died before replicating it';
  yield { type: 'note', instance: 'A', kind: 'fault', text };
  const taken = yield* takeOver(lost, pair);
  const end = yield* finish(yield { type: 'deliver', instance: 'A' }, program);
  if (!taken.takeover) return noTakeover(taken, end);
  // The loss of a request to the dead primary is part of the fault.
  const outcome = afterTakeover(plan, end, point.channel === lockChannel ? ['B'] : ['A', 'B']);
  return { ...outcome, pairs: pointsAfterTakeover(taken) };
}
