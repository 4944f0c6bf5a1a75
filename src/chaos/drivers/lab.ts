/** The driver that starts a temporary lab for each cell. */
import type { Lab } from '../../lab/lab.ts';
import { advanceClock, withMovableClocks } from '../../lab/server-clock.ts';
import { installServers } from '../../lab/install/install.ts';
import { startLab } from '../../lab/start-lab.ts';
import type { Listener } from '../../proxy/listen.ts';
import type { DeploymentDriver, DeploymentServers } from './driver.ts';
import { moveAddress } from './moved-address.ts';
import { topologyOf } from '../../lab/lab-spec.ts';
import type { ChaosSystems } from '../protocol/systems.ts';
import type { LabRecipe } from '../../lab/recipe.ts';

/**
 * @param env locates the servers and lab records
 * @param report prints one line of progress
 */
export function labDriver(
  { parseTarget }: ChaosSystems,
  labRecipe: (topology: string) => Promise<LabRecipe>,
  env: Readonly<Record<string, string | undefined>>,
  report: (line: string) => void = () => undefined,
): DeploymentDriver {
  return {
    async open(kind, min, signal, _journal, options) {
      let recipe = await labRecipe(kind);
      const install = { env, signal, report, platform: process.platform };
      await installServers([recipe], install);
      if (options?.movableClocks === true) recipe = await withMovableClocks(recipe, install);
      const members = Math.max(topologyOf(recipe, kind).members[0], min);
      const lab = await startLab(
        recipe,
        { system: kind, members, tls: false, options: {} },
        { env, signal },
      );
      const moved: Listener[] = [];
      return {
        target: parseTarget(lab.target),
        throwaway: true,
        logs: lab.servers.map(({ name, logFile }) => ({ name, file: logFile })),
        servers: labServers(lab, moved),
        adopt: (group) => {
          lab.adopt(group);
        },
        close: async () => {
          await Promise.all(moved.splice(0).map((one) => one.close()));
          await lab.stop();
        },
      };
    },
  };
}

/**
 * Exposes a lab's servers to faults.
 * @param moved collects the redirected addresses
 */
export function labServers(lab: Lab, moved: Listener[]): DeploymentServers {
  return {
    all: lab.servers.map(({ name, host, port }) => ({ name, endpoint: { host, port } })),
    shared: false,
    kill: (name) => lab.kill(name),
    start: (name, how) => lab.start(name, how),
    advanceClock: (name, byMs) => {
      const server = lab.servers.find((one) => one.name === name);
      if (server !== undefined) advanceClock(server, byMs);
    },
    moveAddress: async (from, to) => {
      moved.push(await moveAddress(from, to));
    },
  };
}
