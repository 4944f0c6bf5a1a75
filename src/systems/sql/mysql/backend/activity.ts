/** What sessions are doing, from the process list. Other users' sessions require PROCESS. */
import { formatDuration } from '../../../../base/domain/duration.ts';
import { known, partial, type Known } from '../../../../base/domain/known.ts';
import { losesNothing } from '../../backend/data-loss.ts';
import type { Activity, Reader, DatabaseSession } from '../../backend/dialect.ts';
import { normalizeStatement, withExecutableComments } from '../../statements/statement.ts';
import { readPrivileges } from './grants.ts';
import { isMariaDb } from './version.ts';

export const activityRemedy = 'grant PROCESS';

/** The longest in its current state comes first. */
export async function readProcessList(
  { connection, database, signal }: Reader,
  condition: string,
): Promise<readonly DatabaseSession[]> {
  const rows = await connection.read(
    `SELECT ID, HOST, USER, COMMAND, LEFT(INFO, 1024), TIME * 1000, ${isMariaDb(database) ? 'QUERY_ID' : 'CRC32(INFO)'} FROM information_schema.PROCESSLIST
      WHERE ${condition} ORDER BY ${isMariaDb(database) ? 'TIME_MS' : 'TIME'} DESC, ID`,
    signal,
  );
  return rows.map(([id, address = null, user = null, command, query = null, ms, statementId]) => ({
    id: String(id),
    incarnation: address,
    host: address?.replace(/:\d+$/, '') ?? null,
    details: {
      user,
      state: `${String(command)} for ${formatDuration(Number(ms))}`,
      statement: query && firstWords(query),
    },
    isExecuting: query !== null,
    statementId,
    losesNothing: losesNothing(query, query && withExecutableComments(query, 'mysql')),
    idleMs: command === 'Sleep' ? Number(ms) : undefined,
  }));
}

/** The start of a statement, before any value. */
export function firstWords(statement: string): string {
  const withoutComments = statement.replace(/^(?:\s+|\/\*.*?\*\/|(?:#|--\s)[^\n]*)+/s, '');
  return normalizeStatement(withoutComments.replace(/['"].*/s, '…'));
}

export async function readActivity(reader: Reader): Promise<Known<readonly Activity[]>> {
  const sessions = await readProcessList(
    reader,
    "COALESCE(DB = DATABASE(), TRUE) AND COMMAND NOT IN ('Daemon', 'Connect') AND COMMAND NOT LIKE 'Binlog%' AND USER <> 'system user'",
  );
  const activity = sessions.map((one) => ({ ...one, isInTransaction: false, locksSchema: false }));
  return (await readPrivileges(reader))('global', 'PROCESS')
    ? known(activity)
    : partial(activity, "this account cannot see other users' sessions", activityRemedy);
}
