import type { LockSystem } from '../system.ts';
import { zooKeeperScheme } from './target.ts';
import type { ZooKeeperBackend } from './backend/zookeeper-backend.ts';

export const zookeeper: LockSystem<ZooKeeperBackend> = {
  id: 'zookeeper',
  title: 'ZooKeeper',
  schemes: [zooKeeperScheme],
  conventions: { load: async () => (await import('./conventions/catalog.ts')).catalog },
  chaos: { load: async () => (await import('./chaos.ts')).chaos },
  wire: { load: async () => (await import('./app/wire.ts')).openProxy },
  app: { load: async () => (await import('./chaos.ts')).app },
  lab: { load: async () => (await import('./lab/recipe.ts')).recipe },
  audit: { load: async () => (await import('./audit/suite.ts')).suite },
  serverLog: {
    usualPath: '/var/lib/zookeeper',
    load: async () => (await import('./server-log/transaction-log.ts')).serverLog,
  },
  backend: {
    load: async () => (await import('./backend/zookeeper-backend.ts')).openZooKeeperBackend,
  },
};
