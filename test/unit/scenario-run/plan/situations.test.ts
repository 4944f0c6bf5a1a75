/** A situation has one set of steps, whether it runs alone, in `core`, or around the user's statements. */
import { expect, it } from 'vitest';
import { coreSituations } from '../../../../src/chaos/model/core.ts';
import { readScenarios } from '../../../../src/scenario-run/commands/run/scenario-files.ts';
import { situationsOf } from '../../../../src/scenario-run/plan/situation-steps.ts';
import { catalog } from '../../../helpers/chaos.ts';

const stepsOf = (path: string, name: string) =>
  readScenarios(catalog, [path], name)[0]?.scenario.steps ?? expect.unreachable(name);

it.each(Object.values(coreSituations))('$scenario is defined once', ({ fault, scenario }) => {
  const alone = stepsOf(scenario, scenario);
  expect(stepsOf('core', scenario)).toEqual(alone);
  const [situation] = situationsOf(fault, false);
  const around = situation?.steps({ A: 'A', B: 'B', first: [], second: [], rest: [] }) ?? [];
  expect(around.flatMap(Object.keys).filter((key) => catalog.faultNames.includes(key))).toEqual(
    alone.flatMap((step) => (step.kind === 'fault' ? step.fault : [])),
  );
});
