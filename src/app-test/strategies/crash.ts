/** `crash`: A is killed before or after a request, its lease ends, and B redoes the work. */
import { neverExpires, noTakeover, passed, pointNotReached } from './outcomes.ts';
import { conclude, expireBeforeB, requireProof, runTo, takeOver } from './steps.ts';
import type { StrategyResult, ProgramFacts, Script, Strategy } from './strategy.ts';
import type { TrialSpec } from '../../chaos/model/app-report.ts';

export const crash: Strategy = {
  // A crash after a read leaves the same state as a crash before it.
  plan: ({ acquirePoints, points, anyPoints }) => [
    ...acquirePoints.map((point) => ({ point, timing: 'after' }) as const),
    ...(acquirePoints.length + points.length > 0 ? points : anyPoints).flatMap((point) => [
      { point, timing: 'before' } as const,
      ...(point.writes ? [{ point, timing: 'after' } as const] : []),
    ]),
  ],
  run,
  fix: 'Make related writes in one transaction, and make the work safe to repeat',
};

function* run(plan: TrialSpec, program: ProgramFacts): Script<StrategyResult> {
  const at = plan.timing === 'after' ? 'reply' : 'request';
  const held = yield* runTo({ point: plan.point, at, suspends: 'all' });
  if (!held.A.held) return pointNotReached(plan, program, held);
  let state = yield { type: 'crash', instance: 'A' };
  const survived = state.evidence.at(-1)?.holds === false;
  const hint =
    'The program must run as a child process of app.command, or be declared in app.container.';
  requireProof(state, plan, survived ? hint : undefined);
  const heldLock = held.A.locks.length > 0;
  if (heldLock) state = yield expireBeforeB('was killed');
  const taken = yield* takeOver(state);
  if (taken.unexpired === 'no-expiry') return neverExpires;
  const end = yield* conclude(program);
  if (heldLock && !taken.takeover) return noTakeover(taken, end);
  return passed;
}
