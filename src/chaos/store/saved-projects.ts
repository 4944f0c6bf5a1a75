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
  return pathsIn(readEach(folders, isWanted));
}

/** The files that changed in most trials of a test. They are the program's state in every result. */
export const rewrittenName = 'outputs-rewritten.json';

const otherChanges = z.object({
  /** Those that it created, or that an earlier run had created, each with the digest that it left. */
  created: z.array(z.tuple([z.string(), z.string()])),
  /** Those that the program may have written, or else a person or a build. */
  unexplained: z.array(z.string()),
});

/** What changed during a run, besides the files that Git ignores. */
export type OtherChanges = z.output<typeof otherChanges>;

export function otherChangesName(tree: string): string {
  return `outputs-${tree.slice(0, 12)}-other.json`;
}

export function readRewritten(folders: readonly string[]): ReadonlySet<string> {
  return pathsIn(readEach(folders, (name) => name === rewrittenName));
}

/** Those of every run. */
export function readOtherChanges(folders: readonly string[]): OtherChanges {
  const all = readEach(folders, (name) => /^outputs-\w+-other\.json$/.test(name)).flatMap(
    (value) => otherChanges.safeParse(value).data ?? [],
  );
  return {
    created: all.flatMap(({ created }) => created),
    unexplained: all.flatMap(({ unexplained }) => unexplained),
  };
}

function readEach(folders: readonly string[], isWanted: (name: string) => boolean): unknown[] {
  return folders.flatMap((folder) =>
    entriesIn(folder)
      .filter((entry) => entry.isFile() && isWanted(entry.name))
      .map(({ name }) => parseJson(readFileSync(join(folder, name), 'utf8'))),
  );
}

function pathsIn(values: readonly unknown[]): ReadonlySet<string> {
  return new Set(values.flatMap((value) => z.array(z.string()).safeParse(value).data ?? []));
}
