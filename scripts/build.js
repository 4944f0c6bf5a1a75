/**
 * Builds dist/ from src/. Does nothing if dist/ was built from the same inputs.
 * Types are not checked here: `npm run check:types` does that.
 */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, URL } from 'node:url';
import { bundle } from './bundle.js';

const stampFile = 'dist/.build-hash';

function filesIn(folder) {
  return fs
    .readdirSync(folder, { recursive: true })
    .map((name) => join(folder, name))
    .filter((path) => fs.statSync(path).isFile())
    .sort();
}

/** Covers the output too, so that an edited or incomplete dist/ is rebuilt. */
function buildHash() {
  const files = ['package.json', 'package-lock.json', 'tsconfig.json']
    .concat(['bin', 'scripts', 'src', 'dist'].flatMap(filesIn))
    .filter((file) => file !== stampFile && fs.existsSync(file));
  const hash = createHash('sha256');
  for (const file of files) hash.update(`\0${file}\0`).update(fs.readFileSync(file));
  return hash.digest('hex');
}

function isUpToDate() {
  return fs.existsSync(stampFile) && fs.readFileSync(stampFile, 'utf8') === buildHash();
}

function node(...args) {
  return execFileSync(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
}

function writeHelpFiles() {
  fs.writeFileSync('dist/help.txt', node('bin/fencepost.js', '--no-color', '--help'));
  fs.writeFileSync('dist/fencepost.1', node('bin/fencepost.js', '__man'));
}

process.chdir(fileURLToPath(new URL('..', import.meta.url)));
if (!isUpToDate()) {
  fs.rmSync('dist', { recursive: true, force: true });
  await bundle(filesIn('src'));
  fs.cpSync('src/base/reports/page', 'dist/base/reports/page', { recursive: true });
  writeHelpFiles();
  fs.writeFileSync(stampFile, buildHash());
}
