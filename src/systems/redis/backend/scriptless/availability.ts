/** Finds out, without changing data, which writes are possible without a script. */
import { stringToText, type Text } from '../../../../base/domain/text.ts';
import { textToBuffer } from '../../../../base/platform/text-buffer.ts';
import type { Command, RedisConnection, RequestOptions } from '../../client/connection.ts';
import { isCommandUnavailable } from '../../client/support.ts';
import { probeDeleteIfEqual } from './conditional-delete.ts';
import { Transaction } from './transaction.ts';

async function hasTransactions(transaction: Transaction, key: Text): Promise<boolean> {
  const replies = await transaction.attempt([['WATCH', textToBuffer(key)], ['MULTI'], ['EXEC']]);
  return !replies.some(isCommandUnavailable);
}

/** Whether the commands are permitted. Access to a lock's keys is checked with its plan. */
export function scriptlessMethods(
  connection: RedisConnection,
  how: RequestOptions,
): Promise<{ readonly transaction: boolean; readonly conditionalDelete: boolean }> {
  const key = stringToText('fencepost:probe');
  return connection.withDedicatedSession(how.signal, async (session) => ({
    conditionalDelete: (await probeDeleteIfEqual(session, textToBuffer(key), how)) !== undefined,
    transaction: await hasTransactions(new Transaction(session, how), key),
  }));
}

/**
 * Queues the commands and disconnects without EXEC. Returns QUEUED or an error for each, or
 * undefined if transactions are unavailable.
 */
export function dryRun(
  connection: RedisConnection,
  key: Text,
  commands: readonly Command[],
  how: RequestOptions,
): Promise<unknown[] | undefined> {
  return connection.withDedicatedSession(how.signal, async (session) => {
    const transaction = new Transaction(session, how);
    return (await hasTransactions(transaction, key)) ? transaction.queue(key, commands) : undefined;
  });
}
