/** Tells whether a worker's statement waits for a lock. */
import { setTimeout as delay } from 'node:timers/promises';
import { systemCode } from '../../../../base/domain/errors.ts';
import type { SendSql } from '../../app/read-tables.ts';

/** A thread that was granted such a lock keeps its state until it runs again. */
const wakeUpMs = 20;

/**
 * The tables of InnoDB's waits are up to 100 ms old, but its status text is current.
 * @returns undefined if the account may not see the waits for rows
 */
export async function isWaiting(send: SendSql, threadId: number): Promise<boolean | undefined> {
  if (await awaitsNamedLock(send, threadId)) {
    await delay(wakeUpMs);
    return awaitsNamedLock(send, threadId);
  }
  try {
    const [engine] = await send('SHOW ENGINE INNODB STATUS');
    // The part before the first transaction describes the last deadlock.
    const [, ...transactions] = (engine?.['Status'] ?? '').split('\n---TRANSACTION ');
    const own = transactions.find((text) => text.includes(` thread id ${threadId},`));
    if (own !== undefined) return own.includes('\nLOCK WAIT ');
    // MySQL omits a transaction that has only read. MariaDB does not, and skips this comment.
    const waits =
      await send(`SELECT 1 FROM DUAL WHERE false /*!80016 OR EXISTS (SELECT 1 FROM performance_schema.data_lock_waits
      WHERE REQUESTING_THREAD_ID = PS_THREAD_ID(${threadId})) */`);
    return waits.length > 0;
  } catch (error) {
    if (systemCode(error, '').endsWith('ACCESS_DENIED_ERROR')) return undefined;
    throw error;
  }
}

/** GET_LOCK, or a lock on a table. Every account sees its own threads. */
async function awaitsNamedLock(send: SendSql, threadId: number): Promise<boolean> {
  const [thread] = await send(
    `SELECT STATE FROM information_schema.PROCESSLIST WHERE ID = ${threadId}`,
  );
  return /^(?:User|Waiting for .*) lock$/.test(thread?.['STATE'] ?? '');
}
