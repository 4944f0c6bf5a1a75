/** Keeps up with named locks: the children of each node and its holders, read again. */
import { FencepostError } from '../../../domain/errors.ts';
import type { LockRef } from '../../../domain/lock/lock.ts';
import type { Target } from '../../../domain/target.ts';
import { stringToText } from '../../../domain/text.ts';
import { isNodeError, isRefused, zooKeeperCodes } from '../client/errors.ts';
import type { WatchEvent } from '../client/lean-connection.ts';
import { watchTree } from '../client/tree-watch.ts';
import type { LockFollower, LockQuery } from '../../../locks/backend.ts';
import { snapshotOf, type ListContext } from './list.ts';
import type { ZooKeeperConventions } from './recognise.ts';
import { parentOf, rawPath } from './records.ts';

/** Each lock costs two requests or more: its children and its holders. */
const maxPerSecond = 250;
/** Paths whose locks are remembered. */
const maxPaths = 20_000;

interface FollowedEnsemble {
  readonly target: Target;
  readonly requestTimeoutMs: number;
  readonly context: (signal: AbortSignal) => Promise<ListContext>;
  readonly conventions: ZooKeeperConventions;
}

/**
 * One watch on the tree says which lock to reread now. It does not replace polling: which node
 * belongs to which lock is known only by reading it.
 */
export function followLocks(
  { target, requestTimeoutMs, context, conventions }: FollowedEnsemble,
  query: LockQuery,
): LockFollower {
  const refs = new Map<string, LockRef>();
  return {
    maxPerSecond,
    async listen(on, signal) {
      const event = (one: WatchEvent): void => {
        const ref = lockAt(one, refs);
        if (ref !== undefined) on.touched(ref);
      };
      try {
        await watchTree(target, requestTimeoutMs, { event, lost: on.lost }, signal);
      } catch (error) {
        // An older server, or none: the next poll says so.
        if (!(error instanceof FencepostError) || signal.aborted) throw error;
      }
      return 'nothing';
    },
    async reread(requested, signal) {
      const reading = await context(signal);
      const tally = { read: 0, others: 0, hidden: 0, holes: [] };
      if (refs.size > maxPaths) refs.clear();
      const locks = await Promise.all(
        requested.map(async (ref) => {
          const path = pathOf(ref, conventions);
          const node = await nodeAt(reading, path);
          const lock = node && (await snapshotOf(reading, node, query, tally));
          if (lock !== undefined) {
            refs.set(path, { name: lock.ref.name, convention: lock.recognition.convention });
          }
          return lock;
        }),
      );
      return locks.filter((lock) => lock !== undefined);
    },
  };
}

/** A contender has a number from its parent, which is the lock then. */
const numbered = /\d{10}$/;

/** The lock that a node belongs to; where none is known, a new node may have made one. */
function lockAt(
  { type, path }: WatchEvent,
  refs: ReadonlyMap<string, LockRef>,
): LockRef | undefined {
  const parent = parentOf(path) ?? path;
  const known = refs.get(path) ?? refs.get(parent);
  if (known !== undefined) return known;
  // The other changes are many where a tree serves more than locks.
  if (type !== 'created') return undefined;
  return { name: stringToText(numbered.test(path) ? parent : path) };
}

function pathOf({ name, convention }: LockRef, { every }: ZooKeeperConventions): string {
  return rawPath(every.find(({ id }) => id === convention)?.pathOf?.(name) ?? name);
}

async function nodeAt(
  { session }: ListContext,
  path: string,
): Promise<Parameters<typeof snapshotOf>[1] | undefined> {
  try {
    return { path, ...(await session.getChildren(path)) };
  } catch (error) {
    // As a listing: what may not be listed any more is left out.
    if (isNodeError(error, zooKeeperCodes.noNode) || isRefused(error)) return undefined;
    throw error;
  }
}
