/**
 * Writes a node on condition that it has not been re-created. ZooKeeper compares only data versions,
 * which restart at 0. But a parent counts every child created under it, and names sequential nodes
 * by that counter. A transaction that creates a sequential marker and deletes it by its predicted
 * name therefore commits only if no child has been created since the parent was read.
 */
import { randomUUID } from 'node:crypto';
import { isNodeError, isRefused, NodeError, zooKeeperCodes } from '../client/errors.ts';
import type { ZooKeeperSession } from '../client/session.ts';
import type { TransactionOperation } from '../client/transaction.ts';
import type { NodeIdentity } from './identity.ts';
import { parentOf } from './records.ts';
import type { NodeStat } from '../client/node-stat.ts';

export interface Writes {
  readonly data: Buffer;
  /** The data version that the first write expects. */
  readonly version: number;
  readonly times: number;
  readonly timeoutMs: number;
}

/** A re-created parent counts from 0 again, so a low counter is first advanced to this value. */
const minCounter = 8;
const maxAttempts = 6;
/** Keeps the transaction well below the server's default request limit of 1 MiB. */
const maxDataBytes = 16_384;

/**
 * @returns the stat after the last write, or undefined if nothing was written because the node is
 *   gone or the guard cannot be used
 * @throws {FencepostError} BAD_VERSION if the node's data changed, or a connection error
 */
export async function guardedWrite(
  session: ZooKeeperSession,
  grant: NodeIdentity,
  { data, version, times, timeoutMs }: Writes,
): Promise<NodeStat | undefined> {
  if (data.length > maxDataBytes) return undefined;
  const { path } = grant;
  const parent = parentOf(path) ?? '/';
  const writes = Array.from({ length: times }, (_, at): TransactionOperation => ({
    kind: 'setData',
    path,
    data,
    version: version + at,
  }));
  for (let attempt = 0; attempt < maxAttempts; attempt += 1) {
    const counter = await readCounter(session, parent, grant);
    if (counter === undefined) return undefined;
    const operations =
      counter < minCounter
        ? markers(parent, counter, minCounter - counter)
        : [...markers(parent, counter, 1), ...writes];
    try {
      const stat = await session.multi(path, operations, timeoutMs);
      if (stat !== undefined) return stat;
    } catch (error) {
      if (isNodeError(error, zooKeeperCodes.noNode)) continue;
      if (isUnsupported(error)) return undefined;
      throw error;
    }
  }
  return undefined;
}

/** An ACL or a quota forbids the marker, or the server has no transactions. */
function isUnsupported(error: unknown): boolean {
  return (
    isRefused(error) || (error instanceof NodeError && error.number !== zooKeeperCodes.badVersion)
  );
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
