import type { LockSystem } from '../system.ts';
import { redisSchemes } from './target.ts';
import type { RedisBackend } from './backend/types.ts';

export const redis: LockSystem<RedisBackend> = {
  id: 'redis',
  title: 'Redis',
  schemes: redisSchemes,
  conventions: { load: async () => (await import('./conventions/catalog.ts')).catalog },
  chaos: { load: async () => (await import('./chaos.ts')).chaos },
  wire: { load: async () => (await import('./app/wire.ts')).openProxy },
  app: { load: async () => (await import('./chaos.ts')).app },
  lab: { load: async () => (await import('./lab/recipe.ts')).recipe },
  audit: { load: async () => (await import('./audit/suite.ts')).suite },
  serverLog: {
    usualPath: '/var/lib/redis',
    load: async () => (await import('./server-log/append-only-log.ts')).serverLog,
  },
  backend: { load: async () => (await import('./backend/open.ts')).openTopology },
};
