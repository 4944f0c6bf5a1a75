import { realpathSync } from 'node:fs';
import { join } from 'node:path';
import type { Environment } from '../../../../base/domain/env.ts';
import {
  configuredProgram,
  findOnPath,
  isExecutable,
  libraryPath,
  queryVersion,
  treeFolder,
  type LabProgram,
} from '../../../../chaos/lab/programs.ts';
import type { ServerProgram } from '../../../../chaos/lab/recipe.ts';

const serverFile = 'usr/sbin/mariadbd';

export const mariaDbProgram: ServerProgram = {
  name: 'mysql',
  // The client has my_print_defaults, which the installer runs. mariadb-server has the plugins.
  debianPackages: {
    needed: ['mariadb-server'],
    // Before Debian 12 and Ubuntu 24.04, the names end in the version.
    wanted: ['', '-10.5', '-10.6'].flatMap((version) =>
      ['server-core', 'client-core', 'server'].map((part) => `mariadb-${part}${version}`),
    ),
    dependencies: true,
    omit: /perl|^galera|^mariadb-client$|^(?:rsync|socat|lsof|gawk|iproute2|psmisc)$/,
  },
  homebrewName: 'mariadb',
  conda: { name: 'mysql-server', file: 'mysqld' },
  location: 'mariadbd on PATH',
  find: findMariaDb,
  version: (program) => queryVersion(program, ['--no-defaults', '--version'], /Ver ([\d.]+)/),
  linkedFiles: (root) => ({ files: [join(root, serverFile)] }),
};

export function findMariaDb(env: Environment): LabProgram | undefined {
  const configured = configuredProgram(env, 'mysql');
  if (configured !== undefined) return { ...configured, file: realpathSync(configured.file) };
  const onPath = findOnPath(env, 'mariadbd');
  if (onPath !== undefined) return { file: realpathSync(onPath), env: {}, from: 'PATH' };
  const tree = treeFolder(env, 'mysql');
  const file = join(tree, serverFile);
  if (isExecutable(file)) return { file, env: libraryPath(tree), from: 'installed', tree };
  // Homebrew cannot install MariaDB beside MySQL. On Linux, AppArmor keeps a packaged mysqld out of the lab's folders.
  const mysql = process.platform === 'darwin' ? findOnPath(env, 'mysqld') : undefined;
  return mysql === undefined ? undefined : { file: realpathSync(mysql), env: {}, from: 'PATH' };
}
