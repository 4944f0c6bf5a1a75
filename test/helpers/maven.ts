/** Builds the Maven projects that tests run. Each build is cached under `build/maven/`. */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { basename, delimiter, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

/** The first build downloads its dependencies. Use this as the timeout of a hook that builds. */
export const mavenTimeoutMs = 600_000;

/** Options that make a short-lived JVM use less CPU. */
export const lightJvmOptions: readonly string[] = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC'];

const cacheRoot = fileURLToPath(new URL('../../build/maven', import.meta.url));
const dependencyPlugin = 'org.apache.maven.plugins:maven-dependency-plugin:3.8.1';
const dependenciesFile = 'dependencies.txt';

/**
 * Compiles the project in `folder` and returns its classpath. Each property is passed as
 * `-Dname=value`. Maven runs only if the properties, `pom.xml` or a file under `src/` changed.
 */
export async function mavenClasspath(
  folder: string,
  properties: Readonly<Record<string, string>> = {},
): Promise<string> {
  const defines = Object.entries(properties).map(([name, value]) => `-D${name}=${value}`);
  const cache = join(cacheRoot, `${basename(folder)}-${fingerprint(folder, defines)}`);
  if (!isComplete(cache)) await build(folder, defines, cache);
  return [join(cache, 'target', 'classes'), ...dependencies(cache)].join(delimiter);
}

function inputFiles(folder: string): string[] {
  const sources = join(folder, 'src');
  const names = fs.existsSync(sources)
    ? fs.readdirSync(sources, { recursive: true, encoding: 'utf8' })
    : [];
  const paths = names.sort().map((name) => join(sources, name));
  return [join(folder, 'pom.xml'), ...paths.filter((path) => fs.statSync(path).isFile())];
}

function fingerprint(folder: string, defines: readonly string[]): string {
  const hash = createHash('sha256').update(JSON.stringify([...defines].sort()));
  for (const path of inputFiles(folder))
    hash.update(`\0${relative(folder, path)}\0`).update(fs.readFileSync(path));
  return hash.digest('hex').slice(0, 12);
}

function dependencies(cache: string): string[] {
  const text = fs.readFileSync(join(cache, dependenciesFile), 'utf8');
  return text.trim().split(delimiter).filter(Boolean);
}

/** The jars are in Maven's local repository, which can be deleted independently of the cache. */
function isComplete(cache: string): boolean {
  return (
    fs.existsSync(join(cache, dependenciesFile)) &&
    dependencies(cache).every((jar) => fs.existsSync(jar))
  );
}

/** Builds a copy and then renames it, so that concurrent test files never see a partial build. */
async function build(folder: string, defines: readonly string[], cache: string): Promise<void> {
  fs.mkdirSync(cacheRoot, { recursive: true });
  const copy = fs.mkdtempSync(`${cache}.partial-`);
  try {
    for (const path of inputFiles(folder)) fs.cpSync(path, join(copy, relative(folder, path)));
    await runMaven(copy, defines);
    if (isComplete(cache)) return;
    fs.rmSync(cache, { recursive: true, force: true });
    fs.renameSync(copy, cache);
  } finally {
    fs.rmSync(copy, { recursive: true, force: true });
  }
}

async function runMaven(cwd: string, defines: readonly string[]): Promise<void> {
  const args = [
    ...['--batch-mode', '--quiet', ...defines],
    ...['compile', `${dependencyPlugin}:build-classpath`],
    ...['-DincludeScope=runtime', `-Dmdep.outputFile=${dependenciesFile}`],
  ];
  const options = [...lightJvmOptions, process.env.MAVEN_OPTS ?? ''].join(' ');
  const env = { ...process.env, MAVEN_OPTS: options };
  try {
    await promisify(execFile)('mvn', args, { cwd, env, timeout: mavenTimeoutMs });
  } catch (cause) {
    // Maven writes its errors to standard output.
    const { stdout = '' } = cause as { stdout?: string };
    throw new Error(`mvn ${args.join(' ')} failed.\n${stdout}`, { cause });
  }
}
