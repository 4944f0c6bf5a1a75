import type { LockSystem } from '../system.ts';

export const etcd: LockSystem = {
  id: 'etcd',
  title: 'etcd',
  schemes: [{ kind: 'etcd', name: 'etcd', tlsName: 'etcds', defaultPort: 2379, options: [] }],
  conventions: { load: async () => (await import('./conventions/catalog.ts')).catalog },
  lab: { load: async () => (await import('./lab/recipe.ts')).recipe },
  backend: { load: async () => (await import('./backend/etcd-backend.ts')).openEtcdBackend },
};
