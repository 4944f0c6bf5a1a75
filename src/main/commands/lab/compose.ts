/** `lab up --compose`: starts a copy that runs until `lab down`. */
import { lockChannel } from '../../../chaos/model/app-report.ts';
import type { ComposeCopy } from '../../../chaos/lab/compose/start-copy.ts';
import { recipeByTopology } from '../../../chaos/lab/lab-spec.ts';
import type { LabRecipe } from '../../../chaos/lab/recipe.ts';
import { shellQuote } from '../../../base/platform/terminal/escape.ts';
import { systemOf } from '../../../systems/registry.ts';
import { planCompose, withCopy } from '../../../cli/runs/compose.ts';
import type { Io } from '../../../cli/io.ts';
import type { ComposeOptions } from '../../../cli/shared-options.ts';

/** Without `system`, a database is chosen only if the file has no other lock server. */
export async function startLastingCopy(
  recipes: readonly LabRecipe[],
  system: string | undefined,
  options: ComposeOptions,
  io: Io,
): Promise<ComposeCopy> {
  const otherKinds = (system === undefined ? recipes : [recipeByTopology(recipes, system)]).flatMap(
    ({ topologies }) => Object.keys(topologies),
  );
  const kinds =
    system === undefined
      ? otherKinds.filter((kind) => systemOf(kind).work === undefined)
      : [system];
  const plan = await planCompose(
    options,
    [{ name: lockChannel, kinds, ...(system === undefined && { otherKinds }) }],
    io,
  );
  return withCopy(plan, { ...options, owner: 'nobody' }, io, (copy) => {
    const lock = copy.deployments.get(lockChannel);
    if (lock?.target.password !== undefined)
      io.err(
        `fencepost: to log in: export FENCEPOST_PASSWORD="$(cat ${shellQuote(lock.savePassword())})"\n`,
      );
    return Promise.resolve(copy);
  });
}
