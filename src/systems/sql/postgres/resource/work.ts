/** Runs the user's own statements on PostgreSQL. */
import type { WorkRejection } from '../../../../chaos/model/sql-work.ts';
import {
  statementTimeoutMs,
  type WorkSession,
  type WorkSystem,
} from '../../../../chaos/services/work-database.ts';
import { ownTables } from '../../app/own-tables.ts';
import { cannotConnect } from '../../client/failures.ts';
import { clientConfig, openPostgresDatabase } from '../app/app-service.ts';
import { syntax } from '../app/run-script.ts';
import { urlForScripts } from '../app/script-database.ts';
import { DatabaseError } from '../client/connection.ts';
import { isClockFree } from './clock-free.ts';
import { findFixedClock, withClockAhead } from './clock.ts';
import { DeadlockDetector } from './deadlocks.ts';
import { requireOwnSessions } from './own-sessions.ts';
import { tableMarks } from './table-marks.ts';
import { WorkSessions } from './work-sessions.ts';

const tableLocks = `SELECT pid FROM pg_locks JOIN pg_class c ON c.oid = relation
  WHERE locktype = 'relation' AND mode = 'AccessExclusiveLock' AND relpersistence <> 't'`;

/** By default, each deadlock takes a second. Only a superuser may change that. */
const temporarySettings = { options: '-c deadlock_timeout=1', pipeline: true };

export const workSystem: WorkSystem = {
  opaque: syntax.opaque,
  binaryScripts: false,
  reserveQuery: "SELECT 1 WHERE pg_try_advisory_lock(hashtext('fencepost run'))",
  labOptions: { autovacuum: 'off' },
  labClock: { epochQuery: 'SELECT extract(epoch FROM now()) AS seconds' },
  urlForScripts,
  async open(url, origin) {
    const service = await openPostgresDatabase(url, origin);
    const { sql, data, tls, endpoint } = service;
    const settings = origin === 'temporary' ? temporarySettings : {};
    const config = { ...clientConfig(new URL(service.url()), tls, 0), ...settings };
    if (origin === 'user')
      await requireOwnSessions(config, endpoint).catch(async (error: unknown) => {
        await service.close();
        throw error;
      });
    const deadlocks = new DeadlockDetector(sql);
    const sessions = new WorkSessions(config, statementTimeoutMs, sql, deadlocks);
    const openSession = (): Promise<WorkSession> =>
      sessions.open().catch((cause: unknown) => {
        throw cannotConnect('PostgreSQL', endpoint, cause);
      });
    return {
      url: () => service.url(),
      readContents: service.readContents,
      describeLocation: () => sql.describeLocation(),
      async execute(script, signal) {
        // A script may change the settings of new sessions.
        await sessions.closeIdle();
        await sql.execute(script, signal);
      },
      withoutOwnTables: ownTables(sql, tableMarks),
      query: (statement, clockAheadMs = 0) => sql.query(withClockAhead(statement, clockAheadMs)),
      isWaiting: async (sessionId, holderIds) =>
        (await sql.blockers([sessionId])).some((id) => holderIds.includes(id)),
      breakDeadlock: origin === 'temporary' ? (pids) => deadlocks.breakCycle(pids) : undefined,
      async locksTable(sessionIds, hasOpenTransaction) {
        if (!hasOpenTransaction) return false;
        const holders = await sql.query(tableLocks);
        return holders.some(({ pid }) => sessionIds.includes(Number(pid)));
      },
      findFixedClock: (statements) => findFixedClock(statements, sql),
      isClockFree:
        origin === 'temporary'
          ? async (statements) => isClockFree(statements, await openSession())
          : undefined,
      snapshot: async () => data?.snapshot(),
      erase: () => service.erase(),
      openSession,
      rejectionOf,
      async close() {
        await sessions.closeIdle();
        await service.close();
      },
    };
  },
};

/** By SQLSTATE. 55P03 is NOWAIT or `lock_timeout`. */
const rejections: readonly (readonly [RegExp, WorkRejection])[] = [
  [/^40P01/, 'deadlock'],
  [/^40001/, 'serialization'],
  [/^23505/, 'duplicate-key'],
  [/^23/, 'constraint'],
  [/^55P03/, 'lock-busy'],
  [/^P000[124]/, 'raised'],
];

function rejectionOf(error: unknown): WorkRejection | undefined {
  if (!(error instanceof DatabaseError)) return undefined;
  const kind = rejections.find(([state]) => state.test(error.code ?? ''))?.[1];
  // RAISE can give any SQLSTATE.
  return kind ?? (error.routine === 'exec_stmt_raise' ? 'raised' : undefined);
}
