import type { ResourceDatabase } from '../../../chaos/services/resource/database.ts';
import type { LockSystem } from '../../system.ts';
import type { SqlBackend } from '../backend/sql-backend.ts';
import type * as AttemptLog from './resource/attempt-log.ts';
import { postgresScheme } from './target.ts';

export const postgres: LockSystem<SqlBackend> = {
  id: 'postgres',
  title: 'PostgreSQL',
  schemes: [postgresScheme],
  backend: { load: async () => (await import('./backend/dialect.ts')).openPostgresBackend },
  conventions: {
    load: async () => (await import('../conventions/catalog.ts')).sqlCatalog('postgres'),
  },
  audit: {
    load: async () =>
      (await import('../audit/suite.ts')).sqlSuite('postgres', () => import('./audit/settings.ts')),
  },
  lab: { load: async () => (await import('./lab/recipe.ts')).recipe },
  chaos: { unsupported: 'scenarios use their own lease table; run them with --lab --matrix sql' },
  wire: { load: async () => (await import('./app/proxy.ts')).openProxy },
  work: { load: async () => (await import('./resource/work.ts')).workSystem },
  app: { load: async () => (await import('./chaos.ts')).app },
};

/** The PostgreSQL database that `--resource` names. */
export const resourceDatabase = {
  open: async (url: string, run: string): Promise<ResourceDatabase> =>
    (await import('./resource/database.ts')).openPostgres(url, run),
  loadAttemptLog: (): Promise<typeof AttemptLog> => import('./resource/attempt-log.ts'),
};
