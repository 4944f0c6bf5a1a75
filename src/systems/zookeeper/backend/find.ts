/** Resolves a name to a lock node, a semaphore's permits or a single contender. */
import { UsageError } from '../../../base/domain/errors.ts';
import type { LockRef } from '../../../locks/model/lock.ts';
import { stringToText, type Text } from '../../../base/domain/text.ts';
import { withWitness } from '../../../locks/conventions/witness.ts';
import type { ZooKeeperSession } from '../client/session.ts';
import { namesAt, withTurnstile } from './turnstile.ts';
import {
  declaredLock,
  forced,
  isNoLayout,
  recognize,
  unclaimed,
  type ZooKeeperConventions,
} from './recognize.ts';
import {
  nodeName,
  parentOf,
  rawPath,
  readLockRecord,
  withHolders,
  type ReadRecord,
} from './records.ts';
import type { Recognized } from './snapshot.ts';
import type { ZooKeeperConvention, ZooKeeperRecord } from '../conventions/types.ts';

export interface FindContext {
  readonly session: ZooKeeperSession;
  readonly conventions: ZooKeeperConventions;
}

export interface Found {
  readonly read: ReadRecord;
  readonly recognized: Recognized;
  /** The contender that was requested by its full path. */
  readonly focus: Text | undefined;
}

/**
 * Returns undefined if the node does not exist.
 * @throws {UsageError} if the path is invalid or the convention is unknown
 */
export async function findLock(context: FindContext, ref: LockRef): Promise<Found | undefined> {
  const path = checkedPath(ref.name);
  const permits = await byOtherName(context, ref);
  if (permits !== undefined) return complete(context, permits);
  const own = await readLockRecord(context.session, path);
  if (own === undefined) return undefined;
  const contender =
    own.record.children.length === 0 ? await asContender(context, path, ref) : undefined;
  const read = { ...own, record: await witnessed(context, own.record) };
  return complete(context, contender ?? asLock(context, read, ref));
}

export function witnessed(
  { session, conventions }: FindContext,
  record: ZooKeeperRecord,
): Promise<ZooKeeperRecord> {
  return withWitness(record, conventions.all, async (name) => {
    return (await namesAt(session, rawPath(name))) === undefined;
  });
}

async function complete({ session }: FindContext, found: Found): Promise<Found> {
  const { convention } = found.recognized;
  const { record, hidden } = await withHolders(session, found.read, convention, found.focus);
  return { ...found, read: { record: await withTurnstile(session, record, convention), hidden } };
}

/** @throws {UsageError} `bad-path` */
export function checkedPath(name: Text): string {
  const path = rawPath(name);
  if (path === '/' || /^(?:\/(?!\.\.?(?:\/|$))[^/]+)+$/.test(path)) return path;
  throw new UsageError(`"${name}" is not a node path`, {
    code: 'bad-path',
    hint: 'paths begin with /, do not end with it, and have no . or .. element, such as /locks/orders',
  });
}

/** The requested convention. IDs that mean "no convention" are ignored. */
function requested(
  { conventions }: FindContext,
  { convention }: LockRef,
): ZooKeeperConvention | undefined {
  return convention === undefined || isNoLayout(convention)
    ? undefined
    : conventions.byId(convention);
}

function named(
  context: FindContext,
  ref: LockRef,
  record: ZooKeeperRecord,
): Recognized | undefined {
  const convention = requested(context, ref);
  return convention && forced(convention, record);
}

/** Some conventions store their records in a child of the lock's path. */
async function byOtherName(context: FindContext, ref: LockRef): Promise<Found | undefined> {
  const only = requested(context, ref);
  for (const convention of only === undefined ? context.conventions.all : [only]) {
    const other = convention.pathOf?.(ref.name);
    if (other === undefined) continue;
    const path = rawPath(other);
    const names = await namesAt(context.session, path);
    if (names === undefined || names === 'refused') continue;
    const recognized =
      named(context, ref, names) ?? recognize(names, context.conventions, [convention.id]);
    if (recognized === undefined) continue;
    const read = await readLockRecord(context.session, path);
    if (read !== undefined) return { read, recognized, focus: undefined };
  }
  return undefined;
}

/** Resolves the path as a contender in its parent's queue, based on the node names. */
async function asContender(
  context: FindContext,
  path: string,
  ref: LockRef,
): Promise<Found | undefined> {
  const parent = parentOf(path);
  if (parent === undefined) return undefined;
  const names = await namesAt(context.session, parent);
  if (names === undefined || names === 'refused') return undefined;
  const recognized = named(context, ref, names) ?? recognize(names, context.conventions, undefined);
  const focus = stringToText(nodeName(path));
  if (recognized === undefined || recognized.recognition.confidence === 'low') return undefined;
  if (recognized.convention.contender(focus) === undefined) return undefined;
  const read = await readLockRecord(context.session, parent);
  return read === undefined ? undefined : { read, recognized, focus };
}

/** Retries recognition, because a previously unrecognized node may now have contenders. */
function asLock(context: FindContext, read: ReadRecord, ref: LockRef): Found {
  const [{ conventions }, { record }] = [context, read];
  const recognized =
    named(context, ref, record) ??
    declaredLock(record, conventions.isLockName, recognize(record, conventions, undefined)) ??
    unclaimed(record);
  return { read, recognized, focus: undefined };
}
