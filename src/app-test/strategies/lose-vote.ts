/** `lose-vote`: a server of A's bare majority restarts empty, and B acquires while A's lease still runs. */
import { lockChannel, type TrialSpec } from '../../chaos/model/app-report.ts';
import { withCommits } from '../traffic/commit-points.ts';
import { afterTakeover, noTakeover, pointNotReached } from './outcomes.ts';
import { pairsOf, pointsAfterTakeover } from './pairs.ts';
import { finish, injectOnServers, runTo, takeOver } from './steps.ts';
import type { ProgramFacts, Script, Strategy, StrategyResult } from './strategy.ts';

export const loseVote: Strategy = {
  plan: ({ points }) => withCommits(points).map((point) => ({ point })),
  followUps: pairsOf,
  pairsAtEveryPoint: true,
  run,
  fix: 'A Redlock server that restarts without its data votes again. Keep it down for the longest lease, or give it "appendfsync always". To be safe without that, make the write conditional on a fencing token from the database, or on the state that was read',
};

function* run(plan: TrialSpec, program: ProgramFacts): Script<StrategyResult> {
  const { point, pair } = plan;
  const held = yield* runTo({ point, at: 'request', suspends: 'requests' });
  if (!held.A.held) return pointNotReached(plan, program, held);
  const lost = yield* injectOnServers(plan);
  const isPaused = plan.variant === 'real-pause';
  if (isPaused) {
    yield { type: 'pause', instance: 'A' };
    yield { type: 'outlast', instance: 'A' };
  }
  const taken = yield* takeOver(lost, pair);
  if (isPaused) yield { type: 'resume', instance: 'A' };
  const end = yield* finish(yield { type: 'deliver', instance: 'A' }, program);
  if (!taken.takeover) return noTakeover(taken, end);
  // The loss of a request to the restarted server is part of the fault.
  const outcome = afterTakeover(plan, end, point.channel === lockChannel);
  return { ...outcome, pairs: withCommits(pointsAfterTakeover(taken, program)) };
}
