/** Identifies the responding member and its role. */
import { known, unknown } from '../../../base/domain/known.ts';
import { FencepostError } from '../../../base/domain/errors.ts';
import type { EtcdConnection } from '../client/connection.ts';
import { leaseCall, statusCall } from '../client/reads.ts';
import type { SnapshotContext } from './snapshot.ts';

/**
 * Queries the current member for its status.
 * @throws {FencepostError} if no member is usable
 */
export async function readServerView(
  connection: EtcdConnection,
  signal: AbortSignal,
): Promise<SnapshotContext> {
  try {
    const { answer, leader } = await connection.read(statusCall, { signal });
    const role = known(leader === answer.memberId ? 'leader' : 'follower');
    return { clusterId: answer.clusterId, server: { endpoint: connection.member, role } };
  } catch (error) {
    if (!(error instanceof FencepostError) || error.code !== 'permission-denied') throw error;
    const role = unknown(
      'this account cannot read member status',
      'grant the root role, or use another account',
    );
    // Every reply header contains the cluster ID.
    const { answer } = await connection.read(leaseCall(1n), { signal });
    return { clusterId: answer.clusterId, server: { endpoint: connection.member, role } };
  }
}
