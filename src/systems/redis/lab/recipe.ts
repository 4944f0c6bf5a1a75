import type { LabRecipe } from '../../../chaos/lab/recipe.ts';
import { planRedisCluster } from './cluster.ts';
import { planRedis, planRedlock } from './plan.ts';
import { clockPreloads, redisProgram } from './program.ts';
import { planRedisSentinel } from './sentinel.ts';

export const recipe: LabRecipe = {
  id: 'redis',
  programs: [redisProgram],
  topologies: {
    redis: { members: [1, 3], plan: planRedis },
    // A primary, two replicas and three sentinels.
    'redis-sentinel': { members: [6], plan: planRedisSentinel },
    // Three primaries with one replica each.
    'redis-cluster': { members: [6], plan: planRedisCluster },
    redlock: { members: [5, 3], plan: planRedlock },
  },
  compose: async () => (await import('./compose.ts')).composeSupport,
  reservedOptions:
    /^(bind|port|dir|daemonize|logfile|include|tls-.*|replicaof|slaveof|cluster-.*|masterauth|masteruser)$/,
  tls: true,
  clockPreloads,
};
