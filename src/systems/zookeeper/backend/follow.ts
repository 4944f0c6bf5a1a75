/** Follows locks by rereading their children and holders. */
import { FencepostError } from '../../../base/domain/errors.ts';
import type { LockRef } from '../../../locks/model/lock.ts';
import type { Target } from '../../../base/domain/target.ts';
import { stringToText } from '../../../base/domain/text.ts';
import { ifReadable } from '../client/errors.ts';
import type { WatchEvent } from '../client/connection.ts';
import { watchTree } from '../client/tree-watch.ts';
import type { LockFollower, LockQuery } from '../../../locks/backend.ts';
import { snapshotOf, type ListContext } from './list.ts';
import type { ZooKeeperConventions } from './recognize.ts';
import { parentOf, rawPath } from './records.ts';

/** Each lock costs two requests or more: its children and its holders. */
const maxPerSecond = 250;
/** The maximum size of the path-to-lock cache. */
const maxPaths = 20_000;

interface FollowedEnsemble {
  readonly target: Target;
  readonly requestTimeoutMs: number;
  readonly context: (signal: AbortSignal) => Promise<ListContext>;
  readonly conventions: ZooKeeperConventions;
}

/**
 * A recursive watch triggers immediate rereads. Polling is still required, because only a read
 * shows which lock a node belongs to.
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
        // Every creation is reported, and so is every change among the children of a known lock.
        if (ref !== undefined) on.touched(ref, true);
      };
      try {
        await watchTree(target, requestTimeoutMs, { event, lost: on.lost }, signal);
      } catch (error) {
        // The server is too old or unreachable. The next poll reports a connection failure.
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
          // Omit missing and unreadable nodes, as a listing does.
          const node = await ifReadable(reading.session.getChildren(path));
          const lock = node && (await snapshotOf(reading, { path, ...node }, query, tally));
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

/** A sequence suffix marks a contender, whose parent is the lock. */
const numbered = /\d{10}$/;

/** The lock affected by an event. A newly created node may be a new lock. */
function lockAt(
  { type, path }: WatchEvent,
  refs: ReadonlyMap<string, LockRef>,
): LockRef | undefined {
  const parent = parentOf(path) ?? path;
  const known = refs.get(path) ?? refs.get(parent);
  if (known !== undefined) return known;
  // Ignore other events, which are frequent in trees that also store application data.
  if (type !== 'created') return undefined;
  return { name: stringToText(numbered.test(path) ? parent : path) };
}

function pathOf({ name, convention }: LockRef, { every }: ZooKeeperConventions): string {
  return rawPath(every.find(({ id }) => id === convention)?.pathOf?.(name) ?? name);
}
