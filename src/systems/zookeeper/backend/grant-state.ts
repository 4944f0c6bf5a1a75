/** Rereads a node to check whether the grant is unchanged or the lock has a new holder. */
import { valueOf } from '../../../base/domain/known.ts';
import type { LockSnapshot } from '../../../locks/model/lock.ts';
import { stringToText } from '../../../base/domain/text.ts';
import { isRefused, isNoNode, ifReadable } from '../client/errors.ts';
import type { ZooKeeperSession } from '../client/session.ts';
import type { FindContext } from './find.ts';
import type { NodeIdentity } from './identity.ts';
import { parentOf, readLockRecord } from './records.ts';
import type { NodeStat } from '../client/node-stat.ts';

export type GrantState =
  | { readonly kind: 'same'; readonly data: Buffer; readonly stat: NodeStat }
  | { readonly kind: 'gone' }
  | { readonly kind: 'changed'; readonly now: string }
  | { readonly kind: 'refused'; readonly reason: string; readonly remedy?: string };

/**
 * Reads the parent, then the node.
 * @throws {TargetError} if a read fails
 */
export async function readGrantState(
  { session, conventions }: FindContext,
  grant: NodeIdentity,
  seen: LockSnapshot,
): Promise<GrantState> {
  try {
    const otherParent = await readParent(session, grant);
    if (otherParent !== undefined) return otherParent;
    const { data, stat } = await session.getData(grant.path);
    return compare(grant, seen, { data, stat });
  } catch (error) {
    if (isNoNode(error)) return await afterGone({ session, conventions }, grant, seen);
    if (isRefused(error))
      return { kind: 'refused', reason: 'this account is not allowed to read the znode' };
    throw error;
  }
}

async function readParent(
  session: ZooKeeperSession,
  grant: NodeIdentity,
): Promise<GrantState | undefined> {
  if (grant.parentCzxid === undefined) return undefined;
  const parent = await session.exists(parentOf(grant.path) ?? '/');
  if (parent === undefined) return { kind: 'gone' };
  if (parent.czxid === grant.parentCzxid) return undefined;
  return {
    kind: 'refused',
    reason: `the parent znode was recreated (czxid ${grant.parentCzxid} → ${parent.czxid}): sequence numbers restarted`,
    remedy: 'run the command again',
  };
}

function compare(
  grant: NodeIdentity,
  seen: LockSnapshot,
  now: { readonly data: Buffer; readonly stat: NodeStat },
): GrantState {
  const { stat } = now;
  if (stat.czxid !== grant.czxid) {
    const what = `${namesBefore({ grant, seen })} → another node of that name, czxid ${stat.czxid}`;
    return { kind: 'changed', now: what };
  }
  if (grant.version !== undefined && stat.version !== grant.version) {
    const what = `its data has changed (version ${grant.version} → ${stat.version})`;
    return { kind: 'changed', now: what };
  }
  if (stat.numChildren > 0) {
    return {
      kind: 'refused',
      reason: `the node has ${stat.numChildren} children, so it is not a lock node and will not be deleted`,
    };
  }
  return { kind: 'same', ...now };
}

/** For an exclusive lock, a new holder means `changed` rather than `gone`. */
async function afterGone(
  { session, conventions }: FindContext,
  grant: NodeIdentity,
  seen: LockSnapshot,
): Promise<GrantState> {
  if (grant.parentCzxid === undefined || seen.mode !== 'exclusive') return { kind: 'gone' };
  // If the parent is missing or unreadable, the node is still known to be gone.
  const read = await ifReadable(readLockRecord(session, parentOf(grant.path) ?? '/'));
  if (read === undefined) return { kind: 'gone' };
  const decoded = conventions.byId(grant.convention).decode(read.record);
  const [next] = valueOf(decoded.holders) ?? [];
  if (next === undefined) return { kind: 'gone' };
  const czxid = decoded.fence.kind === 'token' ? `, czxid ${decoded.fence.token}` : '';
  return {
    kind: 'changed',
    now: `${namesBefore({ grant, seen })} → gone; ${next.record ?? ''} (${next.owner}${czxid}) holds it`,
  };
}

/** A short description of the inspected grant. */
export function namesBefore(of: {
  readonly grant: NodeIdentity;
  readonly seen: LockSnapshot;
}): string {
  const path = stringToText(of.grant.path);
  const holders = valueOf(of.seen.holders) ?? [];
  const owner = holders.find(({ record }) => record !== undefined && path.endsWith(record))?.owner;
  return `${owner ?? path} (czxid ${of.grant.czxid})`;
}
