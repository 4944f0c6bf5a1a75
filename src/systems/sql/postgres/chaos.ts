/** PostgreSQL in application tests. */
import type { AppSupport } from '../../../app-test/servers/services.ts';
import { databaseSupport } from '../app/support.ts';

export const app: AppSupport = databaseSupport({
  system: 'postgres',
  urlPattern: /^postgres(?:ql)?:\/\/[^/]/i,
  open: async (url) => (await import('./app/app-service.ts')).openPostgresService(url),
  loadDialect: async () => (await import('./backend/dialect.ts')).dialect,
});
