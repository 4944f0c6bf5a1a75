/** Operator actions that bypass the holder: deleting its key or revoking its lease. */
import { type EtcdConnection, openEtcdConnection } from '../client/connection.ts';
import { lockRange, type EtcdLayout } from '../client/lock-calls.ts';
import { keyRange } from '../client/key-range.ts';
import type {
  Intervention,
  InterventionName,
  ServerShown,
} from '../../../chaos/protocol/protocol.ts';
import { leaseHex } from '../conventions/queue.ts';
import type { EtcdKey } from '../conventions/types.ts';
import { readQueue, deleteKeys, endLease } from '../lock-reader.ts';
import { observeTtlMs } from './observer.ts';

type Act = (connection: EtcdConnection, held: EtcdKey) => Promise<ServerShown>;

export function etcdInterventions(
  layout: EtcdLayout,
): Readonly<Partial<Record<InterventionName, Intervention>>> {
  const on =
    (act: Act): Intervention =>
    async (context, lock, owner) => {
      const connection = await openEtcdConnection(context);
      try {
        const queue = await readQueue(connection, lockRange(layout, lock), 0);
        const held = queue.find(({ value }) => value === owner);
        return held === undefined ? undefined : await act(connection, held);
      } finally {
        connection.close();
      }
    };
  return { 'remove-record': on(removeRecord), 'revoke-lease': on(revokeLease) };
}

async function removeRecord(
  connection: EtcdConnection,
  { key, lease }: EtcdKey,
): Promise<ServerShown> {
  const { deleted, revision } = await deleteKeys(connection, keyRange(key));
  const ttlMs = await observeTtlMs(connection, lease);
  return {
    fact: `${deleted} key deleted at revision ${revision}, its lease has ${ttlMs ?? 'no'} ms left`,
    proves: 'the key was removed while its lease was valid',
    holds: deleted === 1 && ttlMs !== undefined,
  };
}

async function revokeLease(
  connection: EtcdConnection,
  { key, lease }: EtcdKey,
): Promise<ServerShown> {
  const before = await observeTtlMs(connection, lease);
  await endLease(connection, lease);
  const after = await observeTtlMs(connection, lease);
  const { length: count } = await readQueue(connection, keyRange(key), 1);
  return {
    fact: `lease ${leaseHex(lease)}: TTL ${before ?? 'none'} ms before, ${after ?? 'none'} after; ${count} of its key left`,
    proves: 'the lease was revoked, and its key was deleted',
    holds: before !== undefined && after === undefined && count === 0,
  };
}
