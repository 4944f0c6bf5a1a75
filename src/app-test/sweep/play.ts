/** Applies the actions of a strategy. However it ends, the invariants are checked. */
import { showsNotApplicable } from '../../chaos/result/trial.ts';
import type { TrialSpec } from '../../chaos/model/app-report.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import type { Baseline } from '../baseline/baseline.ts';
import { apply } from '../engine/apply.ts';
import type { TrialExecutor } from '../engine/trial-executor.ts';
import { checkUnfinished } from '../engine/trial-result.ts';
import { stateOf } from '../engine/trial-state.ts';
import { notReached, unplanned } from '../strategies/outcomes.ts';
import { strategyOf } from '../strategies/registry.ts';
import { requireProof } from '../strategies/steps.ts';
import type { Script, StrategyResult } from '../strategies/strategy.ts';
import { wrapUp } from '../strategies/wrap-up.ts';
import type { Exchange } from '../traffic/trace.ts';
import { isLedAgain } from '../verdict/interruptions.ts';
import { testTraitsOf } from '../../chaos/fault-table/table.ts';
import { runOn } from './run-on.ts';

export async function play(
  trial: TrialExecutor,
  plan: TrialSpec,
  { namedFaults }: Pick<Baseline, 'namedFaults'>,
): Promise<StrategyResult> {
  const result = await followPlan(trial, plan).catch((error: unknown): StrategyResult => {
    if (!(error instanceof Inconclusive)) throw error;
    const { problem } = error;
    const isNamed = namedFaults.includes(plan.fault);
    const hasLockService = trial.testbed.lock !== undefined;
    if (!showsNotApplicable(problem, plan.fault, { isNamed, hasLockService }))
      return { outcome: 'inconclusive', problem };
    // The milder form of another fault adds no risk to the data.
    const { fitsOnlySome, formOf } = testTraitsOf(plan.fault);
    const isDue = fitsOnlySome && formOf === undefined;
    return {
      ...(isDue ? unplanned : notReached)(problem.message),
      dropped: true,
      hint: problem.hint,
    };
  });
  if (!trial.hasFinalCheck) checkUnfinished(trial);
  return result;
}

/** @throws {Inconclusive} */
async function followPlan(trial: TrialExecutor, plan: TrialSpec): Promise<StrategyResult> {
  const { baseline, schedule } = trial;
  const planned = await perform(trial, strategyOf(plan.fault).run(plan, baseline));
  const result = await perform(trial, wrapUp(planned, stateOf(trial), schedule, baseline)).catch(
    (error: unknown) => {
      // The strategy has already said why the trial could not go on.
      if (error instanceof Inconclusive && error.problem.code === 'timeout') return planned;
      throw error;
    },
  );
  const { outcome, evidence = [], pairs = [] } = result;
  const interference = interferenceIn(trial, result);
  // B has still sent those requests, and a pair may end before the interference.
  if (interference !== undefined) return { ...interference, pairs };
  if (trial.starved !== undefined)
    return { ...result, ...unplanned(`${trial.starved} was still running when its turn ended`) };
  if (outcome === 'passed') requireProof({ evidence: [...trial.evidence, ...evidence] }, plan);
  return result;
}

async function perform(
  trial: TrialExecutor,
  script: Script<StrategyResult>,
): Promise<StrategyResult> {
  let step = script.next();
  while (step.done !== true) {
    if (step.value.type === 'check' && step.value.when === 'after') await runOn(trial);
    step = script.next(await apply(trial, step.value));
  }
  return step.value;
}

/** fencepost stops the loops of a service after some rounds. What it then fails to do is no result. */
function interferenceIn(
  trial: TrialExecutor,
  { outcome }: StrategyResult,
): StrategyResult | undefined {
  const { instances, exchanges: requests, events } = trial;
  const { leaderWork, faultFree, background, profile } = trial.baseline;
  const steps = faultFree.filter(
    (one) => one.ordinal > 0 && !one.lockEffect && !background.has(one.signature),
  );
  const stopped = instances.find(({ valve }) =>
    valve.parkedRequests.holdsUp(steps, [...background, ...profile.acquires]),
  );
  if (stopped !== undefined) {
    const note = `fencepost stopped the loop of ${stopped.name} on a connection that its other work was using`;
    return { ...unplanned(note), disturbed: true, unfinished: true };
  }
  const isParked = ({ signature, ordinal, sentMs }: Exchange): boolean =>
    leaderWork.includes(signature) && ordinal === 0 && sentMs === undefined;
  return outcome === 'passed' &&
    !isLedAgain(events, requests, leaderWork) &&
    requests.some(isParked)
    ? unplanned('fencepost had stopped the loop of the leader before the fault')
    : undefined;
}
