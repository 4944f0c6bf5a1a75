/** The files of a project that can change what its code does, each with a digest of its content. */
import { spawnSync } from 'node:child_process';
import { existsSync, fstatSync, realpathSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { entriesIn } from '../../base/platform/files/project-files.ts';
import { isArchive } from './archive-contents.ts';
import {
  isExcluded,
  isInside,
  listCode,
  ownFolders,
  statsOf,
  type AddedCode,
} from './code-files.ts';
import { DigestCache } from './digest-cache.ts';
import { readOwnFiles } from './own-files.ts';
import { holdsRuns } from './own-folders.ts';
import type { FileDigest } from './saved-projects.ts';

/** In place of the digest of a file that fencepost is still writing. Earlier releases gave it to any report. */
const outputMark = 'output';

export function isOwnFile([, digest, , isOwn]: FileDigest): boolean {
  return isOwn ?? digest === outputMark;
}

export interface ProjectDigests {
  readonly root: string;
  /** Sorted by their path from the root. */
  readonly files: readonly FileDigest[];
}

const maxOutputBytes = 256 * 1024 ** 2;

/** The Git repository of the folder. Without one, it is the folder itself. */
export function projectRoot(folder: string): string {
  return (
    repositoryOf(folder) ??
    realpathSync(basename(folder) === 'scenarios' ? dirname(folder) : folder)
  );
}

/** @returns undefined if there are too many files */
export function projectDigests(root: string, added: AddedCode): ProjectDigests | undefined {
  const code = listCode(root, added);
  if (code === undefined) return undefined;
  const cache = new DigestCache(root);
  const files = [
    ...digestsOf(root, [...code.files], cache),
    ...[...code.links].map(([link, target]): FileDigest => [
      relative(root, link),
      `link to ${relative(root, target)}`,
    ]),
  ];
  cache.save();
  return { root, files: files.sort(([a], [b]) => (a < b ? -1 : 1)) };
}

/** A folder that Git ignores is no part of the repository around it. */
export function repositoryOf(folder: string): string | undefined {
  const [root, prefix] =
    git(folder, 'rev-parse', '--show-toplevel', '--show-prefix')?.split('\n') ?? [];
  if (root === undefined || prefix === '') return root;
  return git(folder, 'check-ignore', '--quiet', '.') === undefined ? root : undefined;
}

export function hasUncommittedCode(root: string): boolean {
  const changed = gitList(root, 'diff', '--name-only', 'HEAD');
  const untracked = gitList(
    root,
    'ls-files',
    '--others',
    '--exclude-standard',
    '--exclude=node_modules',
  );
  const own = ownFolders();
  const checked = new Map<string, boolean>([[root, false]]);
  const isInRuns = (folder: string): boolean => {
    if (!checked.has(folder))
      checked.set(folder, isInRuns(dirname(folder)) || holdsRuns(folder, entriesIn(folder)));
    return checked.get(folder) === true;
  };
  const files = [...changed, ...untracked]
    .filter((path) => !isExcluded(path))
    .map((path) => join(root, path))
    .filter((file) => !own.some((one) => isInside(file, one)) && !isInRuns(dirname(file)));
  if (files.some((file) => !existsSync(file))) return true;
  return !digestsOf(root, files, new DigestCache(root)).every(isOwnFile);
}

/** Without those that are not readable files. */
function digestsOf(
  root: string,
  files: readonly string[],
  cache: DigestCache,
): readonly FileDigest[] {
  const outputs = [fstatSync(1), fstatSync(2)];
  const isOwn = readOwnFiles();
  return files.flatMap((file): readonly FileDigest[] => {
    const stats = statsOf(file);
    if (stats?.isFile() !== true) return [];
    const isOutput = outputs.some(({ dev, ino }) => dev === stats.dev && ino === stats.ino);
    const digest = isOutput ? outputMark : cache.digestOf(file, stats);
    if (digest === undefined) return [];
    // `relative` takes most of the time in a large project.
    const path = file.startsWith(`${root}/`) ? file.slice(root.length + 1) : relative(root, file);
    if (isOwn(stats)) return [[path, digest, stats.size, true]];
    return [isArchive(file) ? [path, digest] : [path, digest, stats.size]];
  });
}

export function gitList(
  root: string,
  command: string,
  ...args: readonly string[]
): readonly string[] {
  return (git(root, command, '-z', ...args) ?? '').split('\0').filter(Boolean);
}

/** @returns undefined without git, or outside a repository */
export function git(cwd: string, ...args: readonly string[]): string | undefined {
  const { status, stdout } = spawnSync('git', args, {
    cwd,
    encoding: 'utf8',
    maxBuffer: maxOutputBytes,
  });
  return status === 0 ? stdout : undefined;
}
