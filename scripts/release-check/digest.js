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
 * A soak test depends on the product and the programs, on the TypeScript files in `test/` that it loads, and on the
 * pages of the manual that those name. A command depends on every file.
 * @param {Map<string, string>} project
 * @param {string | undefined} test the path of a soak test, or undefined for a command
 */
export function digestOf(project, test) {
  const isInput = test === undefined ? () => true : inputsOf(test);
  const inputs = [...project].filter(([path]) => isInput(path));
  return createHash('sha256').update(JSON.stringify(inputs)).digest('hex');
}

/** @param {string} test @returns {(path: string) => boolean} */
function inputsOf(test) {
  const loaded = loadedBy(test);
  // A name such as 'docs' or `docs/guides/${name}.md` stands for every page that begins with it.
  const named = [...loaded.values()].flatMap(
    (text) => text.match(/(?<=['"`/])(?:docs(?:\/[\w./-]*|(?=['"`]))|[A-Z]+\.md)/g) ?? [],
  );
  return (path) => {
    if (isManual(path)) return named.some((name) => path.startsWith(name));
    if (/^test\/(?!programs\/|fixtures\/).*\.ts$/.test(path)) return loaded.has(path);
    return path !== stagesFile && !path.startsWith('scripts/release-check');
  };
}

/** The test, the configuration of Vitest, and the files in `test/` that they name. @param {string} test */
function loadedBy(test) {
  /** @type {Map<string, string>} */
  const texts = new Map();
  const files = new Set([test, 'test/vitest.config.ts']);
  for (const file of files) {
    const text = fs.existsSync(file) ? fs.readFileSync(file, 'utf8') : '';
    texts.set(file, text);
    for (const [, name] of text.matchAll(/'((?:\.|test\/)[\w./-]+\.ts)'/g)) {
      const path = name.startsWith('.') ? join(dirname(file), name) : name;
      if (path.startsWith('test/')) files.add(path);
    }
  }
  return texts;
}
