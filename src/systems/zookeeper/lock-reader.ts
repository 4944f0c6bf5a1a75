/**
 * Reads and ends ZooKeeper locks from outside, for the backend, for application tests, and for the
 * observers and interventions of scenarios. Each caller passes a connection of its own.
 */
import { attach, type Attachment } from './client/attach.ts';
import type { SessionIdentity, LeanConnection } from './client/connection.ts';
import { ifPresent, isNodeError, isNoNode, isRefused, zooKeeperCodes } from './client/errors.ts';
import { isConnectionLost, isSessionExpired } from './client/answers.ts';
import type { NodeStat } from './client/node-stat.ts';

export interface LockNode {
  readonly path: string;
  readonly data: Buffer;
  readonly stat: NodeStat;
  /** The node's ACL denies reading its data, so `data` is empty. */
  readonly hidden: boolean;
}

export function childPath(parent: string, name: string): string {
  return parent === '/' ? `/${name}` : `${parent}/${name}`;
}

/** Empty if the parent does not exist. */
export async function childPaths(connection: LeanConnection, parent: string): Promise<string[]> {
  const node = await ifPresent(connection.getChildren(parent));
  return node?.children.map((name) => childPath(parent, name)) ?? [];
}

/** Returns undefined if the node does not exist. */
export async function readLockNode(
  connection: Pick<LeanConnection, 'getData' | 'exists'>,
  path: string,
): Promise<LockNode | undefined> {
  try {
    const { data, stat } = await connection.getData(path);
    return { path, data, stat, hidden: false };
  } catch (error) {
    if (isNoNode(error)) return undefined;
    if (!isRefused(error)) throw error;
    // Since 3.8.4 and 3.9.2, `exists` also requires READ. The read must then fail: the node's
    // session and czxid are unknown, and omitting it would make the next waiter the holder.
    const stat = await connection.exists(path);
    return stat && { path, data: Buffer.alloc(0), stat, hidden: true };
  }
}

/** Keeps the order of `paths`, and omits the nodes that do not exist. */
export async function readLockNodes(
  connection: LeanConnection,
  paths: readonly string[],
): Promise<readonly LockNode[]> {
  const nodes = await Promise.all(paths.map((path) => readLockNode(connection, path)));
  return nodes.filter((node) => node !== undefined);
}

/** Deletes children first, and starts again if one is created concurrently. */
export async function removeTree(connection: LeanConnection, path: string): Promise<void> {
  for (const child of await childPaths(connection, path)) await removeTree(connection, child);
  try {
    await ifPresent(connection.remove(path, -1));
  } catch (error) {
    if (!isNodeError(error, zooKeeperCodes.notEmpty)) throw error;
    await removeTree(connection, path);
  }
}

/**
 * Ends another client's session, over a second connection with its ID and password.
 * @returns false if the session may still be alive
 */
export async function closeOtherSession(
  attachment: Attachment & { readonly session: SessionIdentity },
): Promise<boolean> {
  let connection: LeanConnection | undefined;
  try {
    connection = await attach(attachment);
    await connection.closeSession();
    return true;
  } catch (error) {
    // If the owner has reconnected, this connection closes without a reply.
    if (isConnectionLost(error)) return false;
    if (isSessionExpired(error)) return true;
    throw error;
  } finally {
    connection?.drop('the session was closed');
  }
}
