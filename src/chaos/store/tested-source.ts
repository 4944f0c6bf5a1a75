/** Ties a test to the code that it ran, so that the checklist can tell when that code has changed. */
import { existsSync, realpathSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import type { TestedSource } from '../../domain/run/provenance.ts';
import { scriptDigest } from './fingerprint.ts';
import { sha256 } from './run-seal.ts';
import { git, hasUncommittedCode, projectDigests, repositoryOf } from './project-digests.ts';
import { writeRunFile } from './run-folder.ts';

/**
 * Also saves the digest of each file of the project in the run folder.
 * @param names the scripts, templates and SQL files that the file names, relative to it
 */
export function testedSource(
  file: string,
  names: readonly string[],
  runFolder: string,
): TestedSource {
  const project = projectDigests(dirname(resolve(file)));
  if (project === undefined) return testedFiles(file, names);
  const manifest = JSON.stringify(project.files);
  const tree = sha256(manifest);
  writeRunFile(runFolder, manifestName(tree), manifest);
  return { ...testedFiles(file, names), tree };
}

/** The scenarios of one run can belong to several projects. */
export function manifestName(tree: string): string {
  return `project-${tree.slice(0, 12)}.json`;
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
    commit: prefix === undefined ? undefined : headOf(folder),
  };
}

/** Whether the result is compared with this file. */
export function isTestedFile({ paths }: TestedSource, file: string): boolean {
  const tested = paths.find((path) => existsSync(path));
  return tested !== undefined && existsSync(file) && realpathSync(tested) === realpathSync(file);
}
