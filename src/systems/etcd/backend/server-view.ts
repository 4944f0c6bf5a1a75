/** Identifies the responding member and its role. */
import { known, unknown, type Known } from '../../../domain/known.ts';
import type { ServerView } from '../../../domain/lock/lock.ts';
import { FencepostError } from '../../../domain/errors.ts';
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
    const { clusterId, memberId } = answer;
    return {
      clusterId,
      server: view(connection, known(leader === memberId ? 'leader' : 'follower')),
    };
  } catch (error) {
    if (!(error instanceof FencepostError) || error.code !== 'permission-denied') throw error;
    const role = unknown(
      'this account cannot read member status',
      'grant the root role, or use another account',
    );
    return {
      clusterId: await clusterIdBesides(connection, signal),
      server: view(connection, role),
    };
  }
}

/** Every reply header contains the cluster ID. */
async function clusterIdBesides(connection: EtcdConnection, signal: AbortSignal): Promise<string> {
  return (await connection.read(leaseCall(1n), { signal })).answer.clusterId;
}

function view(connection: EtcdConnection, role: Known<string>): ServerView {
  return { endpoint: connection.member, role };
}
