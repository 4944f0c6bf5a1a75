/**
 * A lock's path can have children that are not its contenders. Some libraries wait for them too, so
 * the first contender need not be the holder. Only its watch proves that it waits.
 */
import { valueOf, type Known } from '../../../base/domain/known.ts';
import { warning } from '../../../locks/model/diagnosis.ts';
import { blockingKeyNote } from '../../../locks/model/effect.ts';
import type { LockNote, LockSnapshot } from '../../../locks/model/lock.ts';
import type { Watches } from '../client/members.ts';
import { sequentialNodes } from '../conventions/plain.ts';
import { orderContenders, type Contender } from '../conventions/queue.ts';
import type { ZooKeeperChild, ZooKeeperConvention, ZooKeeperRecord } from '../conventions/types.ts';
import { childPath } from '../lock-reader.ts';
import { rawPath } from './records.ts';

/** The code of the note for a sibling that the holder has passed, but the next client will not. */
const siblingBeforeWaitersNote = 'key-before-waiters';
const mayWaitNote = 'holder-waits';

export interface ServerWatches {
  readonly watches: Known<Watches>;
  /** With a leading slash, or empty. Members report paths that include the chroot. */
  readonly chroot: string;
}

export interface SiblingFinding {
  /** What the first contender does. */
  readonly first: 'waits' | 'may-wait' | 'holds';
  readonly note: LockNote;
}

/** The children of a queue that its convention does not explain. */
export function siblingsOf(
  { children }: ZooKeeperRecord,
  convention: ZooKeeperConvention,
): readonly ZooKeeperChild[] {
  if (convention.turnstile !== undefined) return [];
  return children.filter(
    ({ name }) => convention.contender(name) === undefined && convention.helper?.(name) !== true,
  );
}

/** @param server undefined if the watches were not requested */
export function siblingFinding(
  record: ZooKeeperRecord,
  convention: ZooKeeperConvention,
  server: ServerWatches | undefined,
): SiblingFinding | undefined {
  const siblings = siblingsOf(record, convention);
  if (siblings.length === 0) return undefined;
  const [first] = orderContenders(record, (name) => convention.contender(name));
  if (first === undefined) return undefined;
  const isWatched = watchTest(record, first, server);
  const ahead = siblings.filter((one) => sortsBefore(one, first, convention));
  const watched = siblings.filter(isWatched);
  const blocker = ahead.find(isWatched) ?? watched.find((one) => hasLowerSequence(one, first));
  if (blocker !== undefined) {
    const others = ahead.filter((one) => one !== blocker).length;
    return hasCache(record, first, isWatched) ? mayWaitFor(blocker) : waitsFor(blocker, others);
  }
  if (ahead[0] !== undefined) return unwatched(ahead[0], server);
  // The order of an unknown library is unknown too, and its holder may watch a node of settings.
  const suspect = watched.find(
    ({ name, czxid }) => name < first.node.name || czxid < first.node.czxid,
  );
  return suspect === undefined || convention.matches(record) === 'high'
    ? undefined
    : mayWaitFor(suspect);
}

type WatchTest = (child: ZooKeeperChild) => boolean;

function watchTest(
  { path }: ZooKeeperRecord,
  { node }: Contender,
  server: ServerWatches | undefined,
): WatchTest {
  if (server === undefined) return () => false;
  const paths = valueOf(server.watches)?.get(node.ephemeralOwner);
  return ({ name }) => paths?.has(server.chroot + childPath(rawPath(path), rawPath(name))) === true;
}

/** A cache watches every node, even the session's own. So does a second thread that waits for it. */
function hasCache(
  { children }: ZooKeeperRecord,
  { node }: Contender,
  isWatched: WatchTest,
): boolean {
  const own = children.filter(({ ephemeralOwner }) => ephemeralOwner === node.ephemeralOwner);
  return own.length === 1 && isWatched(node);
}

function waitsFor({ name }: ZooKeeperChild, others: number): SiblingFinding {
  const more = others === 0 ? '' : `; other siblings that come first: ${others}`;
  const text = `the first contender watches its sibling ${name}, so clients wait until that node is deleted${more}`;
  return { first: 'waits', note: warning(blockingKeyNote, text) };
}

function mayWaitFor({ name }: ZooKeeperChild): SiblingFinding {
  return mayWait(`the first contender watches its sibling ${name}, and may be waiting for it`);
}

/** The note of a finding, in the snapshot that was built from it. */
export function siblingNoteOf({ notes, holders }: LockSnapshot): LockNote | undefined {
  const codes =
    holders.kind === 'unknown' ? [mayWaitNote] : [blockingKeyNote, siblingBeforeWaitersNote];
  return notes.find(({ code }) => codes.includes(code));
}

const notRequested: Known<Watches> = {
  kind: 'unknown',
  reason: '`fencepost show` can tell',
};

/** A sibling that was created after the grant does not affect the holder. */
function unwatched({ name }: ZooKeeperChild, server: ServerWatches | undefined): SiblingFinding {
  const watches = server?.watches ?? notRequested;
  const subject = `the sibling ${name} sorts before every contender`;
  if (watches.kind !== 'known')
    return mayWait(`${subject}, so the first may be waiting for it (${watches.reason})`);
  const text = `${subject}, so after the holder, clients wait until it is deleted`;
  return { first: 'holds', note: { code: siblingBeforeWaitersNote, severity: 'info', text } };
}

function mayWait(text: string): SiblingFinding {
  return { first: 'may-wait', note: warning(mayWaitNote, text) };
}

function sortsBefore(
  sibling: ZooKeeperChild,
  first: Contender,
  { sortKey }: ZooKeeperConvention,
): boolean {
  // A reader waits only for writers.
  if (sortKey === undefined || first.kind === 'read') return false;
  return sortKey(sibling.name) < sortKey(first.node.name);
}

/** Such a sibling is a contender of another library or recipe. */
function hasLowerSequence({ name }: ZooKeeperChild, first: Contender): boolean {
  return (sequentialNodes.contender(name)?.sequence ?? Infinity) < first.sequence;
}
