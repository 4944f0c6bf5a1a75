/**
 * Where the locks of `sql-lease` and `none` are: in the business database that each execution of a run
 * starts anyway. There is no server to open, and none that a fault could end.
 */
import type { Deployment } from './driver.ts';
import { runDatabaseAt } from '../resource/run-database.ts';

/** Its target is a place holder: every execution has a database of its own. */
export const runDatabaseDeployment: Deployment = {
  target: runDatabaseAt({ host: 'localhost', port: 0 }),
  throwaway: true,
  logs: [],
  adopt: () => undefined,
  close: () => Promise.resolve(),
};
