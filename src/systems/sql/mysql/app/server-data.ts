/** Reads, saves and restores the data of a temporary MySQL or MariaDB server. */
import type { TrackedData } from '../../../../chaos/services/server-data.ts';
import { budgetOf, type SendSql } from '../../app/read-tables.ts';
import { unlessRefused } from '../../app/restore.ts';
import type { Sessions } from '../client/sessions.ts';
import { advanceCounters, readCounters } from './counters.ts';
import { MysqlSnapshots } from './snapshot.ts';

export function mysqlData({ withSession }: Pick<Sessions, 'withSession'>): TrackedData {
  let snapshots = new MysqlSnapshots();
  const use = <T>(work: (send: SendSql) => Promise<T>): Promise<T> =>
    withSession((send) => work(snapshots.log.own(send)));
  const uncompared = new Set<string>();
  return {
    uncompared,
    counters: {
      read: () => use(readCounters),
      advance(steps) {
        for (const source of steps.keys()) snapshots.log.touch(source);
        return use((send) => advanceCounters(send, steps));
      },
    },
    read: (maxRows, isIgnored) =>
      use((send) => snapshots.read(send, budgetOf(maxRows, isIgnored, uncompared))),
    changes: (maxRows, isIgnored) =>
      use((send) => snapshots.changes(send, budgetOf(maxRows, isIgnored, uncompared))),
    async snapshot() {
      const owner = snapshots;
      const saved = await use((send) => owner.take(send));
      return unlessRefused(
        async () => owner === snapshots && use((send) => owner.restore(send, saved)),
      );
    },
    forget() {
      snapshots = new MysqlSnapshots();
    },
  };
}
