/** Finds the code outside the project that its scripts load by a path, as in `. ../common/lock.sh`. */
import { existsSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { entriesIn } from '../../base/platform/files/project-files.ts';
import { isSystemPath } from './added-code.ts';
import { isExcluded, isInside, isSourceFile, statsOf } from './code-files.ts';
import { scriptText } from './fingerprint.ts';

const relativePath = /(?<![\w.])(?:\.\.?\/)+[\w@][\w@./-]*/g;
const absolutePath = /(?<=[\s'"=])\/[\w@][\w@./-]*/g;
/** What `require` and its like add to a path. */
const suffixes = ['', '.js', '.cjs', '.mjs', '.ts', '.rb', '.php', '.py'];
const maxScripts = 500;

/**
 * Reads the named scripts, the project's scripts beside them, and each script that one of those refers to.
 * @param named the absolute paths of what the tested file names, with the working folder of the program
 */
export function referencedPaths(named: readonly string[], root: string): readonly string[] {
  const folders = named.filter((path) => statsOf(path)?.isDirectory());
  const files = named.filter((path) => !folders.includes(path));
  const beside = files.filter((file) => isInside(file, root)).map((file) => dirname(file));
  // A set also iterates over what is added to it meanwhile.
  const scripts = new Set([...files, ...[...new Set(beside)].flatMap(sourceFilesIn)]);
  const outside = new Set<string>();
  let count = 0;
  for (const script of scripts) {
    if ((count += 1) > maxScripts) break;
    for (const path of referencesOf(script, [dirname(script), ...folders])) {
      if (isSourceFile(path)) scripts.add(path);
      if (!isInside(path, root) && !isInside(root, path)) outside.add(path);
    }
  }
  return [...outside];
}

function sourceFilesIn(folder: string): readonly string[] {
  return entriesIn(folder)
    .map(({ name }) => join(folder, name))
    .filter(isSourceFile);
}

/** An absolute path counts only as a script, and a folder only if it has one, because `/tmp` is no code. */
function referencesOf(script: string, bases: readonly string[]): readonly string[] {
  const text = scriptText(script) ?? '';
  const wordsOf = (pattern: RegExp): readonly string[] => [...new Set(text.match(pattern))];
  const paths = [
    ...wordsOf(relativePath).flatMap((word) =>
      bases.flatMap((base) => suffixes.map((suffix) => resolve(base, word + suffix))),
    ),
    ...wordsOf(absolutePath).filter((path) => isSourceFile(path) && !isSystemPath(path)),
  ];
  return [...new Set(paths)]
    .filter((path) => existsSync(path) && !isExcluded(path))
    .filter((path) => statsOf(path)?.isFile() === true || sourceFilesIn(path).length > 0);
}
