/**
 * Deletes a holder's node or ends its session, as an operator might. Ending a session uses a second
 * connection with its ID and password. Servers derive the password from the ID alone.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { isConnectionLost, isSessionExpired } from '../client/answers.ts';
import { attach, type Attachment } from '../client/attach.ts';
import type { LeanConnection } from '../client/connection.ts';
import type { OwnerToken } from '../../../locks/model/holder.ts';
import { bytesToText } from '../../../base/domain/text.ts';
import type {
  Intervention,
  InterventionName,
  ProtocolContext,
  ServerShown,
} from '../../../chaos/protocol/protocol.ts';
import { childPaths, closeOtherSession, readLockNodes, type LockNode } from '../lock-reader.ts';
import { lockPath } from './client.ts';
import type { ZooKeeperLayout } from './follow.ts';
import { LeaseSession } from './lease.ts';

type Context = Omit<ProtocolContext, 'mutation'>;

type Act = (own: LeaseSession, held: LockNode, context: Context) => Promise<ServerShown>;

const sessionMs = 10_000;
/** The holder may reconnect before the session is closed, so retries are needed. */
const attempts = 20;
const pauseMs = 50;

export function zooKeeperInterventions(
  layout: ZooKeeperLayout,
): Readonly<Partial<Record<InterventionName, Intervention>>> {
  const on =
    (act: Act): Intervention =>
    async (context, lock, owner) => {
      const own = await LeaseSession.open(context, sessionMs);
      try {
        const held = await own.use((connection) => find(connection, layout, lockPath(lock), owner));
        return held === undefined ? undefined : await act(own, held, context);
      } finally {
        await own.close();
      }
    };
  return { 'remove-record': on(removeNode), 'expire-session': on(endSession) };
}

async function find(
  connection: LeanConnection,
  layout: ZooKeeperLayout,
  lock: string,
  owner: OwnerToken,
): Promise<LockNode | undefined> {
  const paths = layout === 'node' ? [lock] : await childPaths(connection, lock);
  return (await readLockNodes(connection, paths)).find(({ data }) => bytesToText(data) === owner);
}

/** Does not attach to the holder's session, because that would disconnect the holder. */
async function removeNode(own: LeaseSession, { path }: LockNode): Promise<ServerShown> {
  await own.use((connection) => connection.remove(path, -1));
  const gone = (await own.use((connection) => connection.exists(path))) === undefined;
  return {
    fact: `node ${gone ? 'gone' : 'still there'}`,
    proves: 'the node was removed by another client',
    holds: gone,
  };
}

async function endSession(
  own: LeaseSession,
  held: LockNode,
  context: Context,
): Promise<ServerShown> {
  const id = held.stat.ephemeralOwner;
  const session = { id, password: sessionPassword(id) };
  const attachment = { ...context, session, requestedTimeoutMs: sessionMs };
  for (let attempt = 0; attempt < attempts; attempt += 1) {
    if (await closeOtherSession(attachment)) break;
  }
  const lives = await sessionLives(attachment);
  const gone = (await own.use((connection) => connection.exists(held.path))) === undefined;
  return {
    fact: `session 0x${id.toString(16)} ${lives ? 'lives' : 'is expired'}, its node ${gone ? 'gone' : 'still there'}`,
    proves: 'the server ended the session and deleted its node',
    holds: gone && !lives,
  };
}

/** Attaches to the session, with retries: a member briefly rejects a session that it is closing. */
async function sessionLives(attachment: Attachment): Promise<boolean> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      (await attach(attachment)).drop('asked');
      return true;
    } catch (error) {
      if (isSessionExpired(error)) return false;
      if (!isConnectionLost(error) || attempt === attempts) throw error;
      await sleep(pauseMs);
    }
  }
}

const passwordBytes = 16;
const mask = (1n << 48n) - 1n;

/**
 * Reproduces java.util.Random, seeded with the session ID and a server constant.
 * @see apache/zookeeper ZooKeeperServer.generatePasswd: superSecret 0xB3415C00
 */
function sessionPassword(id: bigint): Buffer {
  let state = (BigInt.asUintN(64, id) ^ 0xb3415c00n ^ 0x5deece66dn) & mask;
  const password = Buffer.alloc(passwordBytes);
  for (let at = 0; at < passwordBytes; at += 4) {
    state = (state * 0x5deece66dn + 0xbn) & mask;
    password.writeUInt32LE(Number(state >> 16n), at);
  }
  return password;
}
