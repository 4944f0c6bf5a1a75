/** A machine that stalls while a Sentinel lab starts. */
import { expect, it, onTestFinished } from 'vitest';
import { topologyOf, recipeByTopology } from '../../../../src/chaos/lab/lab-spec.ts';
import type { LabTopology } from '../../../../src/chaos/lab/recipe.ts';
import { startLab } from '../../../../src/chaos/lab/start-lab.ts';
import { querySocket } from '../../../../src/chaos/lab/wire.ts';
import { labRecipes } from '../../../../src/systems/registry.ts';
import { parseTestSpec } from '../../../helpers/lab.ts';

const system = 'redis-sentinel';

it('starts new servers if the first ones fail over before they are ready', async () => {
  const recipe = recipeByTopology(await labRecipes(), system);
  const usual = topologyOf(recipe, system);
  const targets: string[] = [];
  const stalling: LabTopology = {
    members: usual.members,
    async plan(deployment) {
      const plan = await usual.plan(deployment);
      if (targets.push(plan.target) > 1) return plan;
      const join = async () => {
        await expect.poll(() => plan.isTogether?.(), { timeout: 30_000 }).toBe(true);
        await querySocket(plan.servers[0]?.port ?? 0, 'CLIENT PAUSE 60000 ALL\r\n', () => true);
        await expect.poll(() => plan.hasFailedOver?.(), { timeout: 30_000 }).toBe(true);
      };
      return { ...plan, join };
    },
  };
  const lab = await startLab(
    { ...recipe, topologies: { [system]: stalling } },
    parseTestSpec(system, undefined, []),
  );
  onTestFinished(() => lab.stop());
  expect(targets).toEqual([expect.any(String), lab.target]);
});
