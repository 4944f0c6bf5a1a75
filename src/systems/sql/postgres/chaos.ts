/** PostgreSQL in application tests. */
import type { AppSupport } from '../../../chaos/services/services.ts';
import { databaseSupport } from '../app/support.ts';

export const app: AppSupport = databaseSupport({
  system: 'postgres',
  urlPattern: /^postgres(?:ql)?:\/\/[^/]/i,
  binaryScripts: false,
  urlForScripts: async (url, scripts) =>
    (await import('./app/script-database.ts')).urlForScripts(url, scripts),
  open: async (url, origin) =>
    (await import('./app/app-service.ts')).openPostgresService(url, origin),
  loadDialect: async () => (await import('./backend/dialect.ts')).dialect,
});
