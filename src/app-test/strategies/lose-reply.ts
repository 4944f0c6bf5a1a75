/** `lose-reply`: the server executes a request, and A's connection closes before the reply. */
import type { TrialState } from './state.ts';
import { neverExpires, notReached, pairNotReached, passed, pointNotReached } from './outcomes.ts';
import { pairsOf, pointsAfterTakeover } from './pairs.ts';
import {
  conclude,
  finish,
  recover,
  requireProof,
  runTo,
  succeed,
  takeOver,
  wait,
  stillLeads,
} from './steps.ts';
import type { StrategyResult, ProgramFacts, Script, Strategy } from './strategy.ts';
import { sessionGraceMs } from '../testbed/timing.ts';
import type { TrialSpec } from '../../chaos/model/app-report.ts';

export const loseReply: Strategy = {
  plan({ acquirePoints, keepalivePoints, points, anyPoints }) {
    const underLock = [...acquirePoints, ...keepalivePoints, ...points];
    return (underLock.length > 0 ? underLock : anyPoints).map((point) => ({ point }));
  },
  followUps: pairsOf,
  run,
  fix: 'A request that failed may have taken effect. Make it safe to repeat, or read its result before you retry or undo it',
};

function* run(plan: TrialSpec, program: ProgramFacts): Script<StrategyResult> {
  const { point } = plan;
  const held = yield* runTo({ point, at: 'reply' });
  if (!held.A.held) return pointNotReached(plan, program, held);
  requireProof(held, plan);
  if (point.lockEffect === 'release' && held.A.locks.length === 0)
    return yield* afterRelease(held, plan, program);
  requireProof(yield { type: 'lose-reply', instance: 'A' }, plan);
  const stuck = yield wait('A', 'stuck', program.timeoutMs);
  const kept = point.lockEffect === 'acquire' ? yield* endOrphan(stuck, program) : undefined;
  if (kept !== undefined) return kept;
  const state = yield* recover(program);
  if (!stillLeads(state, program) && (yield* succeed(state)).unexpired === 'no-expiry')
    return neverExpires;
  yield* conclude(program);
  return passed;
}

/** B takes the lock before A can retry. One pair shows whether the retry deletes the lock of B. */
function* afterRelease(
  held: TrialState,
  plan: TrialSpec,
  program: ProgramFacts,
): Script<StrategyResult> {
  const taken = yield* takeOver(held, plan.pair);
  const lost = yield { type: 'lose-reply', instance: 'A' };
  requireProof(lost, plan);
  const end = yield* finish(lost, program);
  return {
    ...(pairNotReached(plan, end) ?? passed),
    pairs: pointsAfterTakeover(taken, program).slice(0, 1),
  };
}

/**
 * A may wait for the lock from its lost acquire. A TTL runs out, but a session lasts as long as A.
 * @returns the outcome, if that lock never ends
 */
function* endOrphan({ A }: TrialState, program: ProgramFacts): Script<StrategyResult | undefined> {
  if (A.exited || !(yield wait('A', 'works', 0)).timedOut) return undefined;
  yield { type: 'note', instance: 'A', kind: 'blocked', text: 'its own lock' };
  if (!A.locks.some(({ inSession }) => inSession)) {
    const situation = 'lost the reply';
    const { unexpired } = yield { type: 'expire', instance: 'A', situation, only: 'shorten' };
    if (unexpired === 'no-expiry') return neverExpires;
  }
  const waitMs = Math.max(program.timeoutMs, (program.profile.leaseMs ?? 0) + sessionGraceMs);
  if (!(yield wait('A', 'works', waitMs)).timedOut) {
    yield { type: 'deliver', instance: 'A' };
    return undefined;
  }
  const lock = program.lockNames.join(', ');
  const observation = { kind: 'orphaned-lock', lock, forMs: waitMs } as const;
  return { ...notReached(neverExpires.note ?? ''), observation };
}
