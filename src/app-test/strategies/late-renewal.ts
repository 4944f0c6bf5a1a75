/** `slow-holder` with a background renewal that reaches the server only after B has taken the lock. */
import type { PausePoint, TrialSpec } from '../../chaos/model/app-report.ts';
import { idleMs } from '../testbed/timing.ts';
import { guardedPoints } from './handover.ts';
import { notReached, passed, pointNotReached } from './outcomes.ts';
import { beginB, expireBeforeB, start, wait } from './steps.ts';
import type { ProgramFacts, Script, StrategyResult } from './strategy.ts';

/** Neither instance finishes its work: `pause` tests the writes after a lost lease. */
export function* lateRenewal(
  plan: TrialSpec,
  renewal: PausePoint,
  program: ProgramFacts,
): Script<StrategyResult> {
  const trap = { instance: 'A', point: renewal, effect: 'delay' } as const;
  yield { ...start('A', trap), breakpoint: { point: plan.point, at: 'reply' } };
  const held = yield wait('A', 'point');
  if (!held.A.held && held.trapped !== true) return pointNotReached(plan, program, held);
  const slow = yield wait('A', 'trapped', (program.profile.leaseMs ?? 0) + idleMs);
  if (slow.trapped !== true) return notReached('the lock client did not send its renewal in time');

  yield { type: 'suspend', instance: 'A', what: 'all' };
  yield* beginB(yield expireBeforeB('was slow'), guardedPoints(program)[0]);
  const { B } = yield wait('B', 'stuck');
  if (!B.held) return notReached(`instance B did not begin work under the lock (${B.summary})`);

  yield { type: 'end-delay', instance: 'A' };
  const { A } = yield wait('A', 'trap-answered', idleMs);
  const late = A.requests.find(({ anyPoint }) => anyPoint?.id === renewal.id);
  return late?.busyLock === undefined || late.reply === undefined || late.reply.isError === true
    ? notReached('the server did not execute the renewal while B held the lock')
    : { ...passed, exercised: ['no-foreign-renewal'] };
}
