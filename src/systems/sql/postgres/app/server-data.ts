/** Reads, saves and restores the data of a temporary PostgreSQL server. */
import type { ServerData } from '../../../../app-test/servers/server-data.ts';
import { postgresCounters } from './counters.ts';
import type { UseDatabase } from './databases.ts';
import { snapshotPostgres } from './snapshot.ts';
import { readDatabases } from './tables.ts';

export function postgresData(use: UseDatabase): ServerData {
  return {
    counters: postgresCounters(use),
    read: (maxRows, isIgnored) => readDatabases(use, maxRows, isIgnored),
    snapshot: () => snapshotPostgres(use),
  };
}
