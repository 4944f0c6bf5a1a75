import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Environment } from '../../../base/domain/env.ts';
import { TargetError } from '../../../base/domain/errors.ts';
import {
  findProgram,
  programVariable,
  queryVersion,
  type LabProgram,
} from '../../../chaos/lab/programs.ts';
import type { ServerProgram } from '../../../chaos/lab/recipe.ts';

export const redisProgram: ServerProgram = {
  name: 'redis',
  // The binary is in redis-tools. redis-server contains a link to it.
  debianPackages: { needed: ['redis-server', 'redis-tools'], wanted: [], dependencies: true },
  homebrewName: 'redis',
  conda: { name: 'redis-server', file: 'redis-server' },
  location: 'redis-server or valkey-server on PATH',
  find: findRedis,
  version: (program) => queryVersion(program, ['--version'], /v=(\S+)/),
  linkedFiles: (root) => ({ files: [join(root, 'usr/bin/redis-server')] }),
};

export function findRedis(env: Environment): LabProgram | undefined {
  return findProgram(env, 'redis', 'redis-server') ?? findProgram(env, 'redis', 'valkey-server');
}

/**
 * A shared jemalloc reads the clock while it starts, and libfaketime allocates memory while it
 * starts, so Debian 12's Redis hangs. Preloading the C library replaces jemalloc's `malloc`. That is
 * unsafe from Redis 7.4 on, which also calls jemalloc directly.
 * @throws {TargetError} `lab-clock-unsupported` if the server would hang
 */
export async function clockPreloads(env: Environment): Promise<readonly string[]> {
  const program = findRedis(env);
  const version = program && (await redisProgram.version(program));
  if (/^(?:[56]\.|7\.[0-2]\.)/.test(version ?? '')) return ['libc.so.6'];
  if (program === undefined || !readFileSync(program.file).includes('libjemalloc.so')) return [];
  throw new TargetError(
    `cannot move the clock of ${program.file}: it uses a shared jemalloc, which hangs under libfaketime`,
    {
      code: 'lab-clock-unsupported',
      hint: `set ${programVariable('redis')} to a redis-server that is built from source, or is older than 7.4`,
      definite: true,
    },
  );
}
