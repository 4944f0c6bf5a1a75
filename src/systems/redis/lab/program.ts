import { join } from 'node:path';
import type { Environment } from '../../../domain/env.ts';
import { findProgram, queryVersion, type LabProgram } from '../../../lab/programs.ts';
import type { ServerProgram } from '../../../lab/recipe.ts';

export const redisProgram: ServerProgram = {
  name: 'redis',
  // The binary is in redis-tools. redis-server contains a link to it.
  debianPackages: { needed: ['redis-server', 'redis-tools'], wanted: [], dependencies: true },
  homebrewName: 'redis',
  location: 'redis-server on PATH',
  find: findRedis,
  version: (program) => queryVersion(program, ['--version'], /v=(\S+)/),
  linkedFiles: (root) => ({ files: [join(root, 'usr/bin/redis-server')] }),
};

export function findRedis(env: Environment): LabProgram | undefined {
  return findProgram(env, 'redis', 'redis-server');
}

/**
 * A shared jemalloc reads the clock while it starts, and libfaketime allocates memory while it
 * starts, so Debian 12's Redis hangs. Preloading the C library replaces jemalloc's `malloc`. That is
 * unsafe from Redis 7.4 on, which also calls jemalloc directly.
 */
export async function clockPreloads(env: Environment): Promise<readonly string[]> {
  const program = findRedis(env);
  const version = program && (await redisProgram.version(program));
  return /^(?:[56]\.|7\.[0-2]\.)/.test(version ?? '') ? ['libc.so.6'] : [];
}
