/** Runs lab servers under libfaketime, so that a fault can move their wall clocks. Linux only. */
import { chmodSync, existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { installServers, type InstallOptions } from './install/install.ts';
import type { LabServer } from './lab.ts';
import type { ServerPlan } from './plan.ts';
import { folderEntries, requireProgram, treeFolder } from './programs.ts';
import type { LabRecipe, LabTopology, ServerProgram } from './recipe.ts';
import { shareFile } from './unprivileged.ts';

const name = 'libfaketime';

function librariesIn(root: string): readonly string[] {
  const lib = join(root, 'usr/lib');
  const triplets = folderEntries(lib).filter((child) => child.includes('-linux-'));
  const folders = [
    ...triplets.map((triplet) => join(lib, triplet, 'faketime')),
    ...['lib/faketime', 'local/lib/faketime', 'lib64/libfaketime'].map((one) =>
      join(root, 'usr', one),
    ),
  ];
  return folders.map((folder) => join(folder, 'libfaketimeMT.so.1')).filter(existsSync);
}

const libfaketime: ServerProgram = {
  name,
  debianPackages: { needed: [name], wanted: [], dependencies: false },
  homebrewName: name,
  location: 'libfaketimeMT.so.1 under /usr/lib or /usr/local/lib',
  find(env) {
    const [file] = [...librariesIn('/'), ...librariesIn(treeFolder(env, name))];
    return file === undefined ? undefined : { file, env: {}, from: 'installed' };
  },
  version: () => Promise.resolve(undefined),
  linkedFiles: (root) => ({ files: librariesIn(root) }),
};

/** Contains the offset of the server's clock in seconds. libfaketime reads it at every call. */
function clockFile({ logFile }: Pick<LabServer, 'logFile'>): string {
  return join(dirname(logFile), 'clock');
}

/**
 * Returns a recipe whose servers support `advanceClock`. Unpacks libfaketime if it is missing.
 * @throws {TargetError} with a hint, if it cannot be installed here
 */
export async function withMovableClocks(
  recipe: LabRecipe,
  options: InstallOptions,
): Promise<LabRecipe> {
  await installServers([{ ...recipe, programs: [libfaketime] }], options);
  const { file } = requireProgram(libfaketime.find(options.env), name, recipe.id);
  const preloads = (await recipe.clockPreloads?.(options.env)) ?? [];
  // A server that runs as another user usually cannot read this user's cache.
  const libraryFor = ({ account }: ServerPlan, folder: string): string =>
    account === undefined ? file : shareFile(file, folder);
  const preload = (server: ServerPlan, folder: string): ServerPlan => ({
    ...server,
    files: { ...server.files, [clockFile(server)]: '+0' },
    env: {
      ...server.env,
      LD_PRELOAD: [libraryFor(server, folder), ...preloads]
        .concat(server.env['LD_PRELOAD'] ?? [])
        .join(':'),
      NO_FAKE_STAT: '1',
      FAKETIME_TIMESTAMP_FILE: clockFile(server),
      FAKETIME_NO_CACHE: '1',
      FAKETIME_DONT_FAKE_MONOTONIC: '1',
    },
  });
  const wrap = (topology: LabTopology): LabTopology => ({
    members: topology.members,
    async plan(deployment) {
      const plan = await topology.plan(deployment);
      return { ...plan, servers: plan.servers.map((one) => preload(one, deployment.folder)) };
    },
  });
  const topologies = Object.entries(recipe.topologies).map(([id, one]) => [id, wrap(one)] as const);
  return {
    ...recipe,
    topologies: Object.fromEntries(topologies),
    copiesPrograms: (env) => process.getuid?.() === 0 || (recipe.copiesPrograms?.(env) ?? false),
  };
}

/** Whether the server was started under libfaketime. It may still have failed to load it. */
export function hasClockFile(server: LabServer): boolean {
  return existsSync(clockFile(server));
}

/** The loader's complaint, if the server could not load a library and ran without it. */
export function preloadError({ logFile }: LabServer): string | undefined {
  return /^.*cannot be preloaded.*$/m.exec(readFileSync(logFile, 'utf8'))?.[0];
}

/** Sets the server's wall clock forward until it restarts. Its monotonic clock is unaffected. */
export function advanceClock(server: LabServer, byMs: number): void {
  setClockAhead(server, Number(readFileSync(clockFile(server), 'utf8')) * 1000 + byMs);
}

/** @param aheadMs of the real time */
export function setClockAhead(server: LabServer, aheadMs: number): void {
  const file = clockFile(server);
  // The server must never read an empty file, and may run as another user.
  writeFileSync(`${file}.new`, `+${(aheadMs / 1000).toFixed(3)}`);
  chmodSync(`${file}.new`, 0o644);
  renameSync(`${file}.new`, file);
}
