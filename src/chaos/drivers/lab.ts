/** The driver that starts a temporary lab for each cell. */
import type { Lab } from '../lab/lab.ts';
import { advanceClock, withMovableClocks } from '../lab/server-clock.ts';
import { installServers } from '../lab/install/install.ts';
import { startLab } from '../lab/start-lab.ts';
import type { Listener } from '../proxy/listen.ts';
import type { DeploymentDriver } from './driver.ts';
import { moveAddress } from './moved-address.ts';
import { testLabSpec, topologyOf } from '../lab/lab-spec.ts';
import type { ChaosSystems } from '../protocol/systems.ts';
import type { LabRecipe } from '../lab/recipe.ts';
import { ServerDriver } from './server-driver.ts';
import type { CommandFailure } from './server-source.ts';
import type { Member } from '../protocol/cluster-access.ts';
import { defaultRecoveryMs, type ServerAction } from '../fault-table/server-command.ts';
import { errorMessage } from '../../base/domain/errors.ts';

/**
 * @param env locates the servers and lab records
 * @param report prints one line of progress
 */
export function labDriver(
  systems: ChaosSystems,
  labRecipe: (topology: string) => Promise<LabRecipe>,
  env: Readonly<Record<string, string | undefined>>,
  report: (line: string) => void = () => undefined,
): DeploymentDriver {
  return {
    async open(kind, min, signal, options) {
      let recipe = await labRecipe(kind);
      const install = { env, signal, report, platform: process.platform };
      await installServers([recipe], install);
      if (options?.movableClocks === true) recipe = await withMovableClocks(recipe, install);
      const members = Math.max(topologyOf(recipe, kind).members[0], min);
      const lab = await startLab(recipe, testLabSpec(recipe, kind, members), { env, signal });
      const moved: Listener[] = [];
      return {
        target: systems.parseTarget(lab.target),
        throwaway: true,
        logs: lab.servers.map(({ name, logFile }) => ({ name, file: logFile })),
        servers: await labServers(systems, lab, moved),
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
 * Exposes a lab's servers to faults, if its system has server faults.
 * @param moved collects the redirected addresses
 */
export async function labServers(
  systems: ChaosSystems,
  lab: Lab,
  moved: Listener[],
): Promise<ServerDriver | undefined> {
  const target = systems.parseTarget(lab.target);
  const access = await systems.supportOf(target.kind).cluster?.();
  if (access === undefined) return undefined;
  const actions: Partial<Record<ServerAction, (member: Member) => Promise<void>>> = {
    kill: ({ name }) => lab.kill(name),
    start: ({ name }) => lab.start(name),
    freeze: ({ name }) => lab.signal(name, 'SIGSTOP'),
    thaw: ({ name }) => lab.signal(name, 'SIGCONT'),
    async promote(member) {
      await access.promote?.(target, member);
      await moved.pop()?.close();
      moved.push(await moveAddress(target.endpoints[0], () => member.endpoint));
    },
  };
  const failureOf = (work: Promise<void>): Promise<CommandFailure> =>
    work.then(() => undefined, errorMessage);
  return new ServerDriver({
    target,
    access,
    members: lab.servers
      .filter(({ name }) => !name.startsWith('sentinel-'))
      .map(({ name, host, port }) => ({ name, endpoint: { host, port } })),
    recoveryMs: defaultRecoveryMs,
    protectsData: false,
    can: (ability) => ability in actions,
    act: (action, member) => failureOf(actions[action]?.(member) ?? Promise.resolve()),
    lab: {
      startEmpty: ({ name }) => failureOf(lab.start(name, { empty: true })),
      advanceClock(name, byMs) {
        const server = lab.servers.find((one) => one.name === name);
        if (server !== undefined) advanceClock(server, byMs);
      },
    },
  });
}
