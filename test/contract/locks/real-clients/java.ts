/** Compiles Java clients against Curator's jars, or reports how to install them. */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { delimiter } from 'node:path';
import { findOnPath } from '../../../../src/chaos/lab/programs.ts';
import { clientFile, type ClientCommand } from './client-program.ts';

/** Paths of Debian's libcurator-recipes-java and its dependencies. */
const jars = [
  'curator-recipes',
  'curator-framework',
  'curator-client',
  'zookeeper',
  'zookeeper-jute',
  'guava',
  'slf4j-api',
  'slf4j-nop',
].map((jar) => `/usr/share/java/${jar}.jar`);

/** From libpostgresql-jdbc-java. Elsewhere, add the driver to CURATOR_CLASSPATH. */
const jdbcDriver = '/usr/share/java/postgresql.jar';

/** Minimizes memory and startup time, because three JVMs run alongside the servers. */
const jvm = ['-Xmx64m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-XX:-UsePerfData'];

/**
 * Compiles `<program>.java` into `folder` and returns a function that builds its command.
 * @throws {Error} if the compiler or library is missing, or compilation fails
 */
export function compileCuratorClient(
  program: string,
  folder: string,
): (...args: readonly string[]) => ClientCommand {
  const classPath =
    process.env.CURATOR_CLASSPATH ?? (jars.every(existsSync) && jars.join(delimiter));
  const compiler = findOnPath(process.env, 'javac');
  if (classPath === false || compiler === undefined) {
    throw new Error(
      `${compiler === undefined ? 'javac' : 'Curator'} is missing: run apt-get install libcurator-recipes-java default-jdk-headless, or elsewhere put the jars of curator-recipes 5 into CURATOR_CLASSPATH`,
    );
  }
  const compiled = spawnSync(
    compiler,
    ['-cp', classPath, '-d', folder, clientFile(`${program}.java`)],
    { encoding: 'utf8' },
  );
  if (compiled.status !== 0) throw new Error(`${compiler} failed: ${compiled.stderr}`);
  const java = compiler.replace(/javac$/, 'java');
  const path = [folder, classPath, jdbcDriver].join(delimiter);
  return (...args) => ({ file: java, args: [...jvm, '-cp', path, program, ...args] });
}
