/** Builds a copy of the Spring Boot example with its own script. */
import { execFile } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll } from 'vitest';
import { lightJvmOptions, mavenTimeoutMs } from '../../helpers/maven.ts';
import { example } from '../../helpers/app-harness.ts';

/** Registers hooks that build and remove the copy. The result gives the path of an application file. */
export function useSpringOrders(): (name: string) => string {
  let folder = '';
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'fencepost-spring-'));
    const source = dirname(example('spring-orders/sentinel'));
    cpSync(source, folder, { recursive: true, filter: (path) => basename(path) !== 'target' });
    const options = [...lightJvmOptions, process.env.MAVEN_OPTS ?? ''].join(' ');
    const env = { ...process.env, MAVEN_OPTS: options };
    // Maven writes its errors to standard output.
    await promisify(execFile)('sh', ['-c', './build.sh >&2'], { cwd: folder, env });
  }, mavenTimeoutMs);
  afterAll(() => {
    rmSync(folder, { recursive: true, force: true });
  });
  return (name) => join(folder, `${name}.yaml`);
}
