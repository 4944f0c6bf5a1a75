/** What sessions are doing, from pg_stat_activity under the alias `a`. */
import { formatDuration } from '../../../../base/domain/duration.ts';
import { known, partial, type Known } from '../../../../base/domain/known.ts';
import { losesNothing } from '../../backend/data-loss.ts';
import type { Activity, DatabaseInfo, Reader, DatabaseSession } from '../../backend/dialect.ts';
import type { Row } from '../../client/connection.ts';
import { normalizeStatement } from '../../statements/statement.ts';

export const activityRemedy = 'grant pg_read_all_stats';

/** As text, because a JavaScript date loses the microseconds. */
export const sessionStart = `to_char(a.backend_start AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI:SS.US')`;

/** As a number, because the text of an interval depends on the session's IntervalStyle. */
export function msSince(time: string): string {
  return `abs(round(date_part('epoch', clock_timestamp() - ${time}) * 1000))`;
}

/** When the request `l` of pg_locks began to wait. */
export function waitStart({ version }: DatabaseInfo): string {
  return Number(/\d+/.exec(version)?.[0]) >= 14 ? 'l.waitstart' : 'a.query_start';
}

export const sessionColumns = `${sessionStart}, host(a.client_addr), a.usename,
  CASE WHEN a.backend_type <> 'client backend' THEN a.backend_type ELSE a.application_name END,
  a.state, CASE WHEN a.state IS NOT NULL THEN a.query END, ${msSince('a.state_change')}, ${msSince('a.xact_start')},
  date_part('epoch', a.query_start)`;

/** @param columns the values of `sessionColumns` */
export function toSession(id: string, columns: Row): DatabaseSession {
  const [
    incarnation = null,
    host = null,
    user = null,
    application = null,
    state = null,
    query = null,
    stateMs,
    transactionMs,
    statementId,
  ] = columns;
  const isExecuting = state === null ? undefined : /^(?:active|fastpath)/.test(state);
  const statement = query && normalizeStatement(query);
  return {
    id,
    incarnation,
    host,
    details: {
      user,
      application,
      state: state && `${state} for ${formatDuration(Number(stateMs))}`,
      statement,
    },
    isExecuting,
    statementId,
    losesNothing: losesNothing(query, statement),
    idleMs: isExecuting === false ? Number(stateMs) : undefined,
    transactionAgeMs: transactionMs === null ? undefined : Number(transactionMs),
  };
}

export async function readActivity({
  connection,
  signal,
}: Reader): Promise<Known<readonly Activity[]>> {
  // Background workers have no user. Every account may read pg_locks.
  const rows = await connection.read(
    `SELECT a.pid, a.xact_start IS NOT NULL, a.pid IN (SELECT l.pid FROM pg_locks l LEFT JOIN pg_class c ON c.oid = l.relation
        WHERE l.locktype = 'relation' AND l.mode IN ('AccessExclusiveLock', 'ShareRowExclusiveLock', 'ShareLock') AND c.relpersistence IS DISTINCT FROM 't'),
      ${sessionColumns} FROM pg_stat_activity a WHERE a.datname = current_database() AND a.usesysid IS NOT NULL ORDER BY a.xact_start, a.pid`,
    signal,
  );
  const sessions = rows.map(([id, inTransaction, locksSchema, ...columns]) => ({
    ...toSession(String(id), columns),
    isInTransaction: inTransaction === 't',
    locksSchema: locksSchema === 't',
  }));
  return sessions.some(({ isExecuting }) => isExecuting === undefined)
    ? partial(sessions, "this account cannot see what other users' sessions do", activityRemedy)
    : known(sessions);
}
