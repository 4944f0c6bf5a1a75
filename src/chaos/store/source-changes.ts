/** Compares the code of saved results with the files as they are now. */
import { existsSync, realpathSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { amount } from '../../base/domain/amount.ts';
import { globMatcher } from '../../base/domain/glob.ts';
import type {
  CodeScope,
  CoveredCode,
  SourceChange,
  TestedSource,
} from '../../base/domain/provenance.ts';
import { isInside, statsOf } from './code-files.ts';
import { scriptDigest } from './fingerprint.ts';
import {
  gitList,
  isOwnFile,
  projectDigests,
  projectRoot,
  type ProjectDigests,
} from './project-digests.ts';
import { createdMatcher } from './program-outputs.ts';
import { sha256 } from './run-seal.ts';
import {
  readManifest,
  readOtherChanges,
  readOutputs,
  readRewritten,
  runFoldersIn,
  type FileDigest,
  type OtherChanges,
} from './saved-projects.ts';
import { namedBy } from './tested-source.ts';

/** It reads each project once, so a later comparison needs a new object. */
export class SourceChanges {
  readonly #runs: readonly string[];
  readonly #scope: CodeScope | undefined;
  readonly #ignored: readonly string[];
  readonly #projects = new Map<string, ProjectDigests | undefined>();
  readonly #changes = new Map<TestedSource, SourceChange | undefined>();

  /** @param ignored the absolute paths of files whose changes do not count, even those of the tested file */
  constructor(runs: string, scope?: CodeScope, ignored: readonly string[] = []) {
    this.#ignored = ignored;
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
    const named = Object.keys(files)
      .filter((name) => !this.#ignored.includes(resolve(realpathSync(folder), name)))
      .filter((name) => scriptDigest(resolve(folder, name)) !== files[name]);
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
    const others = readOtherChanges(this.#runs);
    const changed = changedPaths(saved, project, this.#outputTest(root, tree, others))
      .filter((path) => !this.#ignored.includes(join(root, path)))
      .filter((path) => !isExcluded(path) || kept.includes(join(root, path)));
    const change = changeOf(changed);
    const suspect = changed.find((path) => others.unexplained.includes(path));
    if (change === undefined || suspect === undefined) return change;
    const hint = `if the program writes ${suspect}, list it under code.exclude in the checklist`;
    return { ...change, text: `${change.text} (${hint})` };
  }

  #outputTest(root: string, tree: string, others: OtherChanges): OutputTest {
    const [own, all] = [readOutputs(this.#runs, tree), readOutputs(this.#runs)];
    const [rewritten, wasCreated] = [readRewritten(this.#runs), createdMatcher(others)];
    // Whoever adds a file to Git says that it is code.
    const tracked = new Set(others.created.length === 0 ? [] : gitList(root, 'ls-files'));
    return (path, then, now) =>
      rewritten.has(path) ||
      (then === undefined ? all : own).has(path) ||
      (!tracked.has(path) && [then, now].every((one) => one === undefined || wasCreated(one)));
  }

  /** What `since` compares. Undefined if that is only the tested file and those that it names. */
  coverageOf(source: TestedSource): CoveredCode | undefined {
    const file = source.paths.find((path) => existsSync(path));
    if (file === undefined || source.tree === undefined) return undefined;
    const folder = dirname(resolve(file));
    const root = projectRoot(folder);
    const added = [...namedBy(source, folder), ...(this.#scope?.include ?? [])];
    const excluded = (this.#scope?.exclude ?? []).map((glob) => relative(root, glob));
    return {
      folder: root,
      digest: source.tree.slice(0, 12),
      outside: added.filter((path) => !isInside(path, root)).map((path) => relative(root, path)),
      leftOut: [...excluded, ...readRewritten(this.#runs)],
    };
  }
}

function changeOf([first, ...more]: readonly string[]): SourceChange | undefined {
  if (first === undefined) return undefined;
  const subject =
    more.length === 0 ? `${first} has` : `${first} and ${amount(more.length, 'more file')} have`;
  return { known: true, text: `${subject} changed since the test` };
}

/** Whether the program accounts for the difference between a file at the test and now. */
type OutputTest = (path: string, then?: FileDigest, now?: FileDigest) => boolean;

function changedPaths(
  saved: readonly FileDigest[],
  { root, files }: ProjectDigests,
  isOutput: OutputTest,
): readonly string[] {
  const byPath = (list: readonly FileDigest[]): ReadonlyMap<string, FileDigest> =>
    new Map(list.map((file) => [file[0], file]));
  const [before, after] = [byPath(saved), byPath(files)];
  return [...new Set([...before.keys(), ...after.keys()])].filter((path) => {
    const [then, now] = [before.get(path), after.get(path)];
    const latest = now ?? then;
    if (then?.[1] === now?.[1] || (latest !== undefined && isOwnFile(latest))) return false;
    if (isOutput(path, then, now)) return false;
    // A file that exists but is not listed counted only for another checklist, or an older release.
    return now !== undefined || statsOf(join(root, path)) === undefined;
  });
}
