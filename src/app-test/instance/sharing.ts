/** What the trials of a test may share: a process, or the time in which they run. */
import { startsCompanionsLate } from './companions.ts';
import type { AppFile } from '../file/read.ts';
import { isLooping } from '../file/schema.ts';
import type { CommandLine } from '../file/shapes.ts';
import { variablesUnder } from '../file/templates.ts';
import type { TimingProfile } from './profile.ts';

const databaseClient =
  /^(?:\S*\/)?(?:(?:redis|valkey)-cli|psql|mysql|mariadb|etcdctl) [^;&|>`\n]*$/;
const fixedPort = /(?:\b|_)port\W{1,4}\d{2,5}\b|(?:localhost|127\.0\.0\.1|0\.0\.0\.0):\d+/i;
export const moveToPrepare =
  'If it changes only temporary dependencies or the keys of the lock service, move it from "setup" to "prepare".';

export function wantsReuse({ app }: AppFile): boolean {
  return app.reuse && app.mode === 'service';
}

export function leavesStartupData(profile: TimingProfile): boolean {
  return [profile, profile.b].some(
    (one) => one?.writesAtStartup && one.startupLeavesData !== false,
  );
}

/** Why a service must be started for every trial. */
export function reuseObstacle(file: AppFile, profile: TimingProfile): string | undefined {
  const [restarted] =
    Object.entries(file.dependencies).find(
      ([, one]) => one.type === 'process' && !('reset' in one),
    ) ?? [];
  const ofUnit = unitObstacle(file, profile);
  if (ofUnit !== undefined) return ofUnit;
  if (restarted !== undefined) return `"${restarted}" is restarted too. Give it a "reset" command.`;
  if (startsCompanionsLate(file))
    return 'a companion that kept running could take the task of the other instance.';
  if (leavesStartupData(profile) && file.setup.length > 0)
    return `it writes at start-up, and a step would undo that. ${moveToPrepare}`;
  // A process could go on writing to a file that has been deleted.
  if (mayResetFiles(file) && mayCheckFiles(file))
    return `a command may reset a file that an invariant reads. ${moveToPrepare}`;
  return undefined;
}

function unitObstacle(file: AppFile, { keepsLock, cycle, b }: TimingProfile): string | undefined {
  if (keepsLock) return 'it keeps its lock.';
  if (isLooping(file) && cycle === undefined) return 'no request marks the end of its work.';
  return cycle?.restartReason ?? b?.cycle?.restartReason;
}

/** Why trials must run one at a time. */
export function parallelObstacle(
  file: AppFile,
  {
    live,
    isIsolated,
    hasDirectConnections,
  }: Readonly<Record<'live' | 'isIsolated' | 'hasDirectConnections', boolean>>,
): string | undefined {
  const { app, dependencies, invariants } = file;
  const [own] = Object.entries(dependencies).find(([, { url }]) => url !== undefined) ?? [];
  if (live) return 'they would share your lock service. Use --lab.';
  if (own !== undefined)
    return `they would share the server of "${own}". Remove its url to use a temporary one.`;
  if (hasDirectConnections)
    return 'the program uses a server without a proxy. Declare it under "dependencies".';
  // In its private network, each instance has every port to itself.
  const urls = invariants.map(({ http }) => http?.url);
  if (fixedPort.test(JSON.stringify(isIsolated ? urls : [app, urls])))
    return 'they could share a fixed port. Use ${port} or ${port.NAME}.';
  if (mayResetFiles(file)) return `a command could reset a file that they share. ${moveToPrepare}`;
  if (mayCheckFiles(file))
    return 'a command invariant could read a file that they share. If it reads only a server, pass it the address, such as ${lock.url}.';
  return undefined;
}

function mayResetFiles({ setup }: AppFile): boolean {
  return setup.some(
    ({ command }) =>
      command !== undefined &&
      !(namesServer(command) && databaseClient.test([command].flat().join(' '))),
  );
}

export function mayCheckFiles({ invariants }: AppFile): boolean {
  return invariants.some(({ command }) => command !== undefined && !namesServer(command.run));
}

function namesServer(command: CommandLine): boolean {
  return variablesUnder(command).some((name) =>
    /^(?!env\.|files\.).+\.(?:url|hosts?|port|jdbcUrl)$/.test(name),
  );
}
