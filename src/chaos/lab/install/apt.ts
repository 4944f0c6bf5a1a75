/**
 * Unpacks Debian and Ubuntu packages into the user's cache. Uses private package lists and a
 * private download cache, so it does not require root, install system packages or start services.
 */
import { existsSync, lstatSync, readdirSync, readlinkSync, rmSync, symlinkSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { TargetError } from '../../../base/domain/errors.ts';
import { runProgram } from './run-program.ts';
import { makeFolder } from '../../../base/platform/files/make-folder.ts';

/** What to unpack for one tree. */
export interface PackageSet {
  /** Unpacked even if already installed, because a package may contain only part of a server. */
  readonly needed: readonly string[];
  /** Unpacked if available in this release. */
  readonly wanted: readonly string[];
  /** Whether to also unpack dependencies that are not installed. */
  readonly dependencies: boolean;
  /** Dependencies that the lab does not use. */
  readonly omit?: RegExp;
}

export interface Apt {
  /** Refreshes the package lists; once per object. */
  update(): Promise<void>;
  /** The upstream version of the package that would be unpacked. */
  versionOf(name: string): Promise<string | undefined>;
  /** Downloads and unpacks a set into an empty folder. */
  unpack(set: PackageSet, root: string): Promise<void>;
}

/** Returns an apt wrapper that stores all state in `folder`. */
export function openApt(folder: string, signal: AbortSignal | undefined): Apt {
  const lists = join(folder, 'lists');
  const cache = join(folder, 'cache');
  const options = [
    ...['-o', `Dir::State::lists=${lists}`, '-o', `Dir::Cache=${cache}`],
    // Otherwise apt run as root switches to the user _apt, which cannot write here.
    ...['-o', 'APT::Sandbox::User=', '-o', 'Debug::NoLocking=1', '-o', 'Acquire::Retries=2'],
  ];
  const run = (program: string, args: readonly string[], cwd?: string): Promise<string> =>
    runProgram(program, [...options, ...args], { signal, ...(cwd === undefined ? {} : { cwd }) });

  let updateProblem: TargetError | undefined;
  return {
    async update() {
      makeFolder(join(lists, 'partial'));
      makeFolder(join(cache, 'archives', 'partial'));
      try {
        await run('apt-get', ['update', '--error-on=any']);
      } catch (error) {
        if (!(error instanceof TargetError)) throw error;
        // Old apt has no --error-on, and a broken third-party source must not be fatal. The error
        // is reported only if a package is missing.
        updateProblem = error;
        await run('apt-get', ['update']);
      }
    },
    versionOf: async (name) =>
      /Candidate: (?:\d+:)?(\d+(?:\.\d+)*)/.exec(await run('apt-cache', ['policy', name]))?.[1],
    async unpack(set, root) {
      const { needed, wanted } = await existing(set, run, updateProblem);
      const packages = new Map([...needed, ...wanted].map((name) => [name, name]));
      if (set.dependencies) {
        for (const [name, version] of await missingDependencies(needed, run)) {
          if (set.omit?.test(name) !== true) packages.set(name, `${name}=${version}`);
        }
      }
      const debs = join(folder, 'debs');
      rmSync(debs, { recursive: true, force: true });
      makeFolder(debs);
      makeFolder(root);
      await run('apt-get', ['download', ...packages.values()], debs);
      for (const deb of readdirSync(debs).filter((name) => name.endsWith('.deb'))) {
        await runProgram('dpkg', ['-x', join(debs, deb), root], { signal });
      }
      rmSync(debs, { recursive: true, force: true });
      keepLinksInside(root);
    },
  };
}

type Run = (program: string, args: readonly string[]) => Promise<string>;

/**
 * Returns the packages available in this release.
 * @throws {TargetError} if a required package is missing
 */
async function existing(
  set: PackageSet,
  run: Run,
  updateProblem: TargetError | undefined,
): Promise<{ readonly needed: readonly string[]; readonly wanted: readonly string[] }> {
  const policy = await run('apt-cache', ['policy', ...set.needed, ...set.wanted]);
  const there = new Set(
    [...policy.matchAll(/^([^\s:]+):\n {2}Installed: .*\n {2}Candidate: (?!\(none\))/gm)].map(
      ([, name]) => name,
    ),
  );
  const lacking = set.needed.filter((name) => !there.has(name));
  if (lacking.length > 0) {
    if (updateProblem !== undefined) throw updateProblem;
    throw new TargetError(`this system's package sources have no ${lacking.join(', ')}`, {
      code: 'package-missing',
      hint: 'add a source that has it (Ubuntu: universe), or put the server on PATH yourself',
      definite: true,
    });
  }
  return { needed: set.needed, wanted: set.wanted.filter((name) => there.has(name)) };
}

/**
 * Returns the transitive dependencies that are not installed, from the `Inst NAME [OLD] (VERSION …`
 * lines of a simulated installation.
 */
async function missingDependencies(
  packages: readonly string[],
  run: Run,
): Promise<readonly (readonly [name: string, version: string])[]> {
  const plan = await run('apt-get', [
    ...['--simulate', '--yes', '--no-install-recommends', 'install'],
    ...packages,
  ]);
  return [...plan.matchAll(/^Inst (\S+) (?:\[[^\]]*\] )?\((\S+) /gm)].map(([, name, version]) => [
    name ?? '',
    version ?? '',
  ]);
}

/**
 * Absolute symlinks (such as Java's into /etc) point outside the tree. Makes them relative if the
 * tree contains the target, so that the tree can be moved.
 */
function keepLinksInside(root: string): void {
  for (const entry of readdirSync(root, { recursive: true, encoding: 'utf8' })) {
    const link = join(root, entry);
    if (!lstatSync(link).isSymbolicLink()) continue;
    const aim = readlinkSync(link);
    const inside = join(root, aim);
    if (!aim.startsWith('/') || !existsSync(inside)) continue;
    rmSync(link);
    symlinkSync(relative(dirname(link), inside), link);
  }
}
