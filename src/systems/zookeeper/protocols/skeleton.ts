/** The parts that both ZooKeeper protocols share: one session per grant, confirmation and renewal. */
import { notOwner } from '../../../chaos/protocol/failure.ts';
import type {
  GrantReply,
  AcquireRequest,
  Grant,
  LockClient,
  ProtocolContext,
  Reply,
  LostListener,
} from '../../../chaos/protocol/protocol.ts';
import type { OwnerToken } from '../../../locks/model/holder.ts';
import { bytesToText } from '../../../base/domain/text.ts';
import { failure, isOver, Leases, lockPath } from './client.ts';
import type { LeaseSession } from './lease.ts';
import type { NodeStat } from '../client/node-stat.ts';

export const busy = { outcome: 'fail', code: 'busy' } as const;
const noSession = 'this client has no session in which that owner acquired the lock';

/** The defects that sessions and ephemeral nodes rule out. */
export const preventedBySessions = {
  'renew-without-owner-check': {
    prevented: "a renewal applies to the worker's own session and cannot extend another",
  },
  'renew-re-creates': {
    prevented: 'an expired session cannot be renewed, and its node is already deleted',
  },
  'renew-drops-ttl': {
    prevented: 'the node is created as ephemeral, and a renewal cannot change that',
  },
  'expiry-in-a-second-request': { prevented: 'the node is created as ephemeral' },
} as const;

export abstract class ZooKeeperLockClient implements LockClient {
  protected readonly context: ProtocolContext;
  protected readonly leases: Leases;

  constructor(context: ProtocolContext) {
    this.context = context;
    this.leases = new Leases(context);
  }

  protected abstract contend(
    request: AcquireRequest,
    session: LeaseSession,
    deadlineMs: number,
  ): Promise<GrantReply>;
  /** Disposes of a new session whose acquire failed. */
  protected abstract abandon(request: AcquireRequest): void;
  /** The path of the holder's node. Undefined if its name shows that the owner is not the holder. */
  protected abstract holderPath(
    request: AcquireRequest,
    session: LeaseSession,
  ): Promise<string | undefined>;
  /** Whether the node at a grant's path is still the node of that grant. */
  protected abstract isSameNode(stat: NodeStat, session: LeaseSession): boolean;
  protected abstract fenceOf(stat: NodeStat): bigint | undefined;
  protected abstract removeNode(
    lock: string,
    grant: Grant,
    session: LeaseSession,
  ): Promise<Reply<object>>;

  async acquire(request: AcquireRequest): Promise<GrantReply> {
    const deadlineMs = performance.now() + request.waitMs;
    try {
      const { session, isNew } = await this.leases.open(request);
      const reply = await this.contend(request, session, deadlineMs).catch(failure);
      if (isNew && reply.outcome === 'fail') this.abandon(request);
      return reply;
    } catch (error) {
      return failure(error);
    }
  }

  /** Builds the grant and watches its node, so that the holder is notified of a loss. */
  protected async granted(
    { owner }: AcquireRequest,
    session: LeaseSession,
    record: string,
  ): Promise<GrantReply> {
    session.guard(record);
    const stat = await session.use((connection) => connection.exists(record, true));
    if (stat === undefined || !this.isSameNode(stat, session) || session.lost !== undefined) {
      session.unguard();
      return { ...busy, detail: "the worker's node was deleted" };
    }
    const { timeoutMs: grantedTtlMs, validUntilNs } = session;
    const grant = { owner, fence: this.fenceOf(stat), grantedTtlMs, validUntilNs, record };
    return { outcome: 'ok', grant };
  }

  async confirm(request: AcquireRequest): Promise<GrantReply> {
    const session = this.leases.find(request);
    if (session === undefined) return notOwner(noSession);
    try {
      await session.use((connection) => connection.sync(lockPath(request.lock)));
      const record = await this.holderPath(request, session);
      const isHolder = record !== undefined && (await isOwnedBy(record, request.owner, session));
      return isHolder ? await this.granted(request, session, record) : notOwner();
    } catch (error) {
      return holderFailure(error);
    }
  }

  /** ZooKeeper always renews a session to its negotiated timeout. */
  async renew(lock: string, grant: Grant): Promise<Reply<{ grantedTtlMs: number }>> {
    const session = this.leases.find({ lock, owner: grant.owner });
    if (session === undefined || session.lost !== undefined) return notOwner(session?.lost);
    try {
      const stat = await session.use((connection) => connection.exists(grant.record));
      if (stat !== undefined && this.isSameNode(stat, session)) {
        return { outcome: 'ok', grantedTtlMs: session.timeoutMs };
      }
      session.lose(`${grant.record} is gone`);
      return notOwner();
    } catch (error) {
      // The server drops the connection of an expired session. Only a new connection can
      // distinguish that from a network failure.
      return isOver(error) || (await session.hasRunOut()) ? notOwner() : failure(error);
    }
  }

  async release(lock: string, grant: Grant): Promise<Reply<object>> {
    const session = this.leases.find({ lock, owner: grant.owner });
    if (session === undefined) return notOwner(noSession);
    session.unguard();
    return this.removeNode(lock, grant, session).catch(holderFailure);
  }

  onLost(listener: LostListener): void {
    this.leases.onLost(listener);
  }

  close(): Promise<void> {
    return this.leases.close();
  }
}

export async function isOwnedBy(
  path: string,
  owner: OwnerToken,
  session: LeaseSession,
): Promise<boolean> {
  const { data, stat } = await session.use((connection) => connection.getData(path));
  return bytesToText(data) === owner && stat.ephemeralOwner === session.id;
}

function holderFailure(error: unknown): Reply<never> {
  return isOver(error) ? notOwner() : failure(error);
}
