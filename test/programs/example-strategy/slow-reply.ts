import { passed, pointNotReached } from '../../../src/app-test/strategies/outcomes.ts';
import { beginB, conclude, runTo, wait } from '../../../src/app-test/strategies/steps.ts';
import type {
  ProgramFacts,
  Script,
  Strategy,
  StrategyResult,
} from '../../../src/app-test/strategies/strategy.ts';
import type { TrialSpec } from '../../../src/chaos/model/app-report.ts';

export const slowReply: Strategy = {
  plan: ({ anyPoints }) => anyPoints.map((point) => ({ point })),
  run,
  fix: 'Hold the lock until every reply has arrived',
};

function* run(plan: TrialSpec, program: ProgramFacts): Script<StrategyResult> {
  const held = yield* runTo({ point: plan.point, at: 'reply' });
  if (!held.A.held) return pointNotReached(plan, program, held);
  yield* beginB(held);
  const { A } = yield wait('B', 'turn');
  yield { type: 'deliver', instance: 'A' };
  yield* conclude(program);
  const fact = 'B ran before A got the reply';
  return { ...passed, evidence: [{ source: 'proxy', fact, proves: 'an overlap', holds: A.held }] };
}
