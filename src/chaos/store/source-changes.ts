/** Compares the code of saved results with the files as they are now. */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { amount } from '../../domain/amount.ts';
import { globMatcher } from '../../domain/glob.ts';
import type { CodeScope, SourceChange, TestedSource } from '../../domain/run/provenance.ts';
import { entriesIn } from '../../platform/files/project-files.ts';
import { scriptDigest } from './fingerprint.ts';
import {
  outputMark,
  projectDigests,
  type FileDigest,
  type ProjectDigests,
} from './project-digests.ts';
import { sha256 } from './run-seal.ts';
import { manifestName } from './tested-source.ts';

/** Downloaded shards are nested as deeply as ARTIFACT/fencepost-runs/RUN. */
const maxRunDepth = 3;

/** It reads each project once, so a later comparison needs a new object. */
export class SourceChanges {
  readonly #runs: string;
  readonly #scope: CodeScope | undefined;
  readonly #projects = new Map<string, ProjectDigests | undefined>();
  readonly #changes = new Map<TestedSource, SourceChange | undefined>();

  constructor(runs: string, scope?: CodeScope) {
    this.#runs = runs;
    this.#scope = scope;
  }

  since(source: TestedSource): SourceChange | undefined {
    if (!this.#changes.has(source)) this.#changes.set(source, this.#compare(source));
    return this.#changes.get(source);
  }

  #compare({ paths, files, tree }: TestedSource): SourceChange | undefined {
    const file = paths.find((path) => existsSync(path));
    if (file === undefined)
      return {
        known: false,
        text: `cannot find ${paths[0] ?? ''} to check that the test is current`,
      };
    const folder = dirname(resolve(file));
    const named = Object.keys(files).filter(
      (name) => scriptDigest(resolve(folder, name)) !== files[name],
    );
    return named.length > 0 || tree === undefined
      ? changeOf(named)
      : this.#compareProject(folder, tree);
  }

  #compareProject(folder: string, tree: string): SourceChange | undefined {
    if (!this.#projects.has(folder)) this.#projects.set(folder, projectDigests(folder));
    const project = this.#projects.get(folder);
    if (project === undefined)
      return { known: false, text: 'the project has too many files to compare them without Git' };
    const code = project.files.filter(([, digest]) => digest !== outputMark);
    if (sha256(JSON.stringify(code)) === tree) return undefined;
    const saved = findManifest(this.#runs, tree, maxRunDepth);
    if (saved === undefined) return { known: true, text: 'the code has changed since the test' };
    return changeOf(
      changedPaths(saved, project.files).filter(scopeMatcher(project.root, this.#scope)),
    );
  }
}

function changeOf([first, ...more]: readonly string[]): SourceChange | undefined {
  if (first === undefined) return undefined;
  const subject =
    more.length === 0 ? `${first} has` : `${first} and ${amount(more.length, 'more file')} have`;
  return { known: true, text: `${subject} changed since the test` };
}

function changedPaths(
  saved: readonly FileDigest[],
  current: readonly FileDigest[],
): readonly string[] {
  const [before, after] = [new Map(saved), new Map(current)];
  return [...new Set([...before.keys(), ...after.keys()])].filter((path) => {
    const digests = [before.get(path), after.get(path)];
    return digests[0] !== digests[1] && !digests.includes(outputMark);
  });
}

function scopeMatcher(root: string, scope: CodeScope | undefined): (path: string) => boolean {
  const { include = [root], exclude = [] } = scope ?? {};
  const globs = exclude.map((glob) => relative(root, glob));
  const isExcluded = globMatcher(
    globs.flatMap((glob) => [glob, `${glob}/*`]),
    'exact',
  );
  return (path) =>
    !isExcluded(path) && include.some((one) => join(root, path, '/').startsWith(join(one, '/')));
}

/** Its digest shows that fencepost wrote it. */
function findManifest(
  folder: string,
  tree: string,
  depth: number,
): readonly FileDigest[] | undefined {
  const file = join(folder, manifestName(tree));
  const text = existsSync(file) ? readFileSync(file, 'utf8') : '';
  if (sha256(text) === tree) return JSON.parse(text) as readonly FileDigest[];
  if (depth === 0 || existsSync(join(folder, 'plan.json'))) return undefined;
  for (const entry of entriesIn(folder).filter((one) => one.isDirectory())) {
    const found = findManifest(join(folder, entry.name), tree, depth - 1);
    if (found !== undefined) return found;
  }
  return undefined;
}
