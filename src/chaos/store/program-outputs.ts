/** Tells the files that a program writes, such as a log with any name, from those that it runs from. */
import { existsSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { TestedSource } from '../../base/domain/provenance.ts';
import { contentDigest } from './file-digest.ts';
import { gitList, projectDigests, repositoryOf } from './project-digests.ts';
import { writeRunFile } from './run-folder.ts';
import { outputsName, readManifest } from './saved-projects.ts';
import { namedBy } from './tested-source.ts';

/**
 * Saves the files that Git ignores, and that were created or only appended to during the run.
 * A file that was replaced is not among them, because a build during the run does that too.
 */
export function saveOutputs(source: TestedSource, runFolder: string): void {
  const { paths, tree } = source;
  const file = paths.find((path) => existsSync(path));
  if (file === undefined || tree === undefined) return;
  const folder = dirname(resolve(file));
  const [root, saved] = [repositoryOf(folder), readManifest([runFolder], tree)];
  if (root === undefined || saved === undefined) return;
  const before = new Map(saved.map((one) => [one[0], one]));
  const now = projectDigests(root, { named: namedBy(source, folder), include: [] })?.files ?? [];
  const grown = now.flatMap(([path, digest]) => {
    const [, earlier, sizeBytes] = before.get(path) ?? [];
    if (earlier === digest) return [];
    const hasGrown =
      sizeBytes !== undefined && contentDigest(join(root, path), sizeBytes) === earlier;
    return earlier === undefined || hasGrown ? path : [];
  });
  if (grown.length === 0) return;
  const ignored = gitList(
    root,
    'ls-files',
    '--others',
    '--ignored',
    '--exclude-standard',
    '--directory',
  );
  const outputs = grown.filter((path) =>
    ignored.some((one) => (one.endsWith('/') ? path.startsWith(one) : path === one)),
  );
  if (outputs.length > 0) writeRunFile(runFolder, outputsName(tree), JSON.stringify(outputs));
}
