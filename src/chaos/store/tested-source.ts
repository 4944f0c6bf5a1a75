/** Ties a test to the code that it ran, so that the checklist can tell when that code has changed. */
import { existsSync, realpathSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import type { TestedSource } from '../../base/domain/provenance.ts';
import { scriptDigest } from './fingerprint.ts';
import { sha256 } from './run-seal.ts';
import { includedPaths, namedPaths } from './added-code.ts';
import { isExcluded } from './code-files.ts';
import { referencedPaths } from './script-references.ts';
import { manifestName } from './saved-projects.ts';
import {
  git,
  hasUncommittedCode,
  projectDigests,
  projectRoot,
  repositoryOf,
} from './project-digests.ts';
import { writeRunFile } from './run-folder.ts';

/**
 * Also saves the digest of each file of the project in the run folder.
 * @param names the scripts, templates and SQL files that the file names, relative to it
 * @param words other words that may be the paths of files or folders, relative to it or absolute
 */
export function testedSource(
  file: string,
  names: readonly string[],
  runFolder: string,
  words: readonly string[] = [],
): TestedSource {
  const folder = realpathSync(dirname(resolve(file)));
  const root = projectRoot(folder);
  const source = testedFiles(
    file,
    names.filter((name) => !isExcluded(basename(name), ['logs'])),
  );
  const inFile = namedPaths([...names, ...words], folder, root);
  const named = [...new Set([...inFile, ...referencedPaths(inFile, root)])];
  const project = projectDigests(root, { named, include: includedPaths(folder, root) });
  if (project === undefined) return source;
  const manifest = JSON.stringify(project.files);
  const tree = sha256(manifest);
  writeRunFile(runFolder, manifestName(tree), manifest);
  return { ...source, tree, named: named.map((path) => relative(folder, path)) };
}

/** @param folder where the tested file is now */
export function namedBy({ named = [] }: TestedSource, folder: string): readonly string[] {
  return named.map((path) => resolve(realpathSync(folder), path));
}

/** Undefined outside a repository. */
export function commitText(folder: string): string | undefined {
  const root = repositoryOf(folder);
  return root && headOf(root)?.concat(hasUncommittedCode(root) ? ', with uncommitted changes' : '');
}

function headOf(folder: string): string | undefined {
  return git(folder, 'rev-parse', '--short', 'HEAD')?.trim();
}

/** Only these files, and not the rest of their repository. */
export function testedFiles(appFile: string, names: readonly string[]): TestedSource {
  const path = resolve(appFile);
  const folder = dirname(path);
  const files = [relative(folder, path), ...names].flatMap((name) => {
    const digest = scriptDigest(resolve(folder, name));
    return digest === undefined ? [] : [[name, digest] as const];
  });
  const prefix = git(folder, 'rev-parse', '--show-prefix')?.trim();
  return {
    paths: [
      ...new Set([
        appFile,
        ...(prefix === undefined ? [] : [join(prefix, files[0]?.[0] ?? '')]),
        path,
      ]),
    ],
    files: Object.fromEntries(files),
    // No commit describes a folder that Git ignores.
    commit: repositoryOf(folder) === undefined ? undefined : headOf(folder),
  };
}

/** Whether the result is compared with this file. */
export function isTestedFile({ paths }: TestedSource, file: string): boolean {
  const tested = paths.find((path) => existsSync(path));
  return tested !== undefined && existsSync(file) && realpathSync(tested) === realpathSync(file);
}
