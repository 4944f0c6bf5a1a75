/** Queries the roles of etcd members, and transfers leadership. */
import type { EtcdConnection } from '../client/connection.ts';
import { FencepostError } from '../../../domain/errors.ts';
import type { Endpoint, Target } from '../../../domain/target.ts';
import { neverAborted } from '../../../domain/waiting.ts';

async function connectTo(
  target: Target,
  endpoint: Endpoint,
  timeoutMs: number,
): Promise<EtcdConnection> {
  // Loaded lazily, because runs on other services do not need the client.
  const { EtcdConnection } = await import('../client/connection.ts');
  const alone: Target = { ...target, endpoints: [endpoint] };
  return new EtcdConnection(alone, { connectTimeoutMs: timeoutMs, requestTimeoutMs: timeoutMs });
}

interface Status {
  readonly id: string;
  /** `0` if the member has no leader. */
  readonly leader: string;
}

async function statusOf(connection: EtcdConnection): Promise<Status | undefined> {
  const how = { signal: neverAborted(), requireLeader: false };
  const [status] = await connection.each((api, options) => api.maintenance.status(options), how);
  if (status === undefined || status instanceof FencepostError) return undefined;
  return { id: status.header.member_id, leader: status.leader };
}

/** Returns the member's role, or undefined if it does not reply or has no leader. */
export async function etcdRole(
  target: Target,
  endpoint: Endpoint,
  timeoutMs: number,
): Promise<'leader' | 'follower' | undefined> {
  const connection = await connectTo(target, endpoint, timeoutMs);
  try {
    const status = await statusOf(connection);
    if (status === undefined || status.leader === '0') return undefined;
    return status.leader === status.id ? 'leader' : 'follower';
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
  const from = await connectTo(target, leader, timeoutMs);
  const to = await connectTo(target, successor, timeoutMs);
  try {
    const targetID = (await statusOf(to))?.id ?? '0';
    await from.write((api, options) => api.maintenance.moveLeader({ targetID }, options), {
      signal: neverAborted(),
    });
  } finally {
    from.close();
    to.close();
  }
}
