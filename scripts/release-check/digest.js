/** Names what a result has tested, so that it counts until one of those files changes, and no longer. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { dirname, join } from 'node:path';

export const stagesFile = 'test/soak/release-stages.json';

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
 * only if it names a page.
 * @param {Map<string, string>} project
 * @param {string[] | undefined} soakFiles such as `live/scenarios`. Without them, every file counts.
 * @param {unknown} [settings] whatever else selects or changes the tests
 */
export function digestOf(project, soakFiles, settings) {
  const tests = soakFiles?.map((file) => `test/soak/${file}.test.ts`);
  const readsManual = tests === undefined || namesManual(tests);
  /** @param {string} path */
  const isInput = (path) => {
    if (tests === undefined) return true;
    if (path.endsWith('.test.ts')) return tests.includes(path);
    return isManual(path) ? readsManual : path !== stagesFile;
  };
  const inputs = [...project].filter(([path]) => isInput(path));
  return createHash('sha256')
    .update(JSON.stringify([inputs, settings]))
    .digest('hex');
}

/** Searches the strings of these files, and of the files in `test/` that they import. @param {string[]} tests */
function namesManual(tests) {
  const files = new Set(tests);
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
