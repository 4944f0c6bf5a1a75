/** Other versions of ZooKeeper for soak tests, from Maven Central. */
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, vi } from 'vitest';
import { programVariable } from '../../src/chaos/lab/programs.ts';
import { mavenClasspath, mavenTimeoutMs } from './maven.ts';

const project = fileURLToPath(
  new URL('../programs/real-clients/zookeeper-server', import.meta.url),
);

/** Makes the labs of the enclosing `describe` run this version. Call it before `useLab`. */
export function useMavenZooKeeper(version: string): void {
  let home = '';
  beforeAll(async () => {
    const classpath = await mavenClasspath(project, { 'zookeeper.version': version });
    home = mkdtempSync(join(tmpdir(), 'fencepost-zookeeper-'));
    for (const folder of ['bin', 'lib']) mkdirSync(join(home, folder));
    for (const jar of classpath.split(delimiter).filter((path) => path.endsWith('.jar')))
      symlinkSync(jar, join(home, 'lib', basename(jar)));
    // The lab uses only its location.
    const script = join(home, 'bin', 'zkServer.sh');
    writeFileSync(script, '', { mode: 0o755 });
    vi.stubEnv(programVariable('zookeeper'), script);
  }, mavenTimeoutMs);
  afterAll(() => {
    vi.unstubAllEnvs();
    rmSync(home, { recursive: true, force: true });
  });
}
