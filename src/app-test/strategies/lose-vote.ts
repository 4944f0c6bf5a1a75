/** `lose-vote`: a server of A's bare majority restarts empty, and B acquires while A's lease still runs. */
import type { TrialSpec } from '../../chaos/model/app-report.ts';
import { withCommits } from '../traffic/commit-points.ts';
import { overtake } from './lose-primary.ts';
import { pointNotReached } from './outcomes.ts';
import { pairsOf } from './pairs.ts';
import { injectOnServers, runTo } from './steps.ts';
import type { ProgramFacts, Script, Strategy, StrategyResult } from './strategy.ts';

export const loseVote: Strategy = {
  plan: ({ points }) => withCommits(points).map((point) => ({ point })),
  followUps: pairsOf,
  pairsAtEveryPoint: true,
  run,
  fix: 'A Redlock server that restarts without its data votes again. Keep it down for the longest lease, or give it "appendfsync always". To be safe without that, make the write conditional on a fencing token from the database, or on the state that was read',
};

function* run(plan: TrialSpec, program: ProgramFacts): Script<StrategyResult> {
  const held = yield* runTo({ point: plan.point, at: 'request', suspends: 'requests' });
  if (!held.A.held) return pointNotReached(plan, program, held);
  return yield* overtake(yield* injectOnServers(plan), plan, program);
}
