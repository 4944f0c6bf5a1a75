/** Opens the backend of a Redis topology, and loads only that topology's code. */
import type { Target } from '../../../base/domain/target.ts';
import type { BackendOptions } from '../../../locks/backend.ts';
import { openRedisBackend, openSentinelBackend } from './redis-backend.ts';
import type { RedisBackend } from './types.ts';

export async function openTopology(target: Target, options: BackendOptions): Promise<RedisBackend> {
  switch (target.kind) {
    case 'redis-sentinel':
      return openSentinelBackend(target, options);
    case 'redis-cluster':
      return (await import('./topologies/cluster-backend.ts')).openClusterBackend(target, options);
    case 'redlock':
      return (await import('./topologies/redlock-backend.ts')).openRedlockBackend(target, options);
    default:
      return openRedisBackend(target, options);
  }
}
