/** Translates what the plan of an earlier version says into the terms of this one, when it is read. */
import type { Scenario } from '../../chaos/model/scenario.ts';

/** Plans have no revision up to 0.11.0, in which some faults had other steps around the user's statements. */
export const currentStepsRevision = 2;

const redefinedFaults = ['pause', 'lose-replica', 'change-leader'];

/** 0.1.0 described a step in other words. */
export function currentStepText(storedText: string): string {
  return storedText
    .replace(/ goes on$/, ' continues')
    .replace(/, parked (\S+)$/, (_, park: string) => `, suspended ${park.replace('-', ' ')}`);
}

/** Undefined if the scenarios still have the steps with which the plan was written. */
export function changedStepsNotice(
  stepsRevision: number | undefined,
  scenarios: readonly Scenario[],
): string | undefined {
  if (stepsRevision === currentStepsRevision || !scenarios.some(hadOtherSteps)) return undefined;
  return `the plan has the steps of an earlier version for ${redefinedFaults.join(', ')}. Its scenarios run with the steps of "core", under a new hash.`;
}

function hadOtherSteps({ isCore, steps, resource }: Scenario): boolean {
  if (steps.length > 0) return false;
  if (isCore) return true;
  return resource.work?.faults?.some((fault) => redefinedFaults.includes(fault)) ?? true;
}
