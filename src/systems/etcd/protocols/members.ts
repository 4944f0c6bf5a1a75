/** Queries the roles of etcd members, and transfers leadership. */
import { EtcdConnection } from '../client/connection.ts';
import { FencepostError } from '../../../base/domain/errors.ts';
import type { Endpoint, Target } from '../../../base/domain/target.ts';
import { neverAborted } from '../../../base/domain/waiting.ts';
import { statusCall, type MemberStatus } from '../client/reads.ts';

function connectTo(target: Target, endpoint: Endpoint, timeoutMs: number): EtcdConnection {
  const alone: Target = { ...target, endpoints: [endpoint] };
  return new EtcdConnection(alone, { connectTimeoutMs: timeoutMs, requestTimeoutMs: timeoutMs });
}

async function statusOf(connection: EtcdConnection): Promise<MemberStatus | undefined> {
  const [status] = await connection.each(statusCall, {
    signal: neverAborted(),
    requireLeader: false,
  });
  return status instanceof FencepostError ? undefined : status;
}

/** Returns the member's role, or undefined if it does not reply or has no leader. */
export async function etcdRole(
  target: Target,
  endpoint: Endpoint,
  timeoutMs: number,
): Promise<'leader' | 'follower' | undefined> {
  const status = await memberStatus(target, endpoint, timeoutMs);
  if (status?.leader === undefined) return undefined;
  return status.leader === status.answer.memberId ? 'leader' : 'follower';
}

/** Undefined if the member does not reply. */
export async function memberStatus(
  target: Target,
  endpoint: Endpoint,
  timeoutMs: number,
): Promise<MemberStatus | undefined> {
  const connection = connectTo(target, endpoint, timeoutMs);
  try {
    return await statusOf(connection);
  } finally {
    connection.close();
  }
}

/**
 * Transfers leadership, like `etcdctl move-leader`.
 * @throws {FencepostError} if the leader refuses or either member does not reply
 */
export async function moveEtcdLeader(
  target: Target,
  leader: Endpoint,
  successor: Endpoint,
  timeoutMs: number,
): Promise<void> {
  const from = connectTo(target, leader, timeoutMs);
  const to = connectTo(target, successor, timeoutMs);
  try {
    const targetID = String(BigInt(`0x${(await statusOf(to))?.answer.memberId ?? '0'}`));
    await from.write((api, options) => api.maintenance.moveLeader({ targetID }, options), {
      signal: neverAborted(),
    });
  } finally {
    from.close();
    to.close();
  }
}
