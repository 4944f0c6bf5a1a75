/** Deletes a Redis lock without its holder's knowledge, as an operator might. */
import type { Intervention } from '../../../chaos/protocol/protocol.ts';
import { connectToTarget } from '../client/routing.ts';
import { removeOwnedRecord, type RecordLayout } from '../lock-reader.ts';

export function removeRecord(layout: RecordLayout): Intervention {
  return async (context, lock, owner) => {
    const connection = await connectToTarget(context);
    try {
      const [ttlMs, deleted, left] = await removeOwnedRecord(connection, layout, lock, owner);
      if (deleted === undefined) return undefined;
      return {
        fact: `DEL answered ${String(deleted)} with ${String(ttlMs)} ms left, EXISTS then ${String(left)}`,
        proves: 'the key was removed before its lease expired',
        holds: deleted === 1n && left === 0n && typeof ttlMs === 'bigint' && ttlMs > 0n,
      };
    } finally {
      connection.close();
    }
  };
}
