/**
 * The ZooKeeper lock recipe: a queue of ephemeral sequential nodes `_c_<guid>-lock-<number>`, each
 * containing its owner token. The lowest holds the lock, and each waiter watches its predecessor.
 * The names are compatible with Curator's mutex. The GUID is derived from the owner token, so a
 * node can be found after an unanswered create. The fencing token is the czxid, because a recreated
 * parent restarts sequence numbers.
 */
import { ifPresent } from '../client/errors.ts';
import { isSessionExpired } from '../client/answers.ts';
import { notOwner } from '../../../chaos/protocol/failure.ts';
import type {
  AcquireRequest,
  Grant,
  LockProtocol,
  Reply,
  GrantReply,
} from '../../../chaos/protocol/protocol.ts';
import { textToBuffer } from '../../../base/platform/text-buffer.ts';
import {
  failure,
  isOver,
  lockPath,
  makeNodes,
  reachZooKeeper,
  tickMs,
  zooKeeperWire,
} from './client.ts';
import { contendersOf, isOf, namePrefix, type QueueNode } from './contenders.ts';
import type { LeaseSession } from './lease.ts';
import { zooKeeperInterventions } from './interventions.ts';
import { observeZooKeeperLocks } from './observer.ts';
import { busy, ZooKeeperLockClient, preventedBySessions } from './skeleton.ts';
import type { NodeStat } from '../client/node-stat.ts';

const ownNode = 'a worker deletes only its own uniquely named node';

export const zooKeeperSequential: LockProtocol = {
  id: 'zookeeper-sequential',
  title: 'ZooKeeper queue of ephemeral sequential nodes, czxid as fence',
  family: 'zookeeper',
  fenced: true,
  fenceSource: "czxid of the holder's node",
  expiryGranularityMs: tickMs,
  mutations: {
    ...preventedBySessions,
    'release-without-owner-check': { prevented: ownNode },
    'fence-does-not-grow': 'variant',
    'fence-outside-the-atomic-step': {
      prevented: 'the fencing token is the ID of the transaction that joins the queue',
    },
    'check-then-delete': { prevented: ownNode },
  },
  wire: zooKeeperWire(undefined),
  interventions: zooKeeperInterventions('queue'),
  async connect(context) {
    await reachZooKeeper(context);
    return new SequentialClient(context);
  },
  observe: (context) => observeZooKeeperLocks(context, 'queue'),
};

class SequentialClient extends ZooKeeperLockClient {
  /** Joins the queue, unless it is nonempty and `waitMs` is 0. */
  protected async contend(
    request: AcquireRequest,
    session: LeaseSession,
    deadlineMs: number,
  ): Promise<GrantReply> {
    const queue = await this.#queue(request.lock, session);
    const earlier = queue.find((contender) => isOf(contender, request.owner));
    if (earlier === undefined && queue.length > 0 && request.waitMs === 0) return busy;
    const name = earlier?.name ?? (await this.#create(request, session));
    try {
      return await this.#waitFirst(request, session, name, deadlineMs);
    } catch (error) {
      // Session expiry deletes our node. After any other error, it may still acquire the lock.
      if (isSessionExpired(error)) return { ...busy, detail: 'the session ended while waiting' };
      return { ...failure(error), outcome: 'unknown' };
    }
  }

  async #create({ lock, owner }: AcquireRequest, session: LeaseSession): Promise<string> {
    const prefix = `${lockPath(lock)}/${namePrefix(owner)}`;
    const path = await session.use((connection) =>
      connection.create(prefix, textToBuffer(owner), 'ephemeral-sequential'),
    );
    return path.slice(path.lastIndexOf('/') + 1);
  }

  /** Waits until `name` is first, or leaves the queue at the deadline. */
  async #waitFirst(
    request: AcquireRequest,
    session: LeaseSession,
    name: string,
    deadlineMs: number,
  ): Promise<GrantReply> {
    const path = lockPath(request.lock);
    const stopPinging = session.keepAlive();
    try {
      for (;;) {
        const queue = await session.persist(() => this.#queue(request.lock, session), deadlineMs);
        const at = queue.findIndex((contender) => contender.name === name);
        if (at === 0) return await this.granted(request, session, `${path}/${name}`);
        const ahead = queue[at - 1];
        if (ahead === undefined) return { ...busy, detail: "the worker's queue node was deleted" };
        const leftMs = deadlineMs - performance.now();
        if (leftMs <= 0) {
          await ifPresent(session.use((connection) => connection.remove(`${path}/${name}`, -1)));
          return busy;
        }
        const watch = () => session.watchFor(`${path}/${ahead.name}`, leftMs);
        await session.persist(watch, deadlineMs);
      }
    } finally {
      stopPinging();
    }
  }

  /** Returns the ordered contenders. Creates the lock's node if it is missing. */
  async #queue(lock: string, session: LeaseSession): Promise<readonly QueueNode[]> {
    const path = lockPath(lock);
    const node = await ifPresent(session.use((connection) => connection.getChildren(path)));
    if (node === undefined) await makeNodes(session, path);
    return contendersOf(node?.children ?? []);
  }

  protected abandon(request: AcquireRequest): void {
    this.leases.end(request);
  }

  protected async holderPath(
    { lock, owner }: AcquireRequest,
    session: LeaseSession,
  ): Promise<string | undefined> {
    const path = lockPath(lock);
    const { children } = await session.use((connection) => connection.getChildren(path));
    const [first] = contendersOf(children);
    return first !== undefined && isOf(first, owner) ? `${path}/${first.name}` : undefined;
  }

  /** No other owner can have a node of the same name. */
  protected isSameNode(): boolean {
    return true;
  }

  /** The broken variant takes the node's version, which is 0 for every grant. */
  protected fenceOf(stat: NodeStat): bigint {
    return this.context.mutation === 'fence-does-not-grow' ? BigInt(stat.version) : stat.czxid;
  }

  /**
   * Writes the node before deleting that version, so that observers can distinguish a release from
   * a forced removal.
   */
  protected async removeNode(
    lock: string,
    { owner, record }: Grant,
    session: LeaseSession,
  ): Promise<Reply<object>> {
    try {
      const data = textToBuffer(owner);
      const marked = await session.use((connection) => connection.setData(record, data, -1));
      if (marked.ephemeralOwner !== session.id) return notOwner();
      await session.use((connection) => connection.remove(record, marked.version));
      this.leases.end({ lock, owner });
      return { outcome: 'ok' };
    } catch (error) {
      if (isOver(error)) this.leases.drop({ lock, owner });
      throw error;
    }
  }
}
