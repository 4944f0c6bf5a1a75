/** A variant of `overlap`: one worker gets both tasks, so that they share its memory and its connections. */
import { amount } from '../../base/domain/amount.ts';
import type { PausePoint, TrialSpec } from '../../chaos/model/app-report.ts';
import { reactionMs } from '../testbed/timing.ts';
import { notReached, pointNotReached } from './outcomes.ts';
import { conclude, runTo, wait } from './steps.ts';
import type { Place, ProgramFacts, Script, StrategyResult } from './strategy.ts';
import { notInterleaved } from './turns.ts';

/**
 * Every worker gets a trial at each write. No run shows that it takes one task at a time: on a busy
 * machine, a concurrent worker may also finish a short task before it asks for the next.
 */
export function planBothTasks({ unit, anyPoints, profile }: ProgramFacts): readonly Place[] {
  if (!unit.isQueued || profile.b !== undefined) return [];
  const isWrite = ({ writes, lockEffect, occurrence, begins }: PausePoint): boolean =>
    writes && begins !== true && lockEffect === undefined && occurrence === 1;
  return anyPoints
    .filter((point, at) => at === 0 || isWrite(point))
    .map((point) => ({ point, variant: 'same-process' }));
}

/** Both tasks begin together, because the second may be unable to pass the first on their connection. */
export function* runBothTasks(plan: TrialSpec, program: ProgramFacts): Script<StrategyResult> {
  const [first = plan.point] = program.anyPoints;
  const held = yield* runTo({ point: first, at: 'request' });
  if (!held.A.held) return pointNotReached(plan, program, held);
  yield { type: 'start', instance: 'B', sameProcess: true };
  if (plan.point.id !== first.id) {
    yield { type: 'deliver', instance: 'A', breakpoint: { point: plan.point, at: 'request' } };
    const state = yield wait('A', 'point');
    if (!state.A.held) return notReached('neither task sent the request of this trial');
  }
  const quietMs = Math.min(reactionMs, (program.profile.leaseMs ?? Infinity) / 4);
  const turn = yield { ...wait('A', 'quiet'), quietMs };
  yield { type: 'deliver', instance: 'A' };
  const drained = yield wait('A', 'end');
  const end = yield* conclude(program);
  const sent = end.B.requests.filter(({ role }) => role !== 'setup').length;
  // A worker that remembers its tasks may send nothing for the second. The drained queue shows that it took it.
  const evidence = {
    source: 'proxies',
    fact: `a second task was enqueued while the first was delayed, sent ${amount(sent, 'request')}, and left the queue`,
    proves: 'one worker had both tasks',
    holds: sent > 0 || !drained.A.exited,
  };
  return (
    notInterleaved(turn, end, program, plan.variant) ?? { outcome: 'passed', evidence: [evidence] }
  );
}
