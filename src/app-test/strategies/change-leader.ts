/** `change-leader`: the ensemble elects another leader while A holds the lock, and B then contends. */
import { lockChannel } from '../../domain/run/app-report.ts';
import { Inconclusive } from '../servers/inconclusive.ts';
import { neverExpires, passed, pointNotReached, undelivered } from './outcomes.ts';
import { conclude, requireProof, runTo, takeOver, wait } from './steps.ts';
import type { StrategyResult, ProgramFacts, Script, Strategy, TrialPlan } from './strategy.ts';

export const changeLeader: Strategy = {
  needsLock: true,
  plan: ({ points }) => points.map((point) => ({ point })),
  run,
  fix: 'A request can fail during an election although the session survives. Make the write conditional on a fencing token, and safe to retry',
};

function* run(plan: TrialPlan, program: ProgramFacts): Script<StrategyResult> {
  const { point } = plan;
  // Only this request is held, so A can reconnect and keep its session alive.
  const held = yield* runTo({ point, at: 'request' }, plan);
  if (!held.A.held) return pointNotReached(plan, program, held);
  const elected = yield { type: 'server', instance: 'A', fault: 'change-leader' };
  requireProof(elected, plan);
  yield { type: 'note', instance: 'A', kind: 'fault', text: 'waited while the leader changed' };
  yield* takeOver(elected);
  yield { type: 'deliver', instance: 'A' };
  yield wait('A', 'stuck');
  const { A } = yield wait('A', 'unlocked', 0);
  // If the election made A's release fail, B has to wait for the lease.
  if (A.exited && A.locks.length > 0) {
    const { unexpired } = yield { type: 'expire', instance: 'A', situation: 'exited' };
    if (unexpired === 'no-expiry') return neverExpires;
  }
  const end = yield* conclude(program);
  if (end.B.requests.length === 0) {
    throw new Inconclusive(
      'no-takeover',
      `the second program instance (B) sent no request after the cluster's leader changed (${end.B.summary})`,
      'Make sure that two instances of the program can run at the same time.',
    );
  }
  // An election closes connections to the lock service, so a request lost there is part of the fault.
  return undelivered(end, point.channel === lockChannel ? [] : ['A']) ?? passed;
}
