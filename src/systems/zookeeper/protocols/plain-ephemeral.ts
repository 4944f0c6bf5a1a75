/**
 * A lock that is one ephemeral node containing the owner token, with no queue or fencing token. A
 * release closes the session, which deletes only this grant's node. A delete by version would be
 * unsafe, because the next holder's node has the same name and version 0.
 */
import { isNodeError, zooKeeperCodes } from '../client/errors.ts';
import { notOwner } from '../../../chaos/protocol/failure.ts';
import { pollWhileBusy } from '../../../chaos/protocol/poll.ts';
import {
  betweenRequestsOf,
  noFence,
  type AcquireRequest,
  type Grant,
  type LockProtocol,
  type Reply,
  type GrantReply,
} from '../../../chaos/protocol/protocol.ts';
import { failure, lockPath, makeNodes, reachZooKeeper, tickMs, zooKeeperWire } from './client.ts';
import { LeaseSession } from './lease.ts';
import { zooKeeperInterventions } from './interventions.ts';
import { observeZooKeeperLocks } from './observer.ts';
import { busy, isOwnedBy, ZooKeeperLockClient, preventedBySessions } from './skeleton.ts';
import { textToBuffer } from '../../../base/platform/text-buffer.ts';
import type { NodeStat } from '../client/node-stat.ts';

export const zooKeeperPlainEphemeral: LockProtocol = {
  id: 'zookeeper-plain-ephemeral',
  title: 'one ephemeral ZooKeeper node, no fence',
  family: 'zookeeper',
  fenced: false,
  fenceSource: undefined,
  expiryGranularityMs: tickMs,
  mutations: {
    ...preventedBySessions,
    'release-without-owner-check': 'variant',
    'fence-does-not-grow': noFence,
    'fence-outside-the-atomic-step': noFence,
    'check-then-delete': 'variant',
  },
  wire: zooKeeperWire('release'),
  interventions: zooKeeperInterventions('node'),
  async connect(context) {
    await reachZooKeeper(context);
    return new PlainEphemeralClient(context);
  },
  observe: (context) => observeZooKeeperLocks(context, 'node'),
};

class PlainEphemeralClient extends ZooKeeperLockClient {
  protected async contend(request: AcquireRequest, session: LeaseSession): Promise<GrantReply> {
    await makeParent(session, lockPath(request.lock));
    const { random = Math.random } = this.context;
    return pollWhileBusy(() => this.#tryOnce(request, session), request.waitMs, random);
  }

  async #tryOnce(request: AcquireRequest, session: LeaseSession): Promise<GrantReply> {
    try {
      const path = lockPath(request.lock);
      const data = textToBuffer(request.owner);
      await session.use((connection) => connection.create(path, data, 'ephemeral'));
      return await this.granted(request, session, path);
    } catch (error) {
      const taken = isNodeError(error, zooKeeperCodes.nodeExists);
      return taken ? busy : failure(error);
    }
  }

  /** The session owns no node, and the proxy would classify closing it as a release. */
  protected abandon(request: AcquireRequest): void {
    this.leases.drop(request);
  }

  protected holderPath({ lock }: AcquireRequest): Promise<string> {
    return Promise.resolve(lockPath(lock));
  }

  protected isSameNode(stat: NodeStat, session: LeaseSession): boolean {
    return stat.ephemeralOwner === session.id;
  }

  protected fenceOf(): undefined {
    return undefined;
  }

  protected async removeNode(
    lock: string,
    { owner, record }: Grant,
    session: LeaseSession,
  ): Promise<Reply<object>> {
    if (this.context.mutation === 'release-without-owner-check') return this.#deleteByName(record);
    if (this.context.mutation === 'check-then-delete') {
      if (!(await isOwnedBy(record, owner, session))) return notOwner();
      await betweenRequestsOf(this.context)();
      return this.#deleteByName(record);
    }
    const stat = await session.use((connection) => connection.exists(record, true));
    if (stat?.ephemeralOwner !== session.id) return notOwner();
    await session.use((connection) => connection.closeSession());
    this.leases.drop({ lock, owner });
    return { outcome: 'ok' };
  }

  /** The broken variant: deletes the node in a new session, without checking its owner or version. */
  async #deleteByName(path: string): Promise<Reply<object>> {
    const session = await LeaseSession.open(this.context, tickMs);
    try {
      await session.use((connection) => connection.remove(path, -1));
      return { outcome: 'ok' };
    } finally {
      session.drop();
    }
  }
}

async function makeParent(session: LeaseSession, path: string): Promise<void> {
  const parent = path.slice(0, path.lastIndexOf('/'));
  if (parent === '') return;
  const stat = await session.use((connection) => connection.exists(parent, true));
  if (stat === undefined) await makeNodes(session, parent);
}
