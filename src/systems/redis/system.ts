import type { LockSystem } from '../system.ts';
import { redisSchemes } from './target.ts';

export const redis: LockSystem = {
  id: 'redis',
  title: 'Redis',
  schemes: redisSchemes,
  conventions: { load: async () => (await import('./conventions/catalog.ts')).catalog },
  lab: { load: async () => (await import('./lab/recipe.ts')).recipe },
  backend: { load: async () => (await import('./backend/open.ts')).openTopology },
};
