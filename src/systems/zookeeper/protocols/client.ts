/**
 * Shared by the ZooKeeper lock clients: per-grant sessions, lock paths, failure outcomes and
 * request classification.
 */
import { isNodeError, zooKeeperCodes, isNoNode } from '../client/errors.ts';
import { definiteCodes, isConnectionLost, isSessionExpired } from '../client/answers.ts';
import { operations } from '../client/connection.ts';
import type { OwnerToken } from '../../../locks/model/holder.ts';
import { failureOf } from '../../../chaos/protocol/failure.ts';
import type {
  LostListener,
  AcquireRequest,
  ProtocolContext,
  Reply,
  WireFormat,
} from '../../../chaos/protocol/protocol.ts';
import { LeaseSession } from './lease.ts';
import { zooKeeperFraming } from '../framing.ts';
import { requireChroot } from '../client/chroot.ts';
import { expectedError } from '../../../base/domain/errors.ts';
import { retryWhile } from '../../../base/platform/retry.ts';

/** The default tick. Sessions expire at the first tick after their timeout. */
export const tickMs = 2000;

/** The node path for a scenario's lock name. */
export function lockPath(lock: string): string {
  return `/${lock}`;
}

/** @throws `error` if it is not a FencepostError */
export function failure(error: unknown): Reply<never> {
  return failureOf(error, definiteCodes);
}

/** Whether the grant's node or session is gone. */
export function isOver(error: unknown): boolean {
  return isNoNode(error) || isSessionExpired(error);
}

/** Creates `path` and any missing ancestors as empty persistent nodes. */
export async function makeNodes(session: LeaseSession, path: string): Promise<void> {
  const names = path.split('/').slice(1);
  for (const at of names.keys()) {
    const node = `/${names.slice(0, at + 1).join('/')}`;
    try {
      await session.use((connection) => connection.create(node, Buffer.alloc(0), 'persistent'));
    } catch (error) {
      if (!isNodeError(error, zooKeeperCodes.nodeExists)) throw error;
    }
  }
}

const probeTimeoutMs = 4000;

/**
 * Verifies that a member accepts sessions and that the target's chroot exists.
 * @throws {FencepostError} as `attach` does
 * @throws {TargetError} `no-chroot`
 */
export async function reachZooKeeper(context: Omit<ProtocolContext, 'mutation'>): Promise<void> {
  const session = await LeaseSession.open(context, probeTimeoutMs);
  try {
    await session.use((connection) => requireChroot(connection, context.target));
  } finally {
    await session.close();
  }
}

/** The sessions of one client: one for each owner of each lock. */
export class Leases {
  readonly #context: ProtocolContext;
  readonly #sessions = new Map<string, LeaseSession>();
  readonly #listeners: LostListener[] = [];
  readonly #ending = new Set<Promise<void>>();

  constructor(context: ProtocolContext) {
    this.#context = context;
  }

  onLost(listener: LostListener): void {
    this.#listeners.push(listener);
  }

  /** The session that this owner acquires, or acquired, the lock with. */
  find({ lock, owner }: OwnerOfLock): LeaseSession | undefined {
    return this.#sessions.get(keyOf(lock, owner));
  }

  /**
   * Reuses the owner's live session, which may own a node from an unanswered acquire. Otherwise,
   * opens a new one.
   * @throws {FencepostError} as `attach` does
   */
  async open(request: AcquireRequest): Promise<{ session: LeaseSession; isNew: boolean }> {
    const known = this.find(request);
    if (known !== undefined && (await isAlive(known))) return { session: known, isNew: false };
    const { lock, owner, leaseMs, waitMs } = request;
    const onLost = (reason: string): void => {
      for (const listener of this.#listeners) listener(lock, reason);
    };
    // A session without a node affects no lock, so an unanswered attempt can be repeated too.
    const session = await retryWhile(
      () => LeaseSession.open(this.#context, leaseMs, onLost).catch(expectedError),
      isConnectionLost,
      waitMs,
    );
    if (session instanceof Error) throw session;
    this.#sessions.set(keyOf(lock, owner), session);
    return { session, isNew: true };
  }

  /** Removes the owner's session and closes it in the background. */
  end(owner: OwnerOfLock): void {
    const session = this.#forget(owner);
    if (session === undefined) return;
    const ending = session.close().finally(() => this.#ending.delete(ending));
    this.#ending.add(ending);
  }

  /** Removes the owner's session and lets it expire. */
  drop(owner: OwnerOfLock): void {
    this.#forget(owner)?.drop();
  }

  /** Disconnects and lets every grant expire. Idempotent. */
  async close(): Promise<void> {
    for (const session of this.#sessions.values()) session.drop();
    this.#sessions.clear();
    await Promise.all(this.#ending);
  }

  #forget({ lock, owner }: OwnerOfLock): LeaseSession | undefined {
    const session = this.find({ lock, owner });
    this.#sessions.delete(keyOf(lock, owner));
    return session;
  }
}

async function isAlive(session: LeaseSession): Promise<boolean> {
  try {
    await session.use((connection) => connection.ping());
    return true;
  } catch (error) {
    if (isSessionExpired(error)) return false;
    throw error;
  }
}

interface OwnerOfLock {
  readonly lock: string;
  readonly owner: OwnerToken;
}

function keyOf(lock: string, owner: OwnerToken): string {
  return JSON.stringify([lock, owner]);
}

/**
 * Classifies a request by its opcode and last field. An ephemeral create is an acquire. Without a
 * watch, `exists` is a renewal and `getData` is a confirmation.
 * @param closing the action that closing a session represents
 */
export function zooKeeperWire(closing: 'release' | undefined): WireFormat {
  return {
    framing: zooKeeperFraming,
    requestAction({ bytes }) {
      const frame = Buffer.from(bytes);
      // A connect request has zero in place of the xid.
      if (frame.length < 12 || frame.readInt32BE(4) === 0) return undefined;
      const ephemeral = (frame.readInt32BE(frame.length - 4) & 1) === 1;
      const watches = frame.at(-1) === 1;
      switch (frame.readInt32BE(8)) {
        case operations.create:
          return ephemeral ? 'acquire' : undefined;
        case operations.delete:
          return 'release';
        case operations.exists:
          return watches ? undefined : 'renew';
        case operations.getData:
          return watches ? undefined : 'confirm';
        case operations.closeSession:
          return closing;
        default:
          return undefined;
      }
    },
  };
}
