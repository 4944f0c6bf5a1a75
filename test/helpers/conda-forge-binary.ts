/** Programs for soak tests and benchmarks, installed from conda-forge with micromamba. */
import { execFile } from 'node:child_process';
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { cacheFolder } from '../../src/chaos/lab/folders.ts';
import { findOnPath } from '../../src/chaos/lab/programs.ts';

export const installTimeoutMs = 600_000;

/** Installs a package such as `redis-server=8.8.0` into the cache, once. Returns the executable's path. */
export async function condaForgeBinary(
  spec: string,
  executable: string,
  cache = cacheFolder(process.env),
): Promise<string> {
  const prefix = join(cache, 'conda-forge', spec.replace('=', '-'));
  const marker = join(prefix, '.installed');
  if (!existsSync(marker)) {
    const micromamba = findOnPath(process.env, 'micromamba');
    if (micromamba === undefined)
      throw new Error(`Installing ${spec} requires micromamba on PATH.`);
    rmSync(prefix, { recursive: true, force: true });
    const args = ['create', '-qy', '-p', prefix, '--override-channels', '-c', 'conda-forge', spec];
    await promisify(execFile)(micromamba, args, { timeout: installTimeoutMs });
    writeFileSync(marker, '');
  }
  return join(prefix, 'bin', executable);
}
