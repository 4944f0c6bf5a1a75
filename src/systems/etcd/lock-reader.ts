/**
 * Reads and ends etcd locks from outside, for the backend, for application tests, and for the
 * observers and interventions of scenarios. Each caller passes a connection of its own.
 */
import { expectedError, type FencepostError } from '../../base/domain/errors.ts';
import { neverAborted } from '../../base/domain/waiting.ts';
import type { EtcdConnection } from './client/connection.ts';
import { rangeFields, type KeyRange } from './client/key-range.ts';
import { leaseCall, toKey } from './client/reads.ts';
import type { EtcdKey } from './conventions/types.ts';

/** The keys of one lock in queue order, so that the first is the holder's. A limit of 0 reads all. */
export async function readQueue(
  connection: EtcdConnection,
  range: KeyRange,
  limit: number,
): Promise<readonly EtcdKey[]> {
  const request = {
    ...rangeFields(range),
    sort_target: 'Create',
    sort_order: 'Ascend',
    limit,
  } as const;
  const how = { signal: neverAborted() };
  const { kvs } = await connection.read((api, options) => api.kv.range(request, options), how);
  return kvs.map(toKey);
}

/** The remaining time, rounded down to whole seconds. Negative if the lease has ended. */
export async function readTtlMs(connection: EtcdConnection, lease: bigint): Promise<number> {
  const { ttlS } = await connection.read(leaseCall(lease), { signal: neverAborted() });
  return ttlS * 1000;
}

/** @returns the number of deleted keys, and the revision after the deletion */
export async function deleteKeys(
  connection: EtcdConnection,
  range: KeyRange,
): Promise<{ readonly deleted: number; readonly revision: bigint }> {
  const { deleted, header } = await connection.write(
    (api, options) => api.kv.deleteRange(rangeFields(range), options),
    { signal: neverAborted() },
  );
  return { deleted: Number(deleted), revision: BigInt(header.revision) };
}

/** Ends a lease and deletes its keys. @returns the failure, if any. The lease may then still expire. */
export function endLease(
  connection: EtcdConnection,
  lease: bigint,
  timeoutMs?: number,
): Promise<FencepostError | undefined> {
  const request = { ID: String(lease) };
  const how = { signal: neverAborted(), timeoutMs };
  return connection
    .write((api, options) => api.leaseClient.leaseRevoke(request, options), how)
    .then(() => undefined, expectedError);
}
