/** Matches watches to waiters. A waiter without a watch is stranded. */
import { orderContenders, predecessorsOf, type Contender } from '../conventions/queue.ts';
import { unreadWaiter, type Waiter } from '../../../locks/model/holder.ts';
import { known, unknown, valueOf, type Known } from '../../../base/domain/known.ts';
import type { LockNote, LockSnapshot } from '../../../locks/model/lock.ts';
import { stringToText, type Text } from '../../../base/domain/text.ts';
import type { Watches } from '../client/members.ts';
import { rawPath } from './records.ts';
import type { ServerWatches } from './siblings.ts';
import { childPath } from '../lock-reader.ts';
import type { ZooKeeperConvention, ZooKeeperRecord } from '../conventions/types.ts';
import { childNamed } from '../conventions/children.ts';
import { warning } from '../../../locks/model/diagnosis.ts';

export interface WatchedQueue extends ServerWatches {
  readonly record: ZooKeeperRecord;
  readonly convention: ZooKeeperConvention;
}

/** Adds each waiter's watch, and a note for each waiter without one. */
export function withWatches(snapshot: LockSnapshot, queue: WatchedQueue): LockSnapshot {
  if (snapshot.waiters.kind !== 'exact') return snapshot;
  const { watches } = queue;
  const { children, read } = contendersOf(queue);
  const ordered = orderContenders({ children }, read);
  const predecessors = predecessorsOf(ordered);
  const watchOf = watchFinder(queue);
  const stranded: LockNote[] = [];
  const list = snapshot.waiters.list.map((waiter): Waiter => {
    if (waiter.lease === unreadWaiter) return { watches: unreadWaiter, ...waiter };
    const before = predecessors.get(waiter.record);
    const seen = watchOf(childNamed(children, waiter.record)?.ephemeralOwner, before);
    const forAnyPermit = before === undefined || queue.record.turnstile === undefined;
    if (seen === 'nothing' && snapshot.mode === 'semaphore' && forAnyPermit) {
      return { watches: childrenWatched, ...waiter };
    }
    if (seen === undefined) return { watches: gapOf(watches), ...waiter };
    if (seen === 'nothing') {
      stranded.push({
        code: 'stranded-waiter',
        severity: 'warn',
        text: `${waiter.record ?? ''} has no watch, so it will not be notified of its turn`,
      });
      return { watches: nothingWatched, ...waiter };
    }
    return { watches: known(seen), ...waiter };
  });
  const notes = [...snapshot.notes, ...stranded, ...waitingHolderNotes(queue, ordered, watchOf)];
  return { ...snapshot, waiters: { ...snapshot.waiters, list }, notes };
}

/** A first contender that watches a node behind it does not know that it has the lock. */
function waitingHolderNotes(
  { record }: WatchedQueue,
  [first, ...behind]: readonly Contender[],
  watchOf: WatchFinder,
): readonly LockNote[] {
  if (first === undefined || record.turnstile !== undefined) return [];
  const { ephemeralOwner: session, name } = first.node;
  // The watch may be that of another thread, or of a cache that watches every node.
  if (behind.some(({ node }) => node.ephemeralOwner === session)) return [];
  const watched = watchOf(session, name);
  const at = behind.findIndex(({ node }) => node.name === watched);
  const awaited = behind[at];
  if (awaited === undefined) return [];
  const text = `the first contender watches ${awaited.node.name}, which waits behind it`;
  // A thread that gave up leaves its watch behind, and also a gap in the sequence numbers.
  const created = (record.cversion + record.children.length) / 2;
  const hasNobodyLeft = created - awaited.sequence === behind.length - at;
  return hasNobodyLeft
    ? [warning('wait-cycle', `${text}, so neither client has the lock`)]
    : [warning('holder-waits', `${text}, so it may not know that it has the lock`)];
}

type WatchFinder = (
  session: bigint | undefined,
  preferred: Text | undefined,
) => Text | 'nothing' | undefined;

/** If the lock has a turnstile, its waiters watch each other there. */
function contendersOf({ record, convention }: WatchedQueue): {
  readonly parent: Text;
  readonly children: ZooKeeperRecord['children'];
  readonly read: ZooKeeperConvention['contender'];
} {
  const { turnstile } = convention;
  return record.turnstile === undefined || turnstile === undefined
    ? { parent: record.path, children: record.children, read: (name) => convention.contender(name) }
    : {
        parent: record.turnstile.path,
        children: record.turnstile.children,
        read: (name) => turnstile.contender(name),
      };
}

/** A semaphore waiter that is first at the turnstile, or has no turnstile, watches all permits. */
const childrenWatched = unknown(
  "cannot check this waiter's watch, because ZooKeeper does not list child watches",
);

const nothingWatched = known('nothing' as const);

function gapOf(watches: Known<Watches>): Known<never> {
  if (watches.kind === 'known') return unknown('the znode belongs to no session');
  return unknown(watches.reason, watches.remedy);
}

/**
 * Finds a session's watch: its predecessor, another contender, the parent or nothing. The result is
 * undefined if none was found but some members did not report.
 */
function watchFinder(queue: WatchedQueue): WatchFinder {
  const { watches, chroot } = queue;
  const { parent, children } = contendersOf(queue);
  const parentPath = chroot + rawPath(parent);
  const prefix = chroot + childPath(rawPath(parent), '');
  const bySession = new Map<bigint, ReadonlySet<Text>>();
  for (const [session, paths] of valueOf(watches) ?? []) {
    const names = [...paths]
      .filter((path) => path.startsWith(prefix))
      .map((path) => stringToText(path.slice(prefix.length)))
      .filter((name) => childNamed(children, name) !== undefined);
    bySession.set(session, new Set(paths.has(parentPath) ? [...names, parent] : names));
  }
  return (session, before) => {
    if (session === undefined || session === 0n) return undefined;
    const watched = bySession.get(session);
    if (before !== undefined && watched?.has(before) === true) return before;
    const [other] = watched ?? [];
    return other ?? (watches.kind === 'known' ? 'nothing' : undefined);
  };
}
