/** Finds or installs every server of `run --lab` before the first one starts. */
import { installServers } from '../../../chaos/lab/install/install.ts';
import type { PreparedRun } from '../../prepare-run.ts';
import { isRunDatabase } from '../../../chaos/services/resource/run-database.ts';
import { labRecipe } from '../../../systems/registry.ts';
import type { Io } from '../../../cli/io.ts';

/** @throws {TargetError} `lab-server-missing`, with all that cannot be installed here */
export async function installLabServers(
  { request, plan, works }: PreparedRun,
  io: Io,
): Promise<void> {
  const lockKinds = request.columns
    .filter(({ name }) => plan.cells.some(({ column }) => column === name))
    .map(({ kind }) => kind)
    .filter((kind) => !isRunDatabase(kind));
  const databases =
    request.resourceUrl === undefined ? [...works.values()].map(({ database }) => database) : [];
  const recipes = await Promise.all([...lockKinds, ...databases].map((kind) => labRecipe(kind)));
  await installServers(recipes, {
    env: io.env,
    signal: io.signal,
    platform: process.platform,
    report: (line) => {
      io.err(`fencepost: ${line}\n`);
    },
  });
}
