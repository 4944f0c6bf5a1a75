/** Finds the server programs: at a configured path, on PATH, or unpacked by `fencepost lab install`. */
import { accessSync, constants, existsSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { delimiter, join, resolve, sep } from 'node:path';
import { TargetError, UsageError } from '../../base/domain/errors.ts';
import { cacheFolder, usualCacheFolder } from './folders.ts';
import type { Environment } from '../../base/domain/env.ts';
import { runProgram } from './install/run-program.ts';

/** A program to spawn, with its additional environment variables. */
export interface LabProgram {
  readonly file: string;
  readonly env: Readonly<Record<string, string>>;
  /** The environment variable that located it, or `installed` if fencepost unpacked it. */
  readonly from: string;
  /** Root of the unpacked packages, for a program that needs their data files. */
  readonly tree?: string;
}

/**
 * Root of an unpacked tree. It names the distribution, since a home folder may be shared by
 * machines that need different builds.
 */
export function treeFolder(env: Environment, tree: string): string {
  const path = join('servers', platformName(), tree);
  const usual = join(usualCacheFolder(env), path);
  return existsSync(usual) ? usual : join(cacheFolder(env), path);
}

function platformName(): string {
  const release = readOsRelease();
  const system = release['ID'] ?? process.platform;
  return `${system}-${release['VERSION_ID'] ?? 'rolling'}-${process.arch}`;
}

/** Returns the fields of /etc/os-release, or an empty object if it is missing. */
export function readOsRelease(): Readonly<Record<string, string>> {
  const file = '/etc/os-release';
  if (!existsSync(file)) return {};
  const lines = readFileSync(file, 'utf8').matchAll(/^([A-Z_]+)="?([^"\n]*)"?$/gm);
  return Object.fromEntries([...lines].map(([, name, value]) => [name ?? '', value ?? '']));
}

/** @throws {TargetError} `lab-server-missing` if the program was not found */
export function requireProgram<T>(found: T | undefined, what: string, install: string): T {
  if (found !== undefined) return found;
  throw new TargetError(`${what} is not installed`, {
    code: 'lab-server-missing',
    hint: `run: fencepost lab install ${install}`,
    definite: true,
  });
}

/** The environment variable that holds the path of a `ServerProgram`. */
export function programVariable(name: string): string {
  return `FENCEPOST_LAB_${name.toUpperCase()}`;
}

/**
 * The program that the user selected by path. A wrong path never falls back to another version.
 * @throws {UsageError} `bad-lab-binary`
 */
export function configuredProgram(env: Environment, name: string): LabProgram | undefined {
  const from = programVariable(name);
  const path = env[from];
  if (path === undefined || path === '') return undefined;
  const file = resolve(path);
  if (isExecutable(file) && statSync(file).isFile()) return { file, env: {}, from };
  throw badBinary(
    name,
    `"${path}" ${existsSync(file) ? 'is not an executable file' : 'does not exist'}`,
  );
}

export function badBinary(name: string, problem: string): UsageError {
  return new UsageError(`cannot start ${name}: ${problem}`, {
    code: 'bad-lab-binary',
    hint: `Correct the path in ${programVariable(name)} or in lab up --binary.`,
  });
}

export function findProgram(env: Environment, tree: string, name: string): LabProgram | undefined {
  const configured = configuredProgram(env, tree);
  if (configured !== undefined) return configured;
  const onPath = findOnPath(env, name);
  if (onPath !== undefined) return { file: onPath, env: {}, from: 'PATH' };
  const root = treeFolder(env, tree);
  const file = join(root, 'usr/bin', name);
  return isExecutable(file) ? { file, env: libraryPath(root), from: 'installed' } : undefined;
}

/** Environment in which a program of an unpacked tree finds its libraries. */
export function libraryPath(root: string): Record<string, string> {
  const folders = libraryFolders(root);
  return folders.length === 0 ? {} : { LD_LIBRARY_PATH: folders.join(':') };
}

/** Debian keeps libraries in a folder named by the machine's triplet. */
export function libraryFolders(root: string): readonly string[] {
  return [join(root, 'usr/lib'), join(root, 'lib')].flatMap((lib) =>
    folderEntries(lib)
      .filter((name) => name.includes('-linux-'))
      .map((name) => join(lib, name)),
  );
}

/** Homebrew does not put a keg-only formula, such as `postgresql@17`, on PATH. Prefers the newest. */
export function findInHomebrew(
  env: Environment,
  formula: string,
  name: string,
): string | undefined {
  const versionOf = (keg: string): number => Number(keg.split('@')[1] ?? Infinity);
  return [env['HOMEBREW_PREFIX'] ?? '/opt/homebrew', '/usr/local']
    .flatMap((prefix) =>
      folderEntries(join(prefix, 'opt'))
        .filter((keg) => keg.split('@')[0] === formula)
        .sort((a, b) => versionOf(b) - versionOf(a))
        .map((keg) => join(prefix, 'opt', keg, 'bin', name)),
    )
    .find(isExecutable);
}

/** Finds an executable on PATH. Skips unpacked programs, which require extra setup. */
export function findOnPath(env: Environment, name: string): string | undefined {
  const ours = [cacheFolder(env), usualCacheFolder(env)].map((one) => join(one, 'servers', sep));
  return (env['PATH'] ?? '')
    .split(delimiter)
    .filter((folder) => folder.startsWith('/') && !ours.some((one) => folder.startsWith(one)))
    .map((folder) => join(folder, name))
    .find(isExecutable);
}

export function isExecutable(file: string): boolean {
  try {
    accessSync(file, constants.X_OK);
    return true;
  } catch {
    // The file is missing, a dangling link, or not executable.
    return false;
  }
}

export function folderEntries(folder: string): readonly string[] {
  return existsSync(folder) ? readdirSync(folder).sort() : [];
}

/** Runs the program and returns the first group of `pattern` in its output. */
export async function queryVersion(
  program: LabProgram,
  args: readonly string[],
  pattern: RegExp,
): Promise<string | undefined> {
  return pattern.exec(await runProgram(program.file, args, { env: program.env }))?.[1];
}
