/** What creation times and connection statistics show about a hold. */
import { valueOf, type Known } from '../../../base/domain/known.ts';
import { exactly } from '../../../locks/model/times.ts';
import type { MemberConnection } from '../client/member-connection.ts';
import type { ZooKeeperChild, ZooKeeperRecord } from '../conventions/types.ts';
import type { TimeBounds } from '../../../locks/model/lock.ts';

/** ZooKeeper does not report its clock, so this uses the local one. A future time shows that they differ. */
export function ageMs(node: ZooKeeperChild | undefined): number | undefined {
  const elapsedMs = Date.now() - (node?.ctimeMs ?? Infinity);
  return elapsedMs >= 0 ? elapsedMs : undefined;
}

/** A contender gets the lock when its node is created, or later, when another node is deleted. */
export function heldRange(holder: ZooKeeperChild, record: ZooKeeperRecord): TimeBounds | undefined {
  const maxMs = ageMs(holder);
  if (maxMs === undefined) return undefined;
  // Clients can take and free a persistent node by rewriting it.
  if (holder.ephemeralOwner === 0n && holder.version > 0) return { maxMs };
  const hasNoDeletion = record.cversion === record.children.length;
  if (holder === record.node || hasNoDeletion) return exactly(maxMs);
  // If the last change of the queue was an arrival, nothing has been deleted since.
  const lastArrival = record.children.find(({ czxid }) => czxid === record.node.pzxid);
  return { minMs: lastArrival === holder ? maxMs : ageMs(lastArrival), maxMs };
}

/**
 * A lower bound of the time since a session's last request or ping. A member reports that by its
 * own monotonic clock, so its latest reply to any client stands for the present.
 */
export function silenceMs(
  sessionId: bigint,
  connections: Known<ReadonlyMap<bigint, MemberConnection>>,
): number | undefined {
  const all = valueOf(connections);
  const { lastResponseMs = 0, member } = all?.get(sessionId) ?? {};
  if (all === undefined || lastResponseMs <= 0) return undefined;
  let latestMs = lastResponseMs;
  for (const other of all.values())
    if (other.member === member) latestMs = Math.max(latestMs, other.lastResponseMs ?? 0);
  return latestMs - lastResponseMs;
}
