/** Reads one lock on every server of a Redlock, in the same way as on a single server. */
import { FencepostError, UsageError } from '../../../../base/domain/errors.ts';
import { valueOf } from '../../../../base/domain/known.ts';
import { markMaybeData, type LockRef, type LockSnapshot } from '../../../../locks/model/lock.ts';
import { tolerated } from '../../client/errors.ts';
import { findLock, type Found, type InspectContext } from '../inspect.ts';
import { contextOf } from '../server-view.ts';
import type { NodeView } from './redlock-view.ts';
import { toSnapshot, ownersOf } from '../snapshot.ts';
import type { RedisConnection } from '../../client/connection.ts';
import type { RecordReader } from '../reader.ts';
import { isLock, type RedisConventions } from '../../conventions/recognize.ts';
import { firstGrant } from './redlock-release.ts';
import { readIdentity } from '../release/identity.ts';

export interface RedlockMember {
  readonly endpoint: string;
  readonly connection: RedisConnection;
  readonly reader: RecordReader;
}

/** A server, or the reason why it cannot be read. */
export interface Source {
  readonly endpoint: string;
  readonly context: InspectContext | FencepostError;
}

export interface MemberReading {
  readonly view: NodeView;
  readonly copy?: { readonly context: InspectContext; readonly found: Found };
  readonly error?: FencepostError;
}

/** @throws {UsageError} if the convention is unknown or fits none of the copies */
export async function readCopies(
  sources: readonly Source[],
  ref: LockRef,
): Promise<readonly MemberReading[]> {
  const readings = await Promise.all(sources.map((source) => readCopy(source, ref)));
  const keys = new Set(readings.flatMap(({ copy }) => copy?.found.record.key ?? []));
  const [first] = keys;
  if (first === undefined) {
    for (const { error } of readings) if (error instanceof UsageError) throw error;
    return readings;
  }
  // One name can refer to several keys. Only copies of the same key form one lock.
  return keys.size === 1
    ? readings
    : readCopies(sources, { ...ref, key: keys.has(ref.name) ? ref.name : first });
}

async function readCopy({ endpoint, context }: Source, ref: LockRef): Promise<MemberReading> {
  try {
    if (context instanceof FencepostError) throw context;
    const found = await findLock(context, ref);
    if (found === undefined) return { view: { kind: 'lacks', endpoint } };
    const { record, recognized, notes } = found;
    const read = toSnapshot(context.context, record, recognized, { notes, holder: ref.holder });
    const lock = mayBeData(context, found) ? markMaybeData(read) : read;
    // A counter or a queue without its lock is not a copy.
    if (record.type === 'none' && valueOf(lock.holders)?.length === 0)
      return { view: { kind: 'lacks', endpoint } };
    return { view: { kind: 'has', endpoint, lock }, copy: { context, found } };
  } catch (caught) {
    const error = tolerated(caught);
    return { view: { kind: 'unread', endpoint, why: error.message }, error };
  }
}

function mayBeData({ listing }: InspectContext, { record, recognized }: Found): boolean {
  if (listing === undefined || recognized === undefined) return false;
  return !isLock(record, recognized, listing.isLockName);
}

/** Whether the selected owner has a copy on this server now. */
export async function hasOwner(
  member: RedlockMember,
  conventions: RedisConventions,
  seen: LockSnapshot,
  signal: AbortSignal,
): Promise<boolean> {
  const { endpoint, connection: sender, reader } = member;
  const planned = firstGrant(seen)[0]?.identity;
  if (planned === undefined) return false;
  const { key } = readIdentity(planned.record, conventions).record;
  const context = { sender, reader, conventions, context: await contextOf(member, signal), signal };
  const { view, error } = await readCopy({ endpoint, context }, { ...seen.ref, key });
  if (error !== undefined) throw error;
  if (view.kind !== 'has') return false;
  const owner = seen.ref.holder ?? ownersOf(seen)[0];
  return owner === undefined
    ? view.lock.identity?.expect === planned.expect
    : ownersOf(view.lock).includes(owner);
}
