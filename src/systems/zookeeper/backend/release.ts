/**
 * Rereads the lock and deletes only the inspected node. A name with a GUID needs one conditional
 * delete. Other names can be recreated at the same data version, so the delete is guarded by the
 * parent's counter (guarded-write.ts). Without that guard, conditional writes first raise the version
 * and confirm the czxid; they can strand a waiter, so the operator must accept them. A lock whose
 * state is in its data is released by a write instead. An unanswered request is never resent.
 */
import type { ReleaseOptions, ReleaseResult } from '../../../locks/model/release.ts';
import type { LockSnapshot } from '../../../locks/model/lock.ts';
import { FencepostError, Interrupted } from '../../../base/domain/errors.ts';
import { unknown } from '../../../base/domain/known.ts';
import type { Text } from '../../../base/domain/text.ts';
import { textToBuffer } from '../../../base/platform/text-buffer.ts';
import {
  type RefusedRelease,
  refusedRelease,
  unknownRelease,
  noRequestSent,
  alreadyGone,
  holderChanged,
} from '../../../locks/release-results.ts';
import { isNodeError, isRefused, zooKeeperCodes, isNoNode } from '../client/errors.ts';
import type { ZooKeeperSession } from '../client/session.ts';
import { guardedWrite } from './guarded-write.ts';
import { readIdentity, type NodeIdentity } from './identity.ts';
import { readGrantState, namesBefore, type GrantState } from './grant-state.ts';
import { changeBeforeDelete, impossible, noFloor } from './preview.ts';
import type { ZooKeeperConventions } from './recognize.ts';
import type { NodeStat } from '../client/node-stat.ts';

export interface ReleaseContext {
  /** Returns the current session, or a new one if it was lost. */
  readonly open: () => Promise<ZooKeeperSession>;
  readonly conventions: ZooKeeperConventions;
}

interface Act extends ReleaseContext {
  readonly session: ZooKeeperSession;
  readonly grant: NodeIdentity;
  readonly seen: LockSnapshot;
  readonly timeoutMs: number;
  readonly acceptsIncomplete: boolean;
}

/** @throws {TargetError} if the ensemble cannot be read before the release is sent */
export async function releaseNode(
  { open, conventions }: ReleaseContext,
  seen: LockSnapshot,
  how: ReleaseOptions,
  signal: AbortSignal,
): Promise<ReleaseResult> {
  const no = impossible(conventions, seen, how);
  if (no !== undefined) return refusedRelease(no.reason, no.remedy);
  if (how.fenceFloor !== undefined) return refusedRelease(noFloor.reason, noFloor.remedy);
  if (seen.identity === undefined) return refusedRelease('there is no node to release');
  const grant = readIdentity(seen.identity);
  const session = await open();
  const { timeoutMs, acceptsIncomplete = false } = how;
  const act: Act = { open, session, conventions, grant, seen, timeoutMs, acceptsIncomplete };
  const before = await readGrantState(act, grant, seen);
  if (before.kind !== 'same') return resultOfState(before, noRequestSent);
  if (signal.aborted) throw new Interrupted({ definite: true });
  const { freedBy } = conventions.byId(grant.convention);
  if (freedBy !== undefined) return free(act, freedBy, before.stat.version);
  return grant.uniqueName
    ? remove(act, before.stat.version, '')
    : guardedRemove(act, before.data, before.stat.version);
}

function resultOfState(seen: Exclude<GrantState, { kind: 'same' }>, reply: string): ReleaseResult {
  switch (seen.kind) {
    case 'gone':
      return alreadyGone(reply);
    case 'changed':
      return holderChanged(seen.now, reply);
    case 'refused':
      return refusedRelease(seen.reason, seen.remedy, reply);
  }
}

/** `before` describes earlier writes to the node, for the reply. */
async function remove(act: Act, version: number, before: string): Promise<ReleaseResult> {
  const { session, grant } = act;
  try {
    await session.remove(grant.path, version, act.timeoutMs);
  } catch (error) {
    return afterRemove(act, error, before);
  }
  return deleted(version, before);
}

function deleted(version: number, before: string): ReleaseResult {
  return {
    outcome: 'released',
    woken: unknown(
      before === ''
        ? 'ZooKeeper notifies waiters itself, and does not report how many'
        : `${changeBeforeDelete}; restart any waiter that does not proceed`,
    ),
    reply: `${before}deleted at data version ${version}`,
    fenceRaisedTo: undefined,
  };
}

/**
 * A node recreated between the writes and the delete would need this many writes to match the
 * version. Owners normally write once or twice.
 */
const raises = 16;

async function guardedRemove(act: Act, data: Buffer, version: number): Promise<ReleaseResult> {
  const { session, grant, timeoutMs } = act;
  try {
    const operation = { kind: 'delete', path: grant.path, version } as const;
    if ((await guardedWrite(session, grant, operation, timeoutMs)) !== undefined)
      return deleted(version, '');
  } catch (error) {
    return afterRemove(act, error, '');
  }
  if (!act.acceptsIncomplete) return refuseUnguarded(act);
  const written = await rereadAndWrite(act, data, version, raises);
  if ('outcome' in written) return written;
  const raised = grant.version === undefined ? grant : { ...grant, version: written.version };
  const before = `version raised to ${written.version}, `;
  return remove({ ...act, grant: raised }, written.version, before);
}

/** The transaction changed nothing: either the grant has ended, or the guard cannot be used. */
async function refuseUnguarded(act: Act): Promise<ReleaseResult> {
  const reply = 'the node was not written';
  const now = await readGrantState(act, act.grant, act.seen);
  if (now.kind !== 'same') return resultOfState(now, reply);
  return refusedRelease(
    'the transaction that deletes the node failed, because siblings are created too often, or because a quota or an ACL rejects its marker',
    `run the command again, or add --override account-may-release=REASON to write the node before it is deleted; then ${changeBeforeDelete}`,
    reply,
  );
}

/** Releases the lock by conditionally writing the library's "free" value. */
async function free(act: Act, data: Text, version: number): Promise<ReleaseResult> {
  const written = await write(act, textToBuffer(data), version);
  if ('outcome' in written) return written;
  return {
    outcome: 'released',
    woken: unknown('no notification is sent, because clients poll'),
    reply: `${data} written at data version ${written.version}`,
    fenceRaisedTo: undefined,
  };
}

/** @returns the node's stat if only the grant's own node was written */
async function write(act: Act, data: Buffer, version: number): Promise<NodeStat | ReleaseResult> {
  const { session, grant, timeoutMs } = act;
  let stat: NodeStat | undefined;
  try {
    const operation = { kind: 'setData', path: grant.path, data, version } as const;
    stat = (await guardedWrite(session, grant, operation, timeoutMs))?.stat;
  } catch (error) {
    return afterWrite(act, error);
  }
  if (stat === undefined) return rereadAndWrite(act, data, version, 1);
  return stat.czxid === grant.czxid ? stat : wroteOtherNode(act, stat, data, undefined);
}

async function rereadAndWrite(
  act: Act,
  data: Buffer,
  version: number,
  times: number,
): Promise<NodeStat | ReleaseResult> {
  const now = await readGrantState(act, act.grant, act.seen);
  if (now.kind !== 'same') return resultOfState(now, 'the node was not written');
  // Send one write first, and the rest only if it reached the right node.
  const first = await writeUnguarded(act, data, version, 1);
  return 'outcome' in first || times === 1
    ? first
    : writeUnguarded(act, data, first.version, times - 1);
}

/**
 * Pipelines `times` writes, each conditional on the previous version. A read precedes them on the
 * same connection, so that a recreated node's data can be restored.
 * @returns the node's stat if every write reached the grant's node
 */
async function writeUnguarded(
  act: Act,
  data: Buffer,
  version: number,
  times: number,
): Promise<NodeStat | ReleaseResult> {
  const { session, grant } = act;
  const versions = Array.from({ length: times }, (_, index) => version + index);
  const [reading, ...writings] = await Promise.allSettled([
    session.getData(grant.path),
    ...versions.map((at) => session.setData(grant.path, data, at, act.timeoutMs)),
  ]);
  const stats = writings.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
  const failed = writings.find((one) => one.status === 'rejected');
  const stat = stats.findLast(({ czxid }) => czxid !== grant.czxid);
  if (stat === undefined) {
    const last = stats.at(-1);
    return failed === undefined && last !== undefined ? last : afterWrite(act, failed?.reason);
  }
  const theirs =
    reading.status === 'fulfilled' && reading.value.stat.czxid === stat.czxid
      ? reading.value.data
      : undefined;
  return wroteOtherNode(act, stat, data, theirs);
}

async function wroteOtherNode(
  act: Act,
  stat: NodeStat,
  data: Buffer,
  theirs: Buffer | undefined,
): Promise<ReleaseResult> {
  const restored = await restore(act, stat, data, theirs);
  return holderChanged(
    `${namesBefore(act)} was replaced by a new node (czxid ${stat.czxid}), whose data version was raised to ${stat.version}; ${restored}`,
    `the conditional write found czxid ${stat.czxid}: nothing was deleted`,
  );
}

/** Restores a recreated node's data if our write changed it. */
async function restore(
  { session, grant, timeoutMs }: Act,
  stat: NodeStat,
  written: Buffer,
  theirs: Buffer | undefined,
): Promise<string> {
  if (theirs === undefined) {
    return 'the new node’s data was overwritten and could not be restored; check its owner';
  }
  if (theirs.equals(written)) return 'its data is unchanged';
  try {
    await session.setData(grant.path, theirs, stat.version, timeoutMs);
    return 'its original data was restored';
  } catch (error) {
    if (isNoNode(error)) return 'the node no longer exists';
    if (isNodeError(error, zooKeeperCodes.badVersion)) return 'its owner has since updated it';
    if (!(error instanceof FencepostError)) throw error;
    return `its original data could not be restored: ${error.message}`;
  }
}

/** The write failed: nothing was deleted, and no delete will be sent. */
async function afterWrite(act: Act, error: unknown): Promise<ReleaseResult> {
  if (!(error instanceof FencepostError)) throw error;
  if (error.definite) return afterAnswer(act, error, '', 'write the node');
  const doubt =
    'the write that precedes the delete got no reply, so the node was not deleted; its data version may have increased';
  const now = await rereadGrantState(act);
  if (typeof now === 'string')
    return unknownRelease(`${doubt}; it could not be read again: ${now}`, error.message);
  if (now.kind !== 'same') return resultOfState(now, `${error.message}; ${doubt}`);
  return refusedRelease(doubt, 'run the command again', error.message);
}

async function afterRemove(act: Act, error: unknown, before: string): Promise<ReleaseResult> {
  if (!(error instanceof FencepostError)) throw error;
  if (error.definite) return afterAnswer(act, error, before, 'delete below its parent');
  const now = await rereadGrantState(act);
  if (typeof now === 'string') {
    return unknownRelease(
      `the reply was lost, and the node could not be read again: ${now}`,
      error.message,
    );
  }
  return unknownRelease(`the reply was lost; ${lostReason(now)}`, error.message);
}

/** The node's state after a lost reply is inconclusive: the request may still be in flight. */
function lostReason(now: GrantState): string {
  switch (now.kind) {
    case 'same':
      return 'the node still exists, but the release request may still reach the server: check again shortly';
    case 'gone':
      return 'the node is gone, but it is unknown whether this release deleted it';
    case 'changed':
      return `the lock has a new grant (${now.now}); this release may or may not have ended the old one`;
    case 'refused':
      return now.reason;
  }
}

/** The server answered with an error: the request had no effect. */
async function afterAnswer(
  act: Act,
  error: FencepostError,
  before: string,
  right: string,
): Promise<ReleaseResult> {
  const reply = `${before}${error.message}`;
  const raised = before === '' ? '' : `; ${before}nothing was deleted`;
  if (isRefused(error)) return { ...noRight(right, raised), reply };
  if (isNodeError(error, zooKeeperCodes.notEmpty)) {
    return refusedRelease(`the node was not deleted, because it has children${raised}`, reply);
  }
  const stale = isNodeError(error, zooKeeperCodes.badVersion) || isNoNode(error);
  if (!stale) return { ...refusedRelease(`${error.message}${raised}`), reply };
  const now = await readGrantState(act, act.grant, act.seen);
  if (now.kind !== 'same') return resultOfState(now, reply);
  return holderChanged(`${namesBefore(act)}: its data was modified concurrently${raised}`, reply);
}

function noRight(right: string, raised: string): RefusedRelease {
  return refusedRelease(
    `this account cannot ${right}${raised}`,
    'connect with an account that the node’s ACL allows',
  );
}

/** Uses a new session, because a lost reply ends the old one. Returns a message on failure. */
async function rereadGrantState(act: Act): Promise<GrantState | string> {
  try {
    return await readGrantState({ ...act, session: await act.open() }, act.grant, act.seen);
  } catch (error) {
    if (error instanceof FencepostError) return error.message;
    throw error;
  }
}
