/** Reads, saves and restores the data of a temporary PostgreSQL server. */
import type { TrackedData } from '../../../../chaos/services/server-data.ts';
import { budgetOf } from '../../app/read-tables.ts';
import { postgresCounters } from './counters.ts';
import type { UseDatabase } from './databases.ts';
import { PostgresSnapshots, readDatabases } from './snapshot.ts';

export function postgresData(use: UseDatabase): TrackedData {
  let snapshots = new PostgresSnapshots(use);
  const uncompared = new Set<string>();
  return {
    uncompared,
    counters: postgresCounters(use),
    read: (maxRows, isIgnored) => readDatabases(use, budgetOf(maxRows, isIgnored, uncompared)),
    changes: (maxRows, isIgnored) => snapshots.changes(budgetOf(maxRows, isIgnored, uncompared)),
    snapshot: () => snapshots.take(),
    forget() {
      snapshots = new PostgresSnapshots(use);
    },
  };
}
