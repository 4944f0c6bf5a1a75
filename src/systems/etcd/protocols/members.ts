/** The members of an etcd cluster, each queried for its role, and the one command that moves its leader. */
import type { EtcdConnection } from '../client/connection.ts';
import { FencepostError } from '../../../domain/errors.ts';
import type { Endpoint, Target } from '../../../domain/target.ts';

const never = new AbortController().signal;

async function connectTo(
  target: Target,
  endpoint: Endpoint,
  timeoutMs: number,
): Promise<EtcdConnection> {
  // Loads a client that runs on other services do without.
  const { EtcdConnection } = await import('../client/connection.ts');
  const alone: Target = { ...target, endpoints: [endpoint] };
  return new EtcdConnection(alone, { connectTimeoutMs: timeoutMs, requestTimeoutMs: timeoutMs });
}

interface Status {
  readonly id: string;
  /** `0`: it knows none. */
  readonly leader: string;
}

async function statusOf(connection: EtcdConnection): Promise<Status | undefined> {
  const how = { signal: never, requireLeader: false };
  const [status] = await connection.each((api, options) => api.maintenance.status(options), how);
  if (status === undefined || status instanceof FencepostError) return undefined;
  return { id: status.header.member_id, leader: status.leader };
}

/** What a member says of itself; undefined: it does not answer, or knows no leader. */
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
 * Has the leader hand over to another member (`etcdctl move-leader`).
 * @throws {FencepostError} when it refuses, or one of the two does not answer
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
      signal: never,
    });
  } finally {
    from.close();
    to.close();
  }
}
