/**
 * `sql-lease` and `none` use the business database that each execution starts. There is no lock
 * server to start or kill.
 */
import type { Deployment } from '../../chaos/drivers/driver.ts';
import { runDatabaseAt } from '../../chaos/services/resource/run-database.ts';

/** The target is a placeholder: each execution has its own database. */
export const runDatabaseDeployment: Deployment = {
  target: runDatabaseAt({ host: 'localhost', port: 0 }),
  throwaway: true,
  logs: [],
  adopt: () => undefined,
  close: () => Promise.resolve(),
};
