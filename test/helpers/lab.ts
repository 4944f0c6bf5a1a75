/** The lab, with recipes looked up by the name of the topology. */
import type { LabSpec } from '../../src/chaos/lab/lab.ts';
import { parseLabSpec, recipeByTopology, topologyOf } from '../../src/chaos/lab/lab-spec.ts';
import { withMovableClocks } from '../../src/chaos/lab/server-clock.ts';
import type { LabOptions } from '../../src/chaos/lab/register-lab.ts';
import { startLab } from '../../src/chaos/lab/start-lab.ts';
import { labRecipes } from '../../src/systems/registry.ts';

const recipes = await labRecipes();

export const labTopologies = recipes.flatMap(({ topologies }) => Object.keys(topologies));

export function defaultMembers(topology: string) {
  return topologyOf(recipeByTopology(recipes, topology), topology).members[0];
}

export function parseTestSpec(
  topology: string,
  members: string | undefined,
  options: readonly string[],
  tls = false,
) {
  return parseLabSpec(recipeByTopology(recipes, topology), topology, members, options, tls);
}

export function startTestLab(spec: LabSpec, options?: LabOptions) {
  return startLab(recipeByTopology(recipes, spec.system), spec, options);
}

export async function startLabWithMovableClocks(spec: LabSpec) {
  const install = { env: process.env, platform: process.platform, report: () => undefined };
  return startLab(await withMovableClocks(recipeByTopology(recipes, spec.system), install), spec);
}
