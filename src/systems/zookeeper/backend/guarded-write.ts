/**
 * Deletes or writes a node on condition that it has not been re-created. ZooKeeper compares only data versions,
 * which restart at 0. But a parent counts every child created under it, and names sequential nodes
 * by that counter. A transaction that creates a sequential marker and deletes it by its predicted
 * name therefore commits only if no child has been created since the parent was read.
 */
import { randomUUID } from 'node:crypto';
import { isNoNode, isRefused, NodeError, zooKeeperCodes } from '../client/errors.ts';
import type { ZooKeeperSession } from '../client/session.ts';
import type { TransactionOperation } from '../client/transaction.ts';
import type { NodeIdentity } from './identity.ts';
import { parentOf } from './records.ts';
import type { NodeStat } from '../client/node-stat.ts';

/** A re-created parent counts from 0 again, so a low counter is first advanced to this value. */
const minCounter = 8;
const maxAttempts = 20;

/**
 * Sends one operation on the grant's node. The node's watchers see only that operation.
 * @returns undefined if nothing was changed, because the node is gone or the guard cannot be used
 * @throws {FencepostError} BAD_VERSION or NOT_EMPTY if the node changed, or a connection error
 */
export async function guardedWrite(
  session: ZooKeeperSession,
  grant: NodeIdentity,
  operation: TransactionOperation,
  timeoutMs: number,
): Promise<{ readonly stat: NodeStat | undefined } | undefined> {
  const parent = parentOf(grant.path) ?? '/';
  for (let attempt = 0; attempt < maxAttempts; attempt += 1) {
    const counter = await readCounter(session, parent, grant);
    if (counter === undefined) return undefined;
    const isLow = counter < minCounter;
    const operations = isLow
      ? markers(parent, counter, minCounter - counter)
      : [...markers(parent, counter, 1), operation];
    try {
      const stat = await session.multi(grant.path, operations, timeoutMs);
      if (!isLow) return { stat };
    } catch (error) {
      if (isNoNode(error)) continue;
      if (isUnsupported(error)) return undefined;
      throw error;
    }
  }
  return undefined;
}

/** Whether this account can use the guard. The transaction that it sends always fails. */
export async function canGuard(
  session: ZooKeeperSession,
  { path }: NodeIdentity,
): Promise<boolean> {
  const parent = parentOf(path) ?? '/';
  try {
    await session.exists(parent);
    // No sequence number is spelled like this one.
    await session.multi(path, markers(parent, -1, 1));
  } catch (error) {
    if (isNoNode(error)) return true;
    if (!isUnsupported(error)) throw error;
  }
  return false;
}

/** An ACL or a quota forbids the marker, or the server has no transactions. */
function isUnsupported(error: unknown): boolean {
  const aboutNode: readonly number[] = [zooKeeperCodes.badVersion, zooKeeperCodes.notEmpty];
  return isRefused(error) || (error instanceof NodeError && !aboutNode.includes(error.number));
}

/** The parent's counter at a time when the grant's node existed. Undefined: unreadable, or no node. */
async function readCounter(
  session: ZooKeeperSession,
  parent: string,
  grant: NodeIdentity,
): Promise<number | undefined> {
  const [stat, node] = await Promise.all([
    session.exists(parent).catch((error: unknown) => {
      if (isRefused(error)) return undefined;
      throw error;
    }),
    session.exists(grant.path),
  ]);
  if (node?.czxid !== grant.czxid) return undefined;
  // cversion is creations plus deletions, as a signed 32-bit number.
  return stat && ((stat.cversion + stat.numChildren) >>> 0) / 2;
}

function markers(parent: string, counter: number, count: number): TransactionOperation[] {
  const prefix = `${parent === '/' ? '' : parent}/fencepost-${randomUUID()}-`;
  return Array.from({ length: count }, (_, at): TransactionOperation[] => [
    { kind: 'createSequential', path: prefix },
    { kind: 'delete', path: prefix + String(counter + at).padStart(10, '0') },
  ]).flat();
}
