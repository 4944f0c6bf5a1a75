import { realpathSync } from 'node:fs';
import { join } from 'node:path';
import type { Environment } from '../../../../base/domain/env.ts';
import {
  folderEntries,
  configuredProgram,
  findInHomebrew,
  findOnPath,
  isExecutable,
  libraryPath,
  queryVersion,
  treeFolder,
  type LabProgram,
} from '../../../../chaos/lab/programs.ts';
import type { ServerProgram } from '../../../../chaos/lab/recipe.ts';

export const postgresProgram: ServerProgram = {
  name: 'postgres',
  debianPackages: {
    needed: ['postgresql'],
    wanted: ['libnss-wrapper'],
    dependencies: true,
    // LLVM is for JIT compilation; Perl and the locales are for Debian's cluster scripts.
    omit: /llvm|^libz3|perl|^locales|^libc-l10n$/,
  },
  homebrewName: 'postgresql',
  conda: { name: 'postgresql', file: 'postgres' },
  location: 'postgres on PATH',
  find: findPostgres,
  version: (program) => queryVersion(program, ['--version'], /\(PostgreSQL\) (\S+)/),
  linkedFiles: (root) => ({ files: debianPostgresFiles(root) }),
};

/** PostgreSQL from PATH or Homebrew, unpacked, or from a Debian package, which does not put it on PATH. */
export function findPostgres(env: Environment): LabProgram | undefined {
  const configured = configuredProgram(env, 'postgres');
  if (configured !== undefined) return { ...configured, file: realpathSync(configured.file) };
  const onPath = findOnPath(env, 'postgres');
  if (onPath !== undefined) return { file: realpathSync(onPath), env: {}, from: 'PATH' };
  const keg = findInHomebrew(env, 'postgresql', 'postgres');
  if (keg !== undefined) return { file: realpathSync(keg), env: {}, from: 'Homebrew' };
  const tree = treeFolder(env, 'postgres');
  const [unpacked] = debianPostgresFiles(tree);
  if (unpacked !== undefined)
    return { file: unpacked, env: libraryPath(tree), from: 'installed', tree };
  const [file] = debianPostgresFiles('/');
  return file === undefined ? undefined : { file, env: {}, from: '/usr/lib/postgresql' };
}

/** The `postgres` executables under `root`, newest version first. */
function debianPostgresFiles(root: string): readonly string[] {
  const folder = join(root, 'usr/lib/postgresql');
  return [...folderEntries(folder)]
    .sort((a, b) => Number(b) - Number(a))
    .map((version) => join(folder, version, 'bin/postgres'))
    .filter(isExecutable);
}
