/** The builds of fencepost that a benchmark can run: the working tree's, or that of a commit. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { UsageError } from '../../src/base/domain/errors.ts';
import type { Build } from './bench.ts';

/** This file runs from build/test/bench/. */
const root = fileURLToPath(new URL('../../..', import.meta.url));
const cache = join(root, 'build', 'commits');
const program = join('bin', 'fencepost.js');

export const workingTree: Build = { name: 'working tree', program: join(root, program) };

/**
 * Returns the build of a commit. The first call builds it in build/commits/, with the dependencies
 * in its own lock file.
 * @throws {UsageError} if there is no such commit, or it cannot be built
 */
export function buildOf(revision: string, tell: (text: string) => void): Build {
  const hash = resolveCommit(revision);
  const name = hash.slice(0, 8);
  const folder = join(cache, hash);
  if (!existsSync(folder)) {
    tell(`building ${name} in ${folder}`);
    mkdirSync(cache, { recursive: true });
    // Only a complete build gets the name of the commit.
    const partial = mkdtempSync(`${folder}-partial-`);
    try {
      buildIn(partial, hash);
      renameSync(partial, folder);
    } finally {
      rmSync(partial, { recursive: true, force: true });
    }
  }
  return { name, program: join(folder, program) };
}

function resolveCommit(revision: string): string {
  const args = ['rev-parse', '--verify', '--quiet', '--end-of-options', `${revision}^{commit}`];
  const { status, stdout, error } = spawnSync('git', args, { cwd: root, encoding: 'utf8' });
  if (error !== undefined) throw error;
  if (status === 0) return stdout.trim();
  throw new UsageError(`--against: "${revision}" is not a commit of this repository`, {
    code: 'unknown-commit',
    hint: 'in a shallow clone, run: git fetch --unshallow',
  });
}

function buildIn(folder: string, hash: string): void {
  const unusable = (why: string): UsageError =>
    new UsageError(`--against: cannot build ${hash.slice(0, 8)}: ${why}`, {
      code: 'unusable-commit',
    });
  const run = (cwd: string, file: string, ...args: readonly string[]): void => {
    const { status, stdout, stderr, error } = spawnSync(file, args, { cwd, encoding: 'utf8' });
    if (status === 0) return;
    const output = error?.message ?? (stdout + stderr).slice(-2000);
    throw unusable(`${[file, ...args].join(' ')} failed\n${output}`);
  };
  const archive = join(folder, 'sources.tar');
  run(root, 'git', 'archive', '--output', archive, hash);
  run(folder, 'tar', '-xf', archive);
  rmSync(archive);
  // Without its own package.json, npm would act on the enclosing checkout.
  for (const file of ['package.json', 'package-lock.json', program]) {
    if (!existsSync(join(folder, file))) throw unusable(`it has no ${file}`);
  }
  run(folder, 'npm', 'ci', '--include=dev', '--prefer-offline', '--no-audit', '--no-fund');
  run(folder, 'npm', 'run', 'build');
}
