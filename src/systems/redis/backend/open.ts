/** Opens the backend of a Redis topology, and loads only that topology's code. */
import type { Target } from '../../../domain/target.ts';
import type { Backend, BackendOptions } from '../../../locks/backend.ts';
import { openRedisBackend, openSentinelBackend } from './redis-backend.ts';
import type { Cluster } from '../client/cluster.ts';
import type { RedisConnection } from '../client/connection.ts';
import type { Sentinels } from '../client/sentinel.ts';

export interface RedisBackend extends Backend {
  /** The backend's connections, which the audit also uses. */
  readonly servers: { readonly encrypted: boolean } & (
    | { readonly connection: RedisConnection; readonly sentinels?: Sentinels }
    | { readonly cluster: Cluster }
    | { readonly members: readonly { readonly connection: RedisConnection }[] }
  );
}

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
