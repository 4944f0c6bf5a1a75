import { commonChecks } from '../../../locks/audit/common.ts';
import type { AuditSuite } from '../../../locks/audit/suite.ts';
import type { SqlBackend } from '../backend/sql-backend.ts';
import type { ReadSettings, SqlFacts } from './facts.ts';
import { deadSessions, oldWaiters, pooledLocks, replication } from './server-checks.ts';
import { boundedLeases, databaseTime, grantColumns, migrationRows } from './table-checks.ts';

export function sqlSuite(
  kind: string,
  load: () => Promise<{ readonly readSettings: ReadSettings }>,
): AuditSuite<SqlBackend, SqlFacts> {
  return {
    kinds: [kind],
    async read(backend, { signal }) {
      const [{ readFacts }, { readSettings }] = await Promise.all([
        import('./read-facts.ts'),
        load(),
      ]);
      return readFacts(await backend.openContext(signal), readSettings);
    },
    checks: [
      boundedLeases,
      databaseTime,
      grantColumns,
      pooledLocks,
      oldWaiters,
      migrationRows,
      deadSessions,
      replication,
      ...commonChecks({ account: 'CURRENT_USER', rights: 'table privileges' }),
    ],
    checklist: {
      ttl: ['Q01', 'Q02', 'Q07'],
      owner: ['Q03'],
      isolation: ['Q04'],
      failover: ['Q08'],
    },
  };
}
