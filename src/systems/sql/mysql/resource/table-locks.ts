/** Tells whether a query would have to wait for a worker's lock on a whole table. */
import { systemCode } from '../../../../base/domain/errors.ts';
import type { SendSql } from '../../app/read-tables.ts';
import { escapeId } from '../client/connection.ts';

/** No default table lists these locks, and LOCK TABLES outlasts a commit. */
export async function locksTable(send: SendSql, threadIds: readonly number[]): Promise<boolean> {
  if (threadIds.length === 0) return false;
  // Readers also queue behind a LOCK TABLES or TRUNCATE that is still waiting.
  const waiters = await send(`SELECT 1 FROM information_schema.PROCESSLIST
    WHERE ID IN (${threadIds.join()}) AND STATE = 'Waiting for table metadata lock'`);
  if (waiters.length > 0) return true;
  for (const row of await send('SHOW OPEN TABLES WHERE In_use > 0 AND `Database` = DATABASE()'))
    if (await blocksReaders(send, row['Table'] ?? '')) return true;
  return false;
}

/** A table is also in use under a read lock, or while a statement waits for one of its rows. */
async function blocksReaders(send: SendSql, table: string): Promise<boolean> {
  try {
    // The first comment is for MariaDB, and the second for MySQL, whose minimum is a second.
    await send(`/*M! SET STATEMENT lock_wait_timeout = 0 FOR */
      SELECT /*+ SET_VAR(lock_wait_timeout = 1) */ 1 FROM ${escapeId(table, true)} LIMIT 0`);
    return false;
  } catch (error) {
    if (systemCode(error, '') === 'ER_LOCK_WAIT_TIMEOUT') return true;
    throw error;
  }
}
