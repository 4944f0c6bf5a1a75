import type { LockSystem } from '../system.ts';
import type { EtcdBackend } from './backend/etcd-backend.ts';
import { etcdScheme } from './target.ts';

export const etcd: LockSystem<EtcdBackend> = {
  id: 'etcd',
  title: 'etcd',
  schemes: [etcdScheme],
  conventions: { load: async () => (await import('./conventions/catalog.ts')).catalog },
  chaos: { load: async () => (await import('./chaos.ts')).chaos },
  wire: { load: async () => (await import('./app/proxy.ts')).openProxy },
  app: { load: async () => (await import('./chaos.ts')).app },
  lab: { load: async () => (await import('./lab/recipe.ts')).recipe },
  audit: { load: async () => (await import('./audit/suite.ts')).suite },
  backend: { load: async () => (await import('./backend/etcd-backend.ts')).openEtcdBackend },
};
