/**
 * Finds the files that a program overwrites. One change during a test may be an edit or a build, but only the
 * program changes a file in its first runs and again in trial after trial.
 */
import { dirname, relative, resolve } from 'node:path';
import type { TestedSource } from '../../base/domain/provenance.ts';
import { listCode, statsOf } from './code-files.ts';
import { unlessUnusable } from './own-files.ts';
import { projectRoot } from './project-digests.ts';
import { writeRunFile } from './run-folder.ts';
import { rewrittenName } from './saved-projects.ts';
import { namedBy } from './tested-source.ts';

const minChanges = 3;

interface Candidate {
  readonly file: string;
  readonly path: string;
  modifiedMs: number | undefined;
  changes: number;
}

export class RewrittenFiles {
  readonly #folder: string;
  readonly #source: TestedSource;
  readonly #runFolder: string;
  readonly #startedMs = Date.now();
  #candidates: readonly Candidate[] | undefined;
  #trials = 0;

  /** Create it before the program first runs. @param file the tested file */
  constructor(file: string, source: TestedSource, runFolder: string) {
    this.#folder = dirname(resolve(file));
    this.#source = source;
    this.#runFolder = runFolder;
  }

  /** The first call reads the whole project, so no trial may be running. */
  afterBaselines(): void {
    this.#candidates ??= this.#changedFiles();
  }

  afterTrial(): void {
    const candidates = this.#candidates ?? [];
    this.#trials += 1;
    for (const one of candidates) {
      const modifiedMs = statsOf(one.file)?.mtimeMs;
      if (modifiedMs !== one.modifiedMs) one.changes += 1;
      one.modifiedMs = modifiedMs;
    }
    if (!candidates.some(({ changes }) => changes >= minChanges)) return;
    const paths = candidates
      .filter(({ changes }) => changes >= Math.max(minChanges, this.#trials / 3))
      .map(({ path }) => path);
    // Without the list, the result is only stale.
    unlessUnusable(() => {
      writeRunFile(this.#runFolder, rewrittenName, JSON.stringify(paths));
    });
  }

  #changedFiles(): readonly Candidate[] {
    const root = projectRoot(this.#folder);
    const code = listCode(root, { named: namedBy(this.#source, this.#folder), include: [] });
    return [...(code?.files ?? [])].flatMap((file) => {
      const modifiedMs = statsOf(file)?.mtimeMs ?? 0;
      if (modifiedMs < this.#startedMs) return [];
      return { file, path: relative(root, file), modifiedMs, changes: 0 };
    });
  }
}

/** @returns undefined if the test does not record the files of its project */
export function watchRewrites(
  file: string,
  source: TestedSource | undefined,
  runFolder: string,
): RewrittenFiles | undefined {
  return source?.tree === undefined ? undefined : new RewrittenFiles(file, source, runFolder);
}
