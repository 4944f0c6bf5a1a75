/** The systems that application tests support. A client library is loaded on first use. */
import type { ServiceRegistry } from '../chaos/app/services.ts';
import { parseTarget } from '../domain/target.ts';

export const appServices: ServiceRegistry = {
  locks: {
    redis: async (target) => (await import('./redis/app/app-service.ts')).openRedis(target),
    etcd: async (target) => (await import('./etcd/app/app-service.ts')).openEtcd(target),
    zookeeper: async (target) => (await import('./zookeeper/app/app-service.ts')).openZooKeeper(target),
  },
  dependencies: {
    redis: async (url) => (await import('./redis/app/app-service.ts')).openRedis(parseTarget(url)),
    postgres: async (url) => (await import('./sql/postgres/app/app-service.ts')).openPostgresService(url),
  },
};
