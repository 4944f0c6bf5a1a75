/** MySQL in application tests. */
import type { AppSupport } from '../../../chaos/services/services.ts';
import { databaseSupport } from '../app/support.ts';

export const app: AppSupport = databaseSupport({
  system: 'mysql',
  urlPattern: /^(?:mysql|mariadb):\/\/[^/]/i,
  binaryScripts: true,
  urlForScripts: async (url, scripts) =>
    (await import('./app/script-database.ts')).urlForScripts(url, scripts),
  open: async (url, origin) => (await import('./app/app-service.ts')).openMysqlService(url, origin),
  loadDialect: async () => (await import('./backend/dialect.ts')).dialect,
});
