/** Compares the code of saved results with the files as they are now. */
import { existsSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { amount } from '../../base/domain/amount.ts';
import { globMatcher } from '../../base/domain/glob.ts';
import type { CodeScope, SourceChange, TestedSource } from '../../base/domain/provenance.ts';
import { statsOf } from './code-files.ts';
import { scriptDigest } from './fingerprint.ts';
import { isOwnFile, projectDigests, projectRoot, type ProjectDigests } from './project-digests.ts';
import { sha256 } from './run-seal.ts';
import { readManifest, readOutputs, runFoldersIn, type FileDigest } from './saved-projects.ts';
import { namedBy } from './tested-source.ts';

/** It reads each project once, so a later comparison needs a new object. */
export class SourceChanges {
  readonly #runs: readonly string[];
  readonly #scope: CodeScope | undefined;
  readonly #projects = new Map<string, ProjectDigests | undefined>();
  readonly #changes = new Map<TestedSource, SourceChange | undefined>();

  constructor(runs: string, scope?: CodeScope) {
    this.#runs = runFoldersIn(runs);
    this.#scope = scope;
  }

  since(source: TestedSource): SourceChange | undefined {
    if (!this.#changes.has(source)) this.#changes.set(source, this.#compare(source));
    return this.#changes.get(source);
  }

  #compare(source: TestedSource): SourceChange | undefined {
    const { paths, files, tree } = source;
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
      : this.#compareProject(folder, tree, namedBy(source, folder));
  }

  #compareProject(
    folder: string,
    tree: string,
    named: readonly string[],
  ): SourceChange | undefined {
    const { include = [], exclude = [] } = this.#scope ?? {};
    const key = JSON.stringify([folder, named]);
    if (!this.#projects.has(key))
      this.#projects.set(key, projectDigests(projectRoot(folder), { named, include }));
    const project = this.#projects.get(key);
    if (project === undefined)
      return { known: false, text: 'the project has too many files to compare them' };
    const { root, files } = project;
    if (sha256(JSON.stringify(files)) === tree) return undefined;
    const saved = readManifest(this.#runs, tree);
    if (saved === undefined) return { known: true, text: 'the code has changed since the test' };
    const globs = exclude.map((glob) => relative(root, glob));
    const isExcluded = globMatcher(
      globs.flatMap((glob) => [glob, `${glob}/*`]),
      'exact',
    );
    // Only its exact path excludes a file that the command names.
    const kept = named.filter((path) => !exclude.includes(path));
    const outputs = { own: readOutputs(this.#runs, tree), all: readOutputs(this.#runs) };
    return changeOf(
      changedPaths(saved, project, outputs).filter(
        (path) => !isExcluded(path) || kept.includes(join(root, path)),
      ),
    );
  }
}

function changeOf([first, ...more]: readonly string[]): SourceChange | undefined {
  if (first === undefined) return undefined;
  const subject =
    more.length === 0 ? `${first} has` : `${first} and ${amount(more.length, 'more file')} have`;
  return { known: true, text: `${subject} changed since the test` };
}

/** @param outputs the files that this run wrote, and those that any run wrote */
function changedPaths(
  saved: readonly FileDigest[],
  { root, files }: ProjectDigests,
  outputs: Readonly<Record<'own' | 'all', ReadonlySet<string>>>,
): readonly string[] {
  const byPath = (list: readonly FileDigest[]): ReadonlyMap<string, FileDigest> =>
    new Map(list.map((file) => [file[0], file]));
  const [before, after] = [byPath(saved), byPath(files)];
  return [...new Set([...before.keys(), ...after.keys()])].filter((path) => {
    const [then, now] = [before.get(path), after.get(path)];
    const latest = now ?? then;
    if (then?.[1] === now?.[1] || (latest !== undefined && isOwnFile(latest))) return false;
    if ((then === undefined ? outputs.all : outputs.own).has(path)) return false;
    // A file that exists but is not listed counted only for another checklist, or an older release.
    return now !== undefined || statsOf(join(root, path)) === undefined;
  });
}
