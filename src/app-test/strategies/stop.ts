/**
 * `stop`: A gets SIGTERM while it waits for a reply, with or without its lease. The server has
 * executed the request, so only the shutdown code can do harm.
 */
import type { TrialState } from './state.ts';
import { neverExpires, noTakeover, notReached, passed, pointNotReached } from './outcomes.ts';
import { conclude, expireBeforeB, requireProof, runTo, succeed, takeOver, wait } from './steps.ts';
import type { StrategyResult, Place, ProgramFacts, Script, Strategy } from './strategy.ts';
import { reactionMs, signalHandlerMs } from '../testbed/timing.ts';
import type { TrialSpec } from '../../chaos/model/app-report.ts';
import type { Action } from '../record/action.ts';

export const stop: Strategy = {
  plan: (program) => [...program.anyPoints.map((point) => ({ point })), ...afterLease(program)],
  run: (plan, program) => (plan.variant === 'expired' ? withoutLease : withLease)(plan, program),
  fix: 'On shutdown, finish or abandon the work before you release the lock, and make the work safe to repeat',
};

const signalHandled: Action = { ...wait('A', 'quiet'), quietMs: signalHandlerMs };

/** After its last request, A has no work left that would make this a pause. */
function afterLease({ acquirePoints, points }: ProgramFacts): readonly Place[] {
  const work = points.filter(({ lockEffect }) => lockEffect === undefined);
  return [...acquirePoints, ...work].slice(-1).map((point) => ({ point, variant: 'expired' }));
}

function* withLease(plan: TrialSpec, program: ProgramFacts): Script<StrategyResult> {
  const held = yield* runTo({ point: plan.point, at: 'reply' });
  if (!held.A.held) return pointNotReached(plan, program, held);
  requireProof(yield { type: 'stop', instance: 'A' }, plan);
  const handled = yield signalHandled;
  const releasedEarly = held.A.locks.length > handled.A.locks.length && !handled.A.exited;
  if (releasedEarly) yield* takeOver(handled);
  const stopped = yield* shutDown(program);
  if (!releasedEarly && (yield* succeed(stopped)).unexpired === 'no-expiry') return neverExpires;
  yield* conclude(program);
  return passed;
}

function* withoutLease(plan: TrialSpec, program: ProgramFacts): Script<StrategyResult> {
  const held = yield* runTo({ point: plan.point, at: 'reply', suspends: 'all' });
  if (!held.A.held) return pointNotReached(plan, program, held);
  yield { type: 'pause', instance: 'A' };
  const expired = yield expireBeforeB('was paused');
  const taken = yield* takeOver(expired, program.profile.keepsLock ? undefined : program.points[0]);
  if (taken.unexpired === 'no-expiry') return neverExpires;
  yield { type: 'stop', instance: 'A' };
  yield { type: 'resume', instance: 'A' };
  yield signalHandled;
  yield* shutDown(program);
  yield { type: 'deliver', instance: 'B' };
  const end = yield* conclude(program);
  return { ...takenOver(taken, end), need: 'lost-lease' };
}

function takenOver(taken: TrialState, end: TrialState): StrategyResult {
  if (!taken.takeover) return noTakeover(taken, end);
  return taken.B.locks.length > 0 ? passed : notReached('B had released the lock before A stopped');
}

/** Delivers the reply, and kills A if it does not exit once it has nothing more to do. */
function* shutDown({ timeoutMs }: ProgramFacts): Script {
  yield { type: 'deliver', instance: 'A' };
  yield wait('A', 'stuck', timeoutMs);
  const state = yield { type: 'wait', instance: 'A', until: 'quiet', quietMs: reactionMs };
  if (!state.A.exited) yield { type: 'crash', instance: 'A' };
  return yield wait('A', 'unlocked', 0);
}
