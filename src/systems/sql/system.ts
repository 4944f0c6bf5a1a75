import { runDatabaseScheme } from '../../chaos/services/resource/run-database.ts';
import type { LockSystem } from '../system.ts';

const scenariosOnly = { unsupported: 'it exists only while a scenario runs' };

/** The lease table in the business database of a scenario. */
export const runDatabase: LockSystem = {
  id: 'sql',
  title: 'the database of a run',
  schemes: [runDatabaseScheme],
  conventions: scenariosOnly,
  chaos: { load: async () => (await import('./chaos.ts')).chaos },
  wire: scenariosOnly,
  app: scenariosOnly,
  lab: scenariosOnly,
  audit: scenariosOnly,
  backend: scenariosOnly,
};
