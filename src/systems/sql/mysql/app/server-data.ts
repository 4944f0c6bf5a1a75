/** Reads, saves and restores the data of a temporary MySQL or MariaDB server. */
import type { ServerData } from '../../../../app-test/servers/server-data.ts';
import { unlessRefused } from '../../app/restore.ts';
import type { Sessions } from '../client/sessions.ts';
import { advanceCounters, readCounters } from './counters.ts';
import { restoreSnapshot, saveSnapshot } from './snapshot.ts';
import { readMysqlTables } from './tables.ts';

export function mysqlData({ withSession }: Pick<Sessions, 'withSession'>): ServerData {
  return {
    counters: {
      read: () => withSession(false, readCounters),
      advance: (steps) => withSession(false, (send) => advanceCounters(send, steps)),
    },
    read: (maxRows, isIgnored) =>
      withSession(false, (send) => readMysqlTables(send, maxRows, isIgnored)),
    async snapshot() {
      const saved = await withSession(false, saveSnapshot);
      return unlessRefused(() => withSession(false, (send) => restoreSnapshot(send, saved)));
    },
  };
}
