/** The wait graph of the current database, in one statement. Every account may read it. */
import {
  preparedId,
  type Reader,
  type Wait,
  type WaitingSession,
  type Waits,
} from '../../backend/dialect.ts';
import { longIdleMs } from '../../backend/wait-graph.ts';
import { escapeLiteral } from '../client/connection.ts';
import { msSince, sessionColumns, toSession, waitStart } from './activity.ts';
import { advisoryLockKey } from './advisory-locks.ts';

/** Each waiter is also blocked by those ahead of it, so a long queue has very many edges. */
const maxBlockers = 100;

export async function readWaits(
  { connection, database, signal }: Reader,
  sessionId = '0',
): Promise<Waits> {
  // A session that waits for the transaction of a row holds the lock of its tuple, which names the table.
  const rows = await connection.read(
    `WITH locks AS (SELECT * FROM pg_locks),
      waits AS (SELECT l.pid, l.locktype, l.relation, CASE l.locktype WHEN 'advisory' THEN ${advisoryLockKey} END AS key,
          ${msSince(waitStart(database))} AS ms, (pg_blocking_pids(l.pid))[1:${maxBlockers}] AS blockers
        FROM locks l JOIN pg_stat_activity a USING (pid) WHERE NOT l.granted AND a.datname = current_database()),
      held AS (SELECT pid, min(relation) FILTER (WHERE locktype = 'tuple') AS relation,
          min(virtualxid) FILTER (WHERE mode = 'ExclusiveLock') AS transaction FROM locks WHERE granted GROUP BY pid)
    SELECT a.pid, h.transaction, w.locktype, COALESCE(w.relation, h.relation)::regclass, w.key, w.ms, array_to_string(w.blockers, ','), ${sessionColumns}
      FROM pg_stat_activity a LEFT JOIN waits w USING (pid) LEFT JOIN held h USING (pid)
      WHERE w.pid IS NOT NULL OR a.pid IN (SELECT unnest(blockers) FROM waits)
        OR (a.datname = current_database() AND a.pid <> pg_backend_pid()
          AND (a.pid = ${Number(sessionId)} OR (a.state LIKE 'idle in%' AND ${msSince('a.state_change')} >= ${longIdleMs})))`,
    signal,
  );
  const sessions = new Map<string, WaitingSession>();
  const waits = new Map<string, Wait>();
  for (const [pid, transaction = null, type, table = null, key = null, ms, pids, ...rest] of rows) {
    const id = String(pid);
    sessions.set(id, {
      ...toSession(id, rest),
      transaction: transaction ?? undefined,
      condition: transaction === null ? 'TRUE' : `l.virtualxid = ${escapeLiteral(transaction)}`,
    });
    // The lock can be granted between the two reads of the lock table.
    if ((pids ?? '') === '') continue;
    waits.set(id, {
      sessionId: id,
      awaited: describeLock(String(type), table, key),
      name: key ?? undefined,
      table: tableOfRow(String(type), table),
      waitedMs: ms === null ? undefined : Number(ms),
      blockers: String(pids)
        .split(',')
        .map((one) => (one === '0' ? preparedId : one)),
    });
  }
  return { sessions, waits };
}

function isRowWait(type: string): boolean {
  return type === 'tuple' || type === 'transactionid';
}

function tableOfRow(type: string, table: string | null): string | undefined {
  return isRowWait(type) ? table?.replaceAll('"', '') : undefined;
}

function describeLock(type: string, table: string | null, key: string | null): string {
  if (key !== null) return `advisory lock ${key}`;
  if (type === 'virtualxid' || (type === 'transactionid' && table === null))
    return 'the end of a transaction';
  if (table === null) return `a lock of type ${type}`;
  return isRowWait(type) ? `a row of ${table}` : `table ${table}`;
}
