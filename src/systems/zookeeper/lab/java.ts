import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Environment } from '../../../base/domain/env.ts';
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
} from '../../../chaos/lab/programs.ts';
import type { ServerProgram } from '../../../chaos/lab/recipe.ts';

export const javaProgram: ServerProgram = {
  name: 'java',
  debianPackages: { needed: ['default-jre-headless'], wanted: [], dependencies: true },
  homebrewName: 'openjdk',
  conda: { name: 'openjdk', file: 'java' },
  location: 'java on PATH (or JAVA_HOME)',
  find: findJava,
  version: (program) =>
    queryVersion(program, ['-XX:-UsePerfData', '-version'], /version "([^\s"]+)/),
  linkedFiles(root) {
    const existing = (...names: readonly string[]): readonly string[] =>
      javaHomes(root)
        .flatMap((jvm) => names.map((name) => join(jvm, name)))
        .filter(existsSync);
    return {
      files: existing('bin/java', 'lib/server/libjvm.so', 'lib/libzip.so', 'lib/libnio.so'),
      libraryFolders: existing('lib', 'lib/server'),
    };
  },
};

function javaHomes(root: string): readonly string[] {
  const folder = join(root, 'usr/lib/jvm');
  return folderEntries(folder).map((name) => join(folder, name));
}

/** Java from JAVA_HOME, from PATH, or unpacked. */
export function findJava(env: Environment): LabProgram | undefined {
  const configured = configuredProgram(env, 'java');
  if (configured !== undefined) return configured;
  const home = env['JAVA_HOME'];
  if (home !== undefined && isExecutable(join(home, 'bin', 'java'))) {
    return { file: join(home, 'bin', 'java'), env: {}, from: 'JAVA_HOME' };
  }
  const onPath = process.platform === 'darwin' ? findJavaOfHomebrew(env) : findOnPath(env, 'java');
  if (onPath !== undefined) return { file: onPath, env: {}, from: 'PATH' };
  const tree = treeFolder(env, 'java');
  const file = javaHomes(tree)
    .map((jvm) => join(jvm, 'bin/java'))
    .find(isExecutable);
  return file === undefined ? undefined : { file, env: libraryPath(tree), from: 'installed' };
}

/** On macOS, /usr/bin/java is a stub. Homebrew installs Java with ZooKeeper, but not on PATH. */
function findJavaOfHomebrew(env: Environment): string | undefined {
  const real = findOnPath(env, 'java');
  return findInHomebrew(env, 'openjdk', 'java') ?? (real === '/usr/bin/java' ? undefined : real);
}
