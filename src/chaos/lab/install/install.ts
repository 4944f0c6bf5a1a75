/**
 * `lab install`: ensures that each server can start, and reports which binary will be used. Prefers
 * programs on PATH. Missing ones are unpacked into the user's cache on Debian and Ubuntu; elsewhere
 * it prints installation instructions. Never modifies the system.
 */
import { existsSync, mkdtempSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { TargetError } from '../../../base/domain/errors.ts';
import { cacheFolder } from '../folders.ts';
import type { Environment } from '../../../base/domain/env.ts';
import type { LabRecipe, ServerProgram } from '../recipe.ts';
import { findOnPath, programVariable, treeFolder } from '../programs.ts';
import { openApt, type Apt } from './apt.ts';
import { checkLibraries } from './check-libraries.ts';
import { withInstallLock } from './install-lock.ts';
import { requireMinVersion, ServerTooOld } from './min-version.ts';
import { makeFolder } from '../../../base/platform/files/make-folder.ts';

export interface FoundServer {
  readonly name: string;
  readonly version: string;
  readonly file: string;
  readonly from: string;
}

export interface InstallOptions {
  readonly env: Environment;
  readonly platform: NodeJS.Platform;
  /** Prints one line of progress. */
  readonly report: (line: string) => void;
  readonly signal?: AbortSignal;
}

/**
 * Unpacks any missing programs and returns the servers for these recipes. Fast if none is missing.
 * @throws {TargetError} with a hint, if a missing program cannot be installed here
 */
export async function installServers(
  recipes: readonly Pick<LabRecipe, 'programs'>[],
  options: InstallOptions,
): Promise<readonly FoundServer[]> {
  const programs = [...new Set(recipes.flatMap((recipe) => recipe.programs))];
  const working = await findAllWorking(programs, options);
  const missing = programs.filter((program) => !working.has(program));
  if (missing.length === 0) {
    for (const [program, { version, file }] of working) requireMinVersion(program, version, file);
    return programs.flatMap((program) => working.get(program) ?? []);
  }
  refuseWithoutApt(missing, options);
  await withInstallLock(
    join(cacheFolder(options.env), 'install.lock'),
    options.report,
    async () => {
      // Check again, because another process may have just installed them.
      const installed = await findAllWorking(missing, options);
      await unpackAll(
        missing.filter((program) => !installed.has(program)),
        options,
      );
    },
  );
  return findUsable(programs, options.env);
}

/** @throws {TargetError} `lab-server-too-old` */
export async function findUsable(
  programs: readonly ServerProgram[],
  env: Environment,
): Promise<readonly FoundServer[]> {
  const found = await Promise.all(
    programs.map(async (program) => {
      const server = await findServer(env, program);
      if (server !== undefined) requireMinVersion(program, server.version, server.file);
      return server ?? [];
    }),
  );
  return found.flat();
}

/** Installs every recipe. It only reports one that is too old, or optional and not installable. */
export async function installAllServers(
  recipes: readonly LabRecipe[],
  options: InstallOptions,
): Promise<readonly FoundServer[]> {
  const skip = ({ id }: LabRecipe, { message }: TargetError): void => {
    options.report(
      `${id} was not installed (${message}). For details, run: fencepost lab install ${id}`,
    );
  };
  const installRequired = async (some: readonly LabRecipe[]): Promise<readonly FoundServer[]> => {
    try {
      return await installServers(some, options);
    } catch (error) {
      if (!(error instanceof ServerTooOld)) throw error;
      const old = some.find(({ programs }) => programs.includes(error.program));
      if (old === undefined) throw error;
      skip(old, error);
      return installRequired(some.filter((recipe) => recipe !== old));
    }
  };
  const found = [...(await installRequired(recipes.filter(({ optional }) => optional !== true)))];
  for (const recipe of recipes.filter(({ optional }) => optional === true)) {
    try {
      found.push(...(await installServers([recipe], options)));
    } catch (error) {
      if (!(error instanceof TargetError)) throw error;
      skip(recipe, error);
    }
  }
  return found;
}

/** @throws {TargetError} `program-failed` if the program is present but does not run */
async function findServer(
  env: Environment,
  server: ServerProgram,
): Promise<FoundServer | undefined> {
  const program = server.find(env);
  if (program === undefined) return undefined;
  const version = (await server.version(program)) ?? 'unknown version';
  return { name: server.name, version, file: program.file, from: program.from };
}

/** Whether the program that would be started is one that fencepost did not unpack. */
export function isForeign(env: Environment, program: ServerProgram): boolean {
  const from = program.find(env)?.from;
  return from !== undefined && from !== 'installed';
}

async function findAllWorking(
  programs: readonly ServerProgram[],
  { env }: InstallOptions,
): Promise<ReadonlyMap<ServerProgram, FoundServer>> {
  const working = new Map<ServerProgram, FoundServer>();
  for (const program of programs) {
    const found = await findWorking(env, program);
    if (found !== undefined) working.set(program, found);
  }
  return working;
}

/** Removes a broken unpacked program. Throws if the user's own program is broken. */
async function findWorking(
  env: Environment,
  program: ServerProgram,
): Promise<FoundServer | undefined> {
  try {
    return await findServer(env, program);
  } catch (error) {
    const tree = treeFolder(env, program.name);
    if (!existsSync(tree) || isForeign(env, program)) throw error;
    rmSync(tree, { recursive: true, force: true });
    return await findServer(env, program);
  }
}

function refuseWithoutApt(
  missing: readonly ServerProgram[],
  { env, platform }: InstallOptions,
): void {
  if (platform === 'linux' && findOnPath(env, 'apt-get') && findOnPath(env, 'dpkg')) return;
  const what = missing.map(({ name }) => name).join(', ');
  throw new TargetError(`not found: ${what}`, {
    code: 'lab-server-missing',
    hint:
      platform === 'darwin'
        ? `run: brew install ${missing.map(({ homebrewName }) => homebrewName).join(' ')}`
        : [
            `install ${what} with your package manager; fencepost looks for ${missing.map(({ location }) => location).join(', ')}`,
            ...condaLines(missing),
          ].join('\n'),
    definite: true,
  });
}

/** The packages of conda-forge have the same names on every Linux, and need no root. */
function condaLines(missing: readonly ServerProgram[]): readonly string[] {
  const packages = missing.flatMap(({ name, conda }) =>
    conda ? { ...conda, variable: programVariable(name) } : [],
  );
  if (packages.length === 0) return [];
  const prefix = '~/fencepost-servers';
  return [
    'or, without root:',
    `  micromamba create -y -p ${prefix} -c conda-forge ${packages.map(({ name }) => name).join(' ')}`,
    ...packages.map(({ variable, file }) => `  export ${variable}=${prefix}/bin/${file}`),
  ];
}

async function unpackAll(
  missing: readonly ServerProgram[],
  options: InstallOptions,
): Promise<void> {
  if (missing.length === 0) return;
  const cache = cacheFolder(options.env);
  const scratch = join(cache, 'apt');
  try {
    const apt = openApt(scratch, options.signal);
    options.report('reading package lists');
    await apt.update();
    for (const program of missing) {
      const [name = ''] = program.debianPackages.needed;
      if (program.minVersion !== undefined)
        requireMinVersion(program, await apt.versionOf(name), `the package ${name}`);
      options.report(`unpacking ${program.name} into ${cache}`);
      await unpackTree(program, apt, options);
    }
  } finally {
    // The lists alone are 150 MB and soon out of date.
    rmSync(scratch, { recursive: true, force: true });
  }
}

/** Unpacks into a sibling folder and renames it, so that a tree is never incomplete. */
async function unpackTree(
  program: ServerProgram,
  apt: Apt,
  { env }: InstallOptions,
): Promise<void> {
  const place = treeFolder(env, program.name);
  makeFolder(dirname(place));
  removeOldDrafts(dirname(place));
  const draft = mkdtempSync(join(dirname(place), draftPrefix));
  try {
    await apt.unpack(program.debianPackages, draft);
    await checkLibraries(draft, program);
    rmSync(place, { recursive: true, force: true });
    renameSync(draft, place);
  } finally {
    rmSync(draft, { recursive: true, force: true });
  }
}

const draftPrefix = '.draft-';
const oldMs = 3_600_000;

/** Removes drafts left by killed installations. Recent drafts may still be in use. */
function removeOldDrafts(folder: string): void {
  for (const name of readdirSync(folder).filter((each) => each.startsWith(draftPrefix))) {
    const draft = join(folder, name);
    const age = Date.now() - statSync(draft).mtimeMs;
    if (age > oldMs) rmSync(draft, { recursive: true, force: true });
  }
}
