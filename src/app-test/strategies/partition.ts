/** `partition`: A holds the lock on an isolated primary or leader, and B takes it from the other servers. */
import { lockChannel, type TrialSpec } from '../../chaos/model/app-report.ts';
import { cutOffSilenceMs } from '../testbed/timing.ts';
import { runUnreplicated, stoppedEarly } from './lose-primary.ts';
import { afterTakeover, neverExpires, noTakeover } from './outcomes.ts';
import { pairsOf, pointsAfterTakeover } from './pairs.ts';
import { conclude, expireBeforeB, note, requireProof, runTo, takeOver, wait } from './steps.ts';
import type { ProgramFacts, Script, Strategy, StrategyResult } from './strategy.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import type { TrialState } from './state.ts';

export const partition: Strategy = {
  plan: ({ points }) => points.map((point) => ({ point })),
  followUps: pairsOf,
  pairsAtEveryPoint: true,
  run,
  fix: 'In a partition, each side can have a holder, and Redis can give both the same token. Take the fencing token from the database that checks it, or make the write conditional on the state that was read',
};

function* run(plan: TrialSpec, program: ProgramFacts): Script<StrategyResult> {
  const { point, pair } = plan;
  const { needsQuorum = false, profile, timeoutMs } = program;
  // A member without a quorum grants nothing, so there A acquires before the partition.
  const held = yield* needsQuorum
    ? runTo({ point, at: 'request' })
    : runUnreplicated('partition', plan, program);
  if (!held.A.held) return stoppedEarly(plan, program, held);
  const fault = needsQuorum ? 'partition' : 'await-election';
  const divided = yield { type: 'server', instance: 'A', fault };
  requireProof(divided, plan);
  const text = 'the server of A was isolated, and the others went on without it';
  yield { ...note('A', text), isOnServers: true };
  if (needsQuorum) yield expireBeforeB('was cut off');
  const taken = yield* takeOver(divided, pair);
  if (taken.unexpired === 'no-expiry') return neverExpires;
  yield { type: 'deliver', instance: 'A' };
  const quietMs = cutOffSilenceMs + profile.sectionMs;
  yield { type: 'wait', instance: 'A', until: 'quiet', quietMs, withinMs: timeoutMs };
  if (taken.B.held) {
    yield { type: 'deliver', instance: 'B' };
    yield wait('B', 'stuck');
  }
  yield { type: 'server', instance: 'A', fault: 'restore-replication' };
  const end = yield* conclude(program);
  if (!taken.takeover) return noTakeover(taken, end);
  if (!needsQuorum) requirePatience(plan, end);
  // The loss of a request to the isolated server is part of the fault.
  const outcome = afterTakeover(plan, end, point.channel === lockChannel);
  return { ...outcome, pairs: pointsAfterTakeover(taken, program) };
}

/** An isolated primary answers at once, so a timeout here is caused by the test. @throws {Inconclusive} */
function requirePatience({ point }: TrialSpec, { A, violated }: TrialState): void {
  if (A.lastHeld?.timedOut !== true || point.lockEffect === 'release' || violated.length > 0)
    return;
  throw new Inconclusive(
    'not-delivered',
    `A stopped waiting for ${A.lastHeld.text}, which fencepost delayed until the election`,
    'For the test, raise the timeout of that client above the time of a failover.',
  );
}
