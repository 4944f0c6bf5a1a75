/** Opens the adapter of a target: the only place that decides by the kind of a backend. */
import { UsageError } from '../domain/errors.ts';
import { displayTarget, type Target } from '../domain/target.ts';
import type { Backend, BackendOptions } from './backend.ts';

/**
 * Loads the one client library that the target needs and opens its adapter. Nothing is sent yet.
 * @throws {UsageError} what the adapter says of the URL
 */
export async function openBackend(target: Target, options: BackendOptions): Promise<Backend> {
  switch (target.kind) {
    case 'redis': {
      const { openRedisBackend } = await import('../systems/redis/backend/redis-backend.ts');
      return openRedisBackend(target, options);
    }
    case 'etcd': {
      const { openEtcdBackend } = await import('../systems/etcd/backend/etcd-backend.ts');
      return openEtcdBackend(target, options);
    }
    case 'zookeeper': {
      const { openZooKeeperBackend } = await import('../systems/zookeeper/backend/zookeeper-backend.ts');
      return openZooKeeperBackend(target, options);
    }
    case 'redis-sentinel': {
      const { openSentinelBackend } = await import('../systems/redis/backend/redis-backend.ts');
      return openSentinelBackend(target, options);
    }
    case 'redis-cluster': {
      const { openClusterBackend } = await import('../systems/redis/backend/topologies/cluster-backend.ts');
      return openClusterBackend(target, options);
    }
    case 'redlock': {
      const { openRedlockBackend } = await import('../systems/redis/backend/topologies/redlock-backend.ts');
      return openRedlockBackend(target, options);
    }
    case 'sql':
      throw new UsageError(`${displayTarget(target)} is the database of a run`, {
        code: 'target-not-supported',
        hint: 'its locks are there only while the run goes on',
        definite: true,
      });
  }
}
