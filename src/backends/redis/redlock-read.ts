/** Reads one lock on every server of a Redlock, in the same way as on a single server. */
import { FencepostError, UsageError } from '../../domain/errors.ts';
import { valueOf } from '../../domain/known.ts';
import type { LockRef } from '../../domain/lock.ts';
import { tolerated } from './errors.ts';
import { findLock, type Found, type InspectWorld } from './inspect.ts';
import type { NodeView } from './redlock-view.ts';
import { toSnapshot } from './snapshot.ts';

/** A server, or the reason why it cannot be read. */
export interface Source {
  readonly endpoint: string;
  readonly world: InspectWorld | FencepostError;
}

export interface Reading {
  readonly view: NodeView;
  readonly copy?: { readonly world: InspectWorld; readonly found: Found };
  readonly error?: FencepostError;
}

/** @throws {UsageError} if the convention is unknown or fits none of the copies */
export async function readCopies(
  sources: readonly Source[],
  ref: LockRef,
): Promise<readonly Reading[]> {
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

export async function readCopy({ endpoint, world }: Source, ref: LockRef): Promise<Reading> {
  try {
    if (world instanceof FencepostError) throw world;
    const found = await findLock(world, ref);
    if (found === undefined) return { view: { kind: 'lacks', endpoint } };
    const { record, recognised, notes } = found;
    const lock = toSnapshot(world.context, record, recognised, { notes, holder: ref.holder });
    // A counter or a queue without its lock is not a copy.
    if (record.type === 'none' && valueOf(lock.holders)?.length === 0)
      return { view: { kind: 'lacks', endpoint } };
    return { view: { kind: 'has', endpoint, lock }, copy: { world, found } };
  } catch (caught) {
    const error = tolerated(caught);
    return { view: { kind: 'unread', endpoint, why: error.message }, error };
  }
}
