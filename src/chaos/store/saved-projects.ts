/** What run folders record about a project: its files before the run, and those that the run wrote. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { parseJson } from '../../base/domain/json.ts';
import { entriesIn } from '../../base/platform/files/project-files.ts';
import { sha256 } from './run-seal.ts';

/** Only a plain file has a size, and none in older run folders. `isOwn` marks a file of fencepost. */
export type FileDigest = readonly [path: string, digest: string, sizeBytes?: number, isOwn?: true];

/** Downloaded shards are nested as deeply as ARTIFACT/fencepost-runs/RUN. */
const maxRunDepth = 3;

/** The scenarios of one run can belong to several projects. */
export function manifestName(tree: string): string {
  return `project-${tree.slice(0, 12)}.json`;
}

export function outputsName(tree: string): string {
  return `outputs-${tree.slice(0, 12)}.json`;
}

/** The folder, and those below it that can be runs. */
export function runFoldersIn(folder: string, depth = maxRunDepth): readonly string[] {
  if (depth === 0 || existsSync(join(folder, 'plan.json'))) return [folder];
  const children = entriesIn(folder).filter((one) => one.isDirectory());
  return [folder, ...children.flatMap(({ name }) => runFoldersIn(join(folder, name), depth - 1))];
}

/** Its digest shows that fencepost wrote it. */
export function readManifest(
  folders: readonly string[],
  tree: string,
): readonly FileDigest[] | undefined {
  for (const file of folders.map((folder) => join(folder, manifestName(tree)))) {
    const text = existsSync(file) ? readFileSync(file, 'utf8') : '';
    if (sha256(text) === tree) return JSON.parse(text) as readonly FileDigest[];
  }
  return undefined;
}

/** @param tree undefined for the outputs of every run */
export function readOutputs(folders: readonly string[], tree?: string): ReadonlySet<string> {
  const isWanted = (name: string): boolean =>
    tree === undefined ? /^outputs-\w+\.json$/.test(name) : name === outputsName(tree);
  const texts = folders.flatMap((folder) =>
    entriesIn(folder)
      .filter((entry) => entry.isFile() && isWanted(entry.name))
      .map(({ name }) => readFileSync(join(folder, name), 'utf8')),
  );
  return new Set(
    texts.flatMap((text) => z.array(z.string()).safeParse(parseJson(text)).data ?? []),
  );
}
