/** The files of a project that can change what its code does, each with a digest of its content. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, fstatSync, readFileSync, realpathSync, statSync, type Stats } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { systemCode } from '../../domain/errors.ts';
import { cacheFolder, stateFolder } from '../../lab/folders.ts';
import { listProjectFiles } from '../../platform/files/project-files.ts';

export type FileDigest = readonly [path: string, digest: string];

export interface ProjectDigests {
  readonly root: string;
  /** Sorted by their path from the root. */
  readonly files: readonly FileDigest[];
}

/** In place of the digest of a file that holds the output of fencepost. Its content never counts. */
export const outputMark = 'output';

const notCode = [
  /\.(?:md|rst|adoc|png|jpe?g|gif|svg|ico|webp)$/i,
  /(?:^|\/)(?:README|LICENSE|CHANGELOG)(?:\.txt)?$/,
  /(?:(?:checklist|waivers)[^/]*|fencepost\.profile)\.ya?ml$/,
  /(?:^|\/)(?:fencepost-runs|\d{8}-\d{6}-[\da-f]{4})\//,
];
/** These count only if Git tracks them. */
const generatedFolder =
  /(?:^|\/)(?:\.git|\.idea|\.\w*cache|\.?venv|node_modules|__pycache__|fencepost-runs)(?:\/|$)/;
const generatedFile = /\.(?:log|pid|sarif|sw[op])$|\.DS_Store$|checklist\.html$/;
/** A saved audit or checklist may be committed. Its content tells it from the project's own data. */
const possibleReport = /(?:audit|checklist)[^/]*\.json$/;
const reportStart =
  /^(?:fencepost: |Checklist of |\{\s*"schemaVersion": ?1,\s*"(?:target|audits|service|kind|runId)")|<testsuites name="fencepost|<title>(?:fencepost|Checklist of) /;
const reportStartBytes = 1024;
const maxHashedBytes = 32 * 1024 ** 2;
const maxOutputBytes = 256 * 1024 ** 2;
const submoduleMode = '160000';

/**
 * The project is the Git repository of the folder. Without one, it is the folder itself.
 * @returns undefined if such a folder has too many files
 */
export function projectDigests(folder: string): ProjectDigests | undefined {
  const repository = repositoryOf(folder);
  const root =
    repository ?? realpathSync(basename(folder) === 'scenarios' ? dirname(folder) : folder);
  const files = repository === undefined ? folderDigests(root) : repositoryDigests(root);
  return files && { root, files: files.toSorted(([a], [b]) => (a < b ? -1 : 1)) };
}

/** A folder that Git ignores is no part of the repository around it. */
export function repositoryOf(folder: string): string | undefined {
  const [root, prefix] =
    git(folder, 'rev-parse', '--show-toplevel', '--show-prefix')?.split('\n') ?? [];
  if (root === undefined || prefix === '') return root;
  return git(folder, 'check-ignore', '--quiet', '.') === undefined ? root : undefined;
}

export function hasUncommittedCode(root: string): boolean {
  const changed = gitList(root, 'diff', '--name-only', 'HEAD').filter(isCode);
  const added = untrackedDigests(root, untrackedFiles(root));
  return changed.length > 0 || added.some(([, digest]) => digest !== outputMark);
}

function isCode(path: string): boolean {
  return !notCode.some((pattern) => pattern.test(path));
}

function folderDigests(root: string): readonly FileDigest[] | undefined {
  const { paths, isComplete } = listProjectFiles(root, generatedFolder);
  return isComplete ? untrackedDigests(root, paths) : undefined;
}

/** The index already has the digests of the files that were not modified. */
function repositoryDigests(root: string): readonly FileDigest[] {
  const modified = new Set(gitList(root, 'ls-files', '--modified'));
  const tracked = gitList(root, 'ls-files', '--stage').flatMap((line): readonly FileDigest[] => {
    const [mode, blob = ''] = line.split(' ');
    const path = line.slice(line.indexOf('\t') + 1);
    if (!isCode(path)) return [];
    if (mode === submoduleMode) return [[path, blob], ...digestsAt(root, path)];
    return modified.has(path) || possibleReport.test(path) ? digestsAt(root, path) : [[path, blob]];
  });
  return [...tracked, ...untrackedDigests(root, untrackedFiles(root))];
}

function untrackedFiles(root: string): readonly string[] {
  return gitList(root, 'ls-files', '--others', '--exclude-standard', '--exclude=node_modules');
}

function untrackedDigests(root: string, paths: readonly string[]): readonly FileDigest[] {
  const leftOut = [generatedFolder, generatedFile];
  // A CI job may keep these in its workspace.
  const ownFolders = [stateFolder(process.env), cacheFolder(process.env)]
    .filter((folder) => existsSync(folder))
    .map((folder) => `${relative(root, realpathSync(folder))}/`);
  return paths
    .filter((path) => isCode(path) && !leftOut.some((pattern) => pattern.test(path)))
    .filter((path) => !ownFolders.some((folder) => path.startsWith(folder)))
    .flatMap((path) => digestsAt(root, path));
}

/** Those of a file, or of a nested repository. */
function digestsAt(root: string, path: string): readonly FileDigest[] {
  const file = join(root, path);
  try {
    const stats = statSync(file);
    if (stats.isFile()) return [[path, fileDigest(file, stats)]];
    if (!existsSync(join(file, '.git')) || !realpathSync(file).startsWith(`${root}/`)) return [];
    return repositoryDigests(realpathSync(file)).map(([inner, digest]) => [
      join(path, inner),
      digest,
    ]);
  } catch (error) {
    // The file was deleted, or the program cannot read it either.
    if (systemCode(error, '') === '') throw error;
    return [];
  }
}

/** Equal to the ID of its blob in Git, so that a commit does not change it. */
function fileDigest(file: string, { size, mtimeMs, dev, ino }: Stats): string {
  const outputs = [fstatSync(1), fstatSync(2)];
  if (outputs.some((one) => one.dev === dev && one.ino === ino)) return outputMark;
  if (size > maxHashedBytes) return `${size}:${mtimeMs}`;
  const bytes = readFileSync(file);
  if (reportStart.test(bytes.toString('utf8', 0, reportStartBytes))) return outputMark;
  return createHash('sha1').update(`blob ${bytes.length}\0`).update(bytes).digest('hex');
}

function gitList(root: string, command: string, ...args: readonly string[]): readonly string[] {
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
