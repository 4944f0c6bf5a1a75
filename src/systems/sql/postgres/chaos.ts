/** PostgreSQL in application tests. */
import type { AppSupport } from '../../../chaos/app/services.ts';

export const app: AppSupport = {
  dependency: {
    urlPattern: /^postgres(?:ql)?:\/\/[^/]/i,
    sql: true,
    open: async (url) => (await import('./app/app-service.ts')).openPostgresService(url),
  },
};
