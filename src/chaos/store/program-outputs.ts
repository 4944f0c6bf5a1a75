/** Tells the files that a program writes, such as a log with any name, from those that it runs from. */
import { existsSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { TestedSource } from '../../base/domain/provenance.ts';
import { isSourceFile } from './code-files.ts';
import { contentDigest } from './file-digest.ts';
import { gitList, isOwnFile, projectDigests, projectRoot } from './project-digests.ts';
import { writeRunFile } from './run-folder.ts';
import {
  otherChangesName,
  outputsName,
  readManifest,
  readOtherChanges,
  runFoldersIn,
  type FileDigest,
  type OtherChanges,
} from './saved-projects.ts';
import { namedBy } from './tested-source.ts';

interface Change {
  readonly before: FileDigest | undefined;
  readonly now: FileDigest;
}

/**
 * Saves the files that were created during the run, and those that Git ignores and that were only appended to.
 * A file that was replaced is not among them, because a build during the run does that too.
 */
export function saveOutputs(source: TestedSource, runFolder: string): void {
  const { paths, tree } = source;
  const file = paths.find((path) => existsSync(path));
  const saved = tree === undefined ? undefined : readManifest([runFolder], tree);
  if (file === undefined || tree === undefined || saved === undefined) return;
  const folder = dirname(resolve(file));
  const root = projectRoot(folder);
  const earlier = new Map(saved.map((one) => [one[0], one]));
  const changes = (
    projectDigests(root, { named: namedBy(source, folder), include: [] })?.files ?? []
  )
    .map((now): Change => ({ before: earlier.get(now[0]), now }))
    .filter(({ before, now }) => before?.[1] !== now[1] && !isOwnFile(now));
  if (changes.length === 0) return;
  const isIgnored = ignoredIn(root);
  const grown = new Set(changes.filter((one) => isIgnored(one.now[0]) && hasGrown(one, root)));
  const others = otherChangesOf(
    changes.filter((one) => !grown.has(one)),
    readOtherChanges(runFoldersIn(dirname(runFolder))),
  );
  writeRunFile(runFolder, outputsName(tree), JSON.stringify([...grown].map(({ now }) => now[0])));
  writeRunFile(runFolder, otherChangesName(tree), JSON.stringify(others));
}

function hasGrown({ before, now: [path] }: Change, root: string): boolean {
  if (before === undefined) return true;
  const [, digest, sizeBytes] = before;
  return sizeBytes !== undefined && contentDigest(join(root, path), sizeBytes) === digest;
}

/** Outside a repository, it matches nothing. */
function ignoredIn(root: string): (path: string) => boolean {
  const options = ['--others', '--ignored', '--exclude-standard', '--directory'];
  const ignored = gitList(root, 'ls-files', ...options);
  return (path) => ignored.some((one) => (one.endsWith('/') ? path.startsWith(one) : path === one));
}

/** Whether a run left the file with this content. */
export function createdMatcher({ created }: OtherChanges): (file: FileDigest) => boolean {
  const versions = new Set(created.map(([path, digest]) => `${digest} ${path}`));
  return ([path, digest]) => versions.has(`${digest} ${path}`);
}

function otherChangesOf(changes: readonly Change[], earlier: OtherChanges): OtherChanges {
  const wasCreated = createdMatcher(earlier);
  const isCreated = ({ before, now: [path] }: Change): boolean =>
    !isSourceFile(path) && (before === undefined || wasCreated(before));
  return {
    created: changes.filter(isCreated).map(({ now: [path, digest] }) => [path, digest]),
    unexplained: changes.filter((one) => !isCreated(one)).map(({ now: [path] }) => path),
  };
}
