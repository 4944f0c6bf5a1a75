/** Operator actions that bypass the holder: deleting its key or revoking its lease. */
import type { EtcdConnection } from '../client/connection.ts';
import {
  dropLease,
  hex,
  lockRange,
  observeTtlMs,
  openEtcdConnection,
  type EtcdLayout,
} from './client.ts';
import { rangeFields } from '../client/key-range.ts';
import type {
  Intervention,
  InterventionName,
  ServerShown,
} from '../../../chaos/protocol/protocol.ts';
import { neverAborted } from '../../../domain/waiting.ts';
import { textToBuffer } from '../../../platform/text-buffer.ts';

interface Held {
  readonly key: Buffer;
  readonly lease: bigint;
}

type Act = (connection: EtcdConnection, held: Held) => Promise<ServerShown>;

export function etcdInterventions(
  layout: EtcdLayout,
): Readonly<Partial<Record<InterventionName, Intervention>>> {
  const on =
    (act: Act): Intervention =>
    async (context, lock, owner) => {
      const connection = await openEtcdConnection(context);
      try {
        const held = (await keysOf(connection, layout, lock)).find(({ value }) =>
          value.equals(textToBuffer(owner)),
        );
        return held === undefined ? undefined : await act(connection, held);
      } finally {
        connection.close();
      }
    };
  return { 'remove-record': on(removeRecord), 'revoke-lease': on(revokeLease) };
}

async function keysOf(
  connection: EtcdConnection,
  layout: EtcdLayout,
  lock: string,
): Promise<readonly (Held & { readonly value: Buffer })[]> {
  const range = rangeFields(lockRange(layout, lock));
  const { kvs } = await connection.read((api, options) => api.kv.range(range, options), {
    signal: neverAborted(),
  });
  return kvs.map(({ key, value, lease }) => ({ key, value, lease: BigInt(lease) }));
}

async function removeRecord(
  connection: EtcdConnection,
  { key, lease }: Held,
): Promise<ServerShown> {
  const reply = await connection.write((api, options) => api.kv.deleteRange({ key }, options), {
    signal: neverAborted(),
  });
  const ttlMs = await observeTtlMs(connection, lease);
  return {
    fact: `${reply.deleted} key deleted at revision ${reply.header.revision}, its lease has ${ttlMs ?? 'no'} ms left`,
    proves: 'the key was removed while its lease was valid',
    holds: reply.deleted === '1' && ttlMs !== undefined,
  };
}

async function revokeLease(connection: EtcdConnection, { key, lease }: Held): Promise<ServerShown> {
  const before = await observeTtlMs(connection, lease);
  await dropLease(connection, lease);
  const after = await observeTtlMs(connection, lease);
  const { count } = await connection.read((api, options) => api.kv.range({ key }, options), {
    signal: neverAborted(),
  });
  return {
    fact: `lease ${hex(lease)}: TTL ${before ?? 'none'} ms before, ${after ?? 'none'} after; ${count} of its key left`,
    proves: 'the lease was revoked, and its key was deleted',
    holds: before !== undefined && after === undefined && count === '0',
  };
}
