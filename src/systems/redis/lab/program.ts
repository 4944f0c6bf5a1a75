import { join } from 'node:path';
import type { Environment } from '../../../lab/folders.ts';
import { findProgram, queryVersion, type Program } from '../../../lab/programs.ts';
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

export function findRedis(env: Environment): Program | undefined {
  return findProgram(env, 'redis', 'redis-server');
}
