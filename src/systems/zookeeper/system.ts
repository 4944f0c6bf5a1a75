import type { LockSystem } from '../system.ts';
import { zooKeeperScheme } from './target.ts';

export const zookeeper: LockSystem = {
  id: 'zookeeper',
  title: 'ZooKeeper',
  schemes: [zooKeeperScheme],
  conventions: { load: async () => (await import('./conventions/catalog.ts')).catalog },
  lab: { load: async () => (await import('./lab/recipe.ts')).recipe },
  backend: {
    load: async () => (await import('./backend/zookeeper-backend.ts')).openZooKeeperBackend,
  },
};
