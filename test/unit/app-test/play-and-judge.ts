/** Plays a strategy against the fake executor, and judges what it recorded. */
import type { ProgramFacts } from '../../../src/app-test/strategies/strategy.ts';
import { judgeTrial } from '../../../src/app-test/verdict/judge.ts';
import type { TrialSpec } from '../../../src/chaos/model/app-report.ts';
import { play, trialFacts } from './fake-executor.ts';
import { tester } from './serial-tester.ts';

const { reference } = tester(() => ({ tables: {} }), {});

export function playAndJudge(
  plan: TrialSpec,
  program: ProgramFacts,
  reactions: Parameters<typeof play>[2],
) {
  const played = play(plan, program, reactions);
  const { outcome, note, observation, exercised = [] } = played;
  const facts = trialFacts({
    ...{ fault: plan.fault, ending: { outcome, note }, observation, checked: exercised },
    timing: {
      workMs: 0,
      maxLeftBehindMs: program.maxLeftBehindMs,
      leaseMs: program.profile.leaseMs,
      lagMs: 0,
    },
  });
  return { ...played, verdict: judgeTrial(facts, reference) };
}
