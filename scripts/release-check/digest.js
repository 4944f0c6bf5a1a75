/** Names what a result has tested, so that it counts until one of those files changes, and no longer. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { dirname, join } from 'node:path';
import { stagesFile } from './stages.js';

/** @param {string} path */
const isManual = (path) => /^(?:docs\/|[A-Z]+\.md$)/.test(path);

/** @returns {Map<string, string>} the digest of each file that git tracks, or would */
export function readProject() {
  const listing = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
  const paths = execFileSync('git', listing, { encoding: 'utf8', maxBuffer: 2 ** 26 }).split('\0');
  return new Map(
    paths
      .filter((path) => path !== '' && fs.statSync(path, { throwIfNoEntry: false })?.isFile())
      .sort()
      .map((path) => [path, createHash('sha256').update(fs.readFileSync(path)).digest('hex')]),
  );
}

/**
 * A soak test depends on the product, the helpers and the programs. It depends on no other test, and on the manual
 * only if it names a page. A command depends on every file.
 * @param {Map<string, string>} project
 * @param {string | undefined} test the path of a soak test, or undefined for a command
 */
export function digestOf(project, test) {
  const readsManual = test === undefined || namesManual(test);
  /** @param {string} path */
  const isInput = (path) => {
    if (test === undefined) return true;
    if (path.endsWith('.test.ts')) return path === test;
    return isManual(path) ? readsManual : path !== stagesFile;
  };
  const inputs = [...project].filter(([path]) => isInput(path));
  return createHash('sha256').update(JSON.stringify(inputs)).digest('hex');
}

/** Searches the strings of a test, and of the files in `test/` that it imports. @param {string} test */
function namesManual(test) {
  const files = new Set([test]);
  for (const file of files) {
    const text = fs.existsSync(file) ? fs.readFileSync(file, 'utf8') : '';
    if (/['"`/](?:docs['"`/]|(?:README|CHANGELOG|CONTRIBUTING)\.md)/.test(text)) return true;
    for (const [, relative] of text.matchAll(/(?:from |import\(?) ?'(\.[^']+)'/g)) {
      const path = join(dirname(file), relative);
      if (path.startsWith('test/')) files.add(path);
    }
  }
  return false;
}
