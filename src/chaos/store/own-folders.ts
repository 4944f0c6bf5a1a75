/** Recognizes the folders of runs by what fencepost wrote there, also after a download or a copy. */
import { existsSync, readFileSync, readlinkSync, type Dirent } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { entriesIn } from '../../base/platform/files/project-files.ts';
import { unlessUnusable } from './own-files.ts';
import { sha256 } from './run-seal.ts';
import { manifestName } from './saved-projects.ts';

/** It is not a hidden file, because CI systems leave those out of artifacts. */
export const runMark = {
  name: 'fencepost-run.txt',
  text: 'This folder holds one run of fencepost. Its files do not count as code.\n',
} as const;

const runIdPattern = /^\d{8}-\d{6}-[\da-f]{4}$/;

/** A link as fencepost writes it: to the ID of a run beside it, which may have been deleted since. */
export function isRunLink(path: string): boolean {
  const target = unlessUnusable(() => readlinkSync(path));
  if (target === undefined || !runIdPattern.test(target)) return false;
  const folder = join(dirname(path), target);
  return !existsSync(folder) || isRunFolder(folder, entriesIn(folder));
}

/** The folder of one run, or the default folder for runs once it has one. */
export function holdsRuns(folder: string, entries: readonly Dirent[]): boolean {
  if (isRunFolder(folder, entries)) return true;
  return (
    basename(folder) === 'fencepost-runs' &&
    entries.some(({ name }) => isRunFolder(join(folder, name), entriesIn(join(folder, name))))
  );
}

function isRunFolder(folder: string, entries: readonly Dirent[]): boolean {
  const textOf = (name: string): string =>
    unlessUnusable(() => readFileSync(join(folder, name), 'utf8')) ?? '';
  const hasRunId = runIdPattern.test(basename(folder));
  return entries.some(({ name }) => {
    if (name === runMark.name) return textOf(name) === runMark.text;
    if (!hasRunId) return false;
    // Earlier releases wrote no mark. Their report has the run's ID, and their manifest is named by its digest.
    if (name === 'run.json') return textOf(name).includes(`"${basename(folder)}"`);
    return name.startsWith('project-') && name === manifestName(sha256(textOf(name)));
  });
}
