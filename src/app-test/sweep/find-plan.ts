/** Finds the trial that an ID in `--only` stands for. */
import type { AppFaultName } from '../../chaos/model/app-faults.ts';
import type { PausePoint, TrialSpec } from '../../chaos/model/app-report.ts';
import { plannedId, trialId } from '../../chaos/model/trial-names.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import type { Baseline } from '../baseline/baseline.ts';
import { isCoreFault } from '../../chaos/model/core.ts';
import { withRealPauses } from '../strategies/real-pause.ts';
import { planTrials, strategyOf } from '../strategies/registry.ts';
import type { FinishedTrial } from '../strategies/strategy.ts';

/** @throws {Inconclusive} */
export async function findPlan(
  baseline: Baseline,
  fault: AppFaultName,
  id: string,
  runSingle: (plan: TrialSpec) => Promise<FinishedTrial>,
): Promise<TrialSpec> {
  const unknown = new Inconclusive(
    'unknown-trial',
    `no trial of this program has the ID ${id}`,
    `A trial ID changes when the program's request changes. To test a fix, use --fault ${fault} instead. --list prints the current IDs.`,
  );
  const plan = planTrials([fault], baseline)
    .map((one) => ({ ...one, delayMs: delayIn(id) }))
    .find((one) => trialId(one) === plannedId(id));
  if (plan === undefined) throw unknown;
  const single = id.includes(':real-pause') ? withRealPauses([plan])[0] : plan;
  if (single === undefined || (single !== plan && !isCoreFault(fault))) throw unknown;
  const found = trialId(single) === id ? single : await followUpOf(single, id, runSingle, baseline);
  if (found === undefined) throw unknown;
  return found;
}

async function followUpOf(
  plan: TrialSpec,
  id: string,
  runSingle: (plan: TrialSpec) => Promise<FinishedTrial>,
  { anyPoints, points }: Baseline,
): Promise<TrialSpec | undefined> {
  const { fault } = plan;
  if (fault === 'overlap' && !id.includes('+') && plan.variant === undefined)
    return { ...plan, variant: 'gives-up' };
  const hasPairs = plan.variant === undefined || plan.variant === 'real-pause';
  if (strategyOf(fault).followUps === undefined || !hasPairs) return undefined;
  const isPair = (pair: PausePoint): boolean => trialId({ ...plan, pair }) === id;
  // The instance that runs second may send requests that no baseline sends.
  const known = (plan.point.anywhere === true ? anyPoints : points).find(isPair);
  if (known !== undefined) return { ...plan, pair: known };
  const { pairs = [], targets = [] } = (await runSingle(plan)).outcome;
  return [...pairs.map((pair) => ({ pair })), ...targets]
    .map((more) => ({ ...plan, ...more }))
    .find((one) => trialId(one) === id);
}

function delayIn(id: string): number | undefined {
  const [, delay] = /^overlap:[\w-]+:[\da-f.]+:(\d+)ms(?=[+@]|$)/.exec(id) ?? [];
  return delay === undefined ? undefined : Number(delay);
}
