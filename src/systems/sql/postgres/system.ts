import type { LockSystem } from '../../system.ts';

const dependencyOnly = { unsupported: 'it is supported only as a dependency in `fencepost test`' };

export const postgres: LockSystem = {
  id: 'postgres',
  title: 'PostgreSQL',
  schemes: [],
  conventions: dependencyOnly,
  chaos: dependencyOnly,
  wire: { load: async () => (await import('./app/proxy.ts')).openProxy },
  app: { load: async () => (await import('./chaos.ts')).app },
  lab: { load: async () => (await import('./lab/recipe.ts')).recipe },
  audit: dependencyOnly,
  backend: dependencyOnly,
};
