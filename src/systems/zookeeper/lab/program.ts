import { existsSync, realpathSync } from 'node:fs';
import { basename, delimiter, dirname, join } from 'node:path';
import type { Environment } from '../../../base/domain/env.ts';
import {
  badBinary,
  folderEntries,
  configuredProgram,
  findOnPath,
  treeFolder,
  type LabProgram,
} from '../../../chaos/lab/programs.ts';
import type { ServerProgram } from '../../../chaos/lab/recipe.ts';

export interface ZooKeeperProgram {
  readonly java: LabProgram;
  readonly classPath: string;
  readonly from: string;
}

const versionedJar = /^zookeeper-(\d.*)\.jar$/;

export const zooKeeperJars: ServerProgram = {
  name: 'zookeeper',
  // The class path names each jar, so their dependencies are never loaded.
  debianPackages: {
    needed: [
      ...['libzookeeper-java', 'libslf4j-java', 'libnetty-java', 'libdropwizard-metrics-java'],
      'libcommons-cli-java',
    ],
    wanted: [
      ...['libsnappy-java', 'libsnappy-jni', 'libcommons-io-java', 'libservlet-api-java'],
      ...['libjetty9-java', 'libjetty9-extra-java', 'libjackson2-core-java'],
      ...['libjackson2-databind-java', 'libjackson2-annotations-java', 'liblogback-java'],
    ],
    dependencies: false,
  },
  minVersion: '3.5',
  homebrewName: 'zookeeper',
  location: 'zkServer.sh on PATH (or ZOOKEEPER_HOME)',
  find(env) {
    const found = findZooKeeperJars(env);
    if (found === undefined) return undefined;
    const [first = ''] = found.classPath.split(delimiter);
    const jar = basename(first) === '*' ? serverJar(dirname(first)) : undefined;
    return {
      file: jar === undefined ? first : join(dirname(first), jar),
      env: {},
      from: found.from,
    };
  },
  version: ({ file }) => Promise.resolve(versionedJar.exec(serverJar(dirname(file)) ?? '')?.[1]),
  linkedFiles: () => ({ files: [] }),
};

/** ZooKeeper's jars: an installation on PATH or ZOOKEEPER_HOME, system jars, or unpacked ones. */
export function findZooKeeperJars(
  env: Environment,
): { readonly classPath: string; readonly from: string } | undefined {
  const configured = configuredProgram(env, 'zookeeper');
  if (configured !== undefined) {
    const lib = jarFolderOf(configured.file);
    if (lib !== undefined) return { classPath: join(lib, '*'), from: configured.from };
    throw badBinary(
      'zookeeper',
      `"${configured.file}" is not the bin/zkServer.sh of an installation with lib/zookeeper-VERSION.jar`,
    );
  }
  const home = env['ZOOKEEPER_HOME'];
  if (home !== undefined && hasServerJar(join(home, 'lib'))) {
    return { classPath: join(home, 'lib', '*'), from: 'ZOOKEEPER_HOME' };
  }
  const script = findOnPath(env, 'zkServer.sh') ?? findOnPath(env, 'zkServer');
  if (script !== undefined) {
    const lib = jarFolderOf(script);
    if (lib !== undefined) return { classPath: join(lib, '*'), from: 'PATH' };
  }
  const system = '/usr/share/java';
  const unpacked = join(treeFolder(env, 'zookeeper'), 'usr/share/java');
  const inSystem = debianClassPath([system]);
  if (inSystem !== undefined) return { classPath: inSystem, from: system };
  const installed = debianClassPath([unpacked, system]);
  return installed === undefined ? undefined : { classPath: installed, from: 'installed' };
}

/** The unversioned jars that Debian and Ubuntu ship; the last two groups serve AdminServer and netty. */
const jars = {
  needed: [
    'zookeeper',
    'zookeeper-jute',
    'slf4j-api',
    'metrics-core',
    'commons-cli',
    'netty-common',
  ],
  wanted: [
    ...['slf4j-simple', 'snappy-java', 'commons-io', 'servlet-api'],
    ...['jackson-core', 'jackson-databind', 'jackson-annotations'],
    ...['server', 'servlet', 'http', 'io', 'util', 'util-ajax', 'security'].map(
      (part) => `jetty9-${part}`,
    ),
    ...['buffer', 'handler', 'transport', 'resolver', 'codec', 'transport-native-epoll'].map(
      (part) => `netty-${part}`,
    ),
    ...['netty-transport-native-unix-common', 'netty-transport-classes-epoll'],
  ],
};

function debianClassPath(folders: readonly string[]): string | undefined {
  const find = (jar: string): string | undefined =>
    folders.map((folder) => join(folder, `${jar}.jar`)).find((file) => existsSync(file));
  const needed = jars.needed.map(find);
  if (needed.includes(undefined)) return undefined;
  return [...needed, ...jars.wanted.map(find)].filter((file) => file !== undefined).join(delimiter);
}

function jarFolderOf(script: string): string | undefined {
  const home = dirname(dirname(realpathSync(script)));
  return [join(home, 'lib'), join(home, 'libexec', 'lib')].find(hasServerJar);
}

function serverJar(folder: string): string | undefined {
  return folderEntries(folder).find((name) => versionedJar.test(name));
}

function hasServerJar(folder: string): boolean {
  return serverJar(folder) !== undefined;
}
