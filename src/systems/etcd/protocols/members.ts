/** The members of an etcd cluster, each asked about itself, and the one command that moves its leader. */
import type { EtcdLink } from '../client/connection.ts';
import { FencepostError } from '../../../domain/errors.ts';
import type { Endpoint, Target } from '../../../domain/target.ts';

const never = new AbortController().signal;

async function linkTo(target: Target, endpoint: Endpoint, timeoutMs: number): Promise<EtcdLink> {
  // Loads a client that runs on other services do without.
  const { EtcdLink } = await import('../client/connection.ts');
  const alone: Target = { ...target, endpoints: [endpoint] };
  return new EtcdLink(alone, { connectTimeoutMs: timeoutMs, requestTimeoutMs: timeoutMs });
}

interface Status {
  readonly id: string;
  /** `0`: it knows none. */
  readonly leader: string;
}

async function statusOf(link: EtcdLink): Promise<Status | undefined> {
  const how = { signal: never, requireLeader: false };
  const [status] = await link.each((api, options) => api.maintenance.status(options), how);
  if (status === undefined || status instanceof FencepostError) return undefined;
  return { id: status.header.member_id, leader: status.leader };
}

/** What a member says of itself; undefined: it does not answer, or knows no leader. */
export async function etcdRole(
  target: Target,
  endpoint: Endpoint,
  timeoutMs: number,
): Promise<'leader' | 'follower' | undefined> {
  const link = await linkTo(target, endpoint, timeoutMs);
  try {
    const status = await statusOf(link);
    if (status === undefined || status.leader === '0') return undefined;
    return status.leader === status.id ? 'leader' : 'follower';
  } finally {
    link.close();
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
  const from = await linkTo(target, leader, timeoutMs);
  const to = await linkTo(target, successor, timeoutMs);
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
