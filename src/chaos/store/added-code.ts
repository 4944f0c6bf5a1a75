/** Finds the code that counts even if it is outside the project, or of a kind that is left out. */
import { realpathSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, resolve } from 'node:path';
import { parseDocument } from 'yaml';
import { z } from 'zod';
import { entriesIn } from '../../base/platform/files/project-files.ts';
import { isExcluded, isInside, statsOf } from './code-files.ts';
import { scriptText } from './fingerprint.ts';
import { gitList } from './project-digests.ts';

const redirection = />>?\s*\S+/g;

/** Whether it belongs to the machine. */
export function isSystemPath(path: string): boolean {
  return /^\/(?:proc|sys|dev|s?bin|usr\/(?:s?bin|lib))\//.test(path);
}

/** The parts of a command that may be paths, as in `-cp app.jar:../lib/*` and `--config=job.ini`. */
export function pathWords(command: string | readonly string[]): readonly string[] {
  return [command]
    .flat()
    .flatMap((word) => [word, ...word.replace(redirection, ' ').split(/[\s:=,;"'()&|<]+/)])
    .map((word) => word.replace(/\/[^/]*\*.*/, ''))
    .filter(Boolean);
}

/**
 * The files and folders among the names, as absolute paths. A file beside the project brings its
 * folder, where its modules are. An absolute name counts only as a file, because `/tmp` is no code.
 */
export function namedPaths(
  names: readonly string[],
  folder: string,
  root: string,
): readonly string[] {
  const paths = names.flatMap((name) => {
    const path = resolve(folder, name);
    const stats = statsOf(path);
    if (stats === undefined || isExcluded(basename(path), ['logs'])) return [];
    if (isAbsolute(name) && !isInside(path, root))
      return stats.isFile() && !isSystemPath(path) && path !== process.execPath ? path : [];
    const isBeside = stats.isFile() && !isInside(path, root) && !isInside(root, dirname(path));
    return isBeside ? [path, dirname(path)] : path;
  });
  return [...new Set(paths)];
}

const checklistHead = z.object({
  service: z.string(),
  code: z.object({ include: z.array(z.string()) }),
});

/** `code.include` of each checklist that may judge a test in this folder. `checklist` validates them. */
export function includedPaths(folder: string, root: string): readonly string[] {
  const nearby = [...new Set([process.cwd(), folder, root])].flatMap((one) =>
    entriesIn(one).map(({ name }) => join(one, name)),
  );
  const elsewhere = gitList(root, 'ls-files', '-co', '--exclude-standard', '*checklist*');
  return [...new Set([...nearby, ...elsewhere.map((path) => join(root, path))])]
    .filter((file) => /\.ya?ml$/.test(file))
    .flatMap((file) => includeOf(file).map((path) => resolve(dirname(file), path)))
    .filter((path) => statsOf(path) !== undefined)
    .map((path) => realpathSync(path));
}

function includeOf(file: string): readonly string[] {
  const text = scriptText(file) ?? '';
  if (!text.includes('include') || !text.includes('points')) return [];
  const document = parseDocument(text, { merge: true, logLevel: 'silent' });
  try {
    return checklistHead.safeParse(document.toJS()).data?.code.include ?? [];
  } catch {
    // The folder also has the files of other tools, and templates that are not YAML.
    return [];
  }
}
