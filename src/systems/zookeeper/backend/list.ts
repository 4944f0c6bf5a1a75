/**
 * Lists locks by walking the tree, with one request per parent. By default, only holders are read
 * and waiters are counted by name.
 */
import { Interrupted } from '../../../base/domain/errors.ts';
import type { LockQuery, ListTally } from '../../../locks/backend.ts';
import { sequentialNodes } from '../conventions/plain.ts';
import { plainPersistent } from '../conventions/plain-ephemeral.ts';
import { globMatcher } from '../../../base/domain/glob.ts';
import { valueOf, unknown } from '../../../base/domain/known.ts';
import { isCompleteQueue } from '../../../locks/model/holder.ts';
import {
  markMaybeData,
  unrecognized,
  type LockSnapshot,
  type ServerView,
} from '../../../locks/model/lock.ts';
import { stringToText, type Text } from '../../../base/domain/text.ts';
import type { ZooKeeperSession } from '../client/session.ts';
import { isRefused, ifReadable } from '../client/errors.ts';
import { witnessed } from './find.ts';
import { isTurnstile, withTurnstile, withTurnstileNames } from './turnstile.ts';
import { declaredLock, recognize, unclaimed, type ZooKeeperConventions } from './recognize.ts';
import {
  bareRecord,
  firstChildren,
  nodeName,
  rawPath,
  readLockRecord,
  toChild,
  withChildren,
  withHolders,
  type ReadRecord,
} from './records.ts';
import { childPath } from '../lock-reader.ts';
import { toSnapshot, type Recognized } from './snapshot.ts';
import { walk, walkConcurrency, type WalkedNode } from './tree.ts';
import type { ZooKeeperChild, ZooKeeperConvention, ZooKeeperRecord } from '../conventions/types.ts';
import { countOther, listsPossible, type OtherSigns } from '../../../locks/tally.ts';
import { isLockChild, lockChildren } from '../conventions/lock-children.ts';
import { scopeOf } from './scope.ts';
import { siblingsOf, type ServerWatches } from './siblings.ts';

export interface ListContext {
  readonly session: ZooKeeperSession;
  readonly server: ServerView;
  readonly conventions: ZooKeeperConventions;
  readonly admit: () => Promise<void>;
  /** Called only for a lock that has other children than its contenders. */
  readonly readWatches?: (() => Promise<ServerWatches>) | undefined;
}

/** Further unreadable paths are only counted. */
const maxNamedPaths = 10;
const serverNodes = ['/zookeeper/config', '/zookeeper/quota'];
const noData = Buffer.alloc(0);
const noConnections = unknown(
  '`fencepost ls` does not query client connections',
  'run `fencepost show NAME` to query it',
);

/** Locks below the pattern's fixed part. The tally is updated as nodes are read. */
export async function* listLocks(
  context: ListContext,
  query: LockQuery,
  tally: ListTally,
  signal: AbortSignal,
): AsyncGenerator<LockSnapshot> {
  const isContender = contenderTest(context.conventions);
  const scope = await scopeOf(context, query.pattern);
  const nodes = walk(
    context.session,
    {
      root: scope.root,
      descend: (parent, child) =>
        scope.includes(childPath(parent.path, child)) &&
        !isContender(child, parent) &&
        !serverNodes.includes(childPath(parent.path, child)),
      onHidden: (path) => {
        tally.hidden += 1;
        tally.outOfReach ??= [];
        if (tally.outOfReach.length < maxNamedPaths)
          tally.outOfReach.push(`this account cannot list ${stringToText(path)}`);
      },
      admit: context.admit,
    },
    signal,
  );
  const pending: Promise<LockSnapshot | undefined>[] = [];
  for await (const node of nodes) {
    if (signal.aborted) throw new Interrupted({ definite: true });
    // Every server has this folder. It counts only if an application uses it.
    if (node.path === '/zookeeper' && node.children.length <= serverNodes.length) continue;
    tally.read += 1 + node.children.filter((child) => isContender(child, node)).length;
    if (!wanted(context, node, query) || contendsAbove(context, node, query)) continue;
    const snapshot = snapshotOf(context, node, query, tally);
    // Avoid an unhandled rejection if the consumer stops early. Awaiting still throws.
    snapshot.catch(() => undefined);
    pending.push(snapshot);
    if (pending.length >= walkConcurrency) {
      const lock = await pending.shift();
      if (lock !== undefined) yield lock;
    }
  }
  for (const one of pending) {
    const lock = await one;
    if (lock !== undefined) yield lock;
  }
}

/**
 * Recognizes contenders by name. Generic sequential nodes are excluded: they depend on the parent.
 */
function contenderTest({
  all,
}: ZooKeeperConventions): (name: string, parent: WalkedNode) => boolean {
  const specific = all.filter((one) => one !== sequentialNodes && one !== lockChildren);
  return (name, { stat }) => {
    const text = stringToText(name);
    return (
      specific.some(
        (convention) =>
          convention.contender(text) !== undefined || convention.helper?.(text) === true,
      ) ||
      (all.includes(lockChildren) && isLockChild(text, stat.cversion))
    );
  };
}

/** Whether the pattern matches the node's path or its lock name. */
function wanted({ conventions }: ListContext, node: WalkedNode, { pattern }: LockQuery): boolean {
  if (pattern === undefined) return true;
  const { path, children } = node;
  const isContender = contenderTest(conventions);
  const matches = globMatcher([pattern]);
  const text = stringToText(path);
  // `/locks/a/*` matches every contender of the lock `/locks/a`.
  if (matches(stringToText(`${path}/`)) && children.some((child) => isContender(child, node)))
    return true;
  return matches(text) || conventions.all.some((one) => isNamed(one.nameOf?.(text), matches));
}

/** Whether the node is already listed as a sequential contender of its parent. */
function contendsAbove(
  context: ListContext,
  { path, stat }: WalkedNode,
  query: LockQuery,
): boolean {
  const { lockPatterns, conventions } = query;
  const name = stringToText(nodeName(path));
  if (stat.ephemeralOwner === 0n || sequentialNodes.contender(name) === undefined) return false;
  if (conventions?.includes(sequentialNodes.id) === false) return false;
  const parent = stringToText(path.slice(0, path.lastIndexOf('/')));
  return listsPossible(query, parent) || context.conventions.lockNames(lockPatterns)(parent, true);
}

function isNamed(name: Text | undefined, matches: (name: Text) => boolean): boolean {
  return name !== undefined && matches(name);
}

function otherSigns(
  { conventions }: ListContext,
  node: WalkedNode,
  record: ZooKeeperRecord,
  query: LockQuery,
): OtherSigns {
  return {
    // An empty persistent node may be the parent of a free lock.
    isLockName: node.stat.dataLength > 0 && conventions.lockNames(query.lockPatterns)(record.path),
    isClaimed: recognize(record, conventions, undefined) !== undefined,
    isSought: query.isSought?.(record.path),
  };
}

/** Returns the lock at a node, if it matches the query. */
export async function snapshotOf(
  context: ListContext,
  node: WalkedNode,
  query: LockQuery,
  tally: ListTally,
): Promise<LockSnapshot | undefined> {
  const { session, conventions } = context;
  const seen = await readAsNeeded(context, node);
  if (seen === undefined) return undefined;
  const recognized = claim(conventions, seen.record, query);
  if (recognized === undefined) {
    // A node with children is a folder, not a record.
    if (seen.record.node.ephemeralOwner === 0n && node.children.length > 0) return undefined;
    countOther(tally, seen.record.path, otherSigns(context, node, seen.record, query));
    return query.all ? plainNode(context, seen.record) : undefined;
  }
  if (await isTurnstile(session, seen.record.path, conventions)) return undefined;
  const { record, hidden } = await readContenders(
    session,
    seen,
    recognized,
    readsWaiters(node, query, tally),
  );
  tally.hidden += hidden;
  const needsWatches =
    context.readWatches !== undefined && siblingsOf(record, recognized.convention).length > 0;
  const lock = toSnapshot({
    record,
    recognized,
    watches: needsWatches ? await context.readWatches() : undefined,
    connections: noConnections,
    server: context.server,
    countsWaiters: query.withWaiterSessions !== true,
    hiddenChildren: hidden,
    focus: undefined,
  });
  const maybeData =
    listsPossible(query, seen.record.path) &&
    claim(conventions, seen.record, { ...query, all: false, isSought: undefined }) === undefined;
  return withWaiterCount(maybeData ? markMaybeData(lock) : lock, query);
}

const shortQueue = 10;
/** A larger listing reads only the holders from here on. */
const maxNodesWithQueues = 1000;

function readsWaiters({ children }: WalkedNode, query: LockQuery, { read }: ListTally): boolean {
  return (
    query.withWaiterSessions === true ||
    (query.withShortQueues === true && children.length <= shortQueue && read <= maxNodesWithQueues)
  );
}

async function readContenders(
  session: ZooKeeperSession,
  seen: Seen,
  recognized: Recognized,
  withWaiterSessions: boolean,
): Promise<ReadRecord> {
  const { convention } = recognized;
  const readsFront = withWaiterSessions && !seen.complete && seen.record.children.length > 1;
  const known = seen.complete ? seen : { record: seen.record, hidden: 0 };
  const front = readsFront ? await withChildren(session, known, firstChildren(seen.record)) : known;
  const { record, hidden } = await withHolders(session, front, convention);
  const node = seen.complete ? record.node : await readOwnNode(session, seen.record, convention);
  const addTurnstile = withWaiterSessions ? withTurnstile : withTurnstileNames;
  return { record: await addTurnstile(session, { ...record, node }, convention), hidden };
}

function withWaiterCount(snapshot: LockSnapshot, query: LockQuery): LockSnapshot {
  const { waiters } = snapshot;
  if (waiters.kind !== 'exact' || query.withWaiterSessions === true) return snapshot;
  return {
    ...snapshot,
    waiters: {
      kind: 'count',
      count: waiters.list.length,
      source: 'names of the children',
      ...(isCompleteQueue(waiters) && { isComplete: true }),
    },
  };
}

interface Seen extends ReadRecord {
  /** The data of the node and of its first children was read. */
  readonly complete: boolean;
}

/** Most conventions need only names. Reads the data if any convention requires it. */
async function readAsNeeded(
  { session, conventions }: ListContext,
  node: WalkedNode,
): Promise<Seen | undefined> {
  const bare = await witnessed(
    { session, conventions },
    bareRecord(node.path, node.children, { data: noData, stat: node.stat }),
  );
  const names: Seen = { record: bare, hidden: 0, complete: false };
  if (!conventions.all.some((convention) => convention.needsData?.(bare) === true)) return names;
  try {
    const read = await readLockRecord(session, node.path);
    return read === undefined ? undefined : { ...read, complete: true };
  } catch (error) {
    // The node's data may be unreadable even though its children were listed.
    if (isRefused(error)) return { ...names, hidden: 1 };
    throw error;
  }
}

function plainNode({ server }: ListContext, record: ZooKeeperRecord): LockSnapshot {
  return toSnapshot({
    record,
    recognized: unclaimed(record),
    connections: noConnections,
    server,
    hiddenChildren: 0,
    focus: undefined,
  });
}

/** A low-confidence match requires a lock-like name, unless the query asks for possible locks. */
function claim(
  conventions: ZooKeeperConventions,
  record: ZooKeeperRecord,
  query: LockQuery,
): Recognized | undefined {
  // Every claim below rests on the node's structure, which supports an ambiguous name.
  const isLockName = conventions.lockNames(query.lockPatterns);
  const named = isLockName(record.path, true);
  const recognized = recognize(record, conventions, query.conventions);
  const found =
    query.conventions === undefined ? declaredLock(record, isLockName, recognized) : recognized;
  if (found !== undefined) {
    const isSupported = named && found.convention !== plainPersistent;
    return found.recognition.confidence !== 'low' ||
      isSupported ||
      listsPossible(query, record.path)
      ? found
      : undefined;
  }
  return query.conventions === undefined ? emptyFolder(record, query, named) : undefined;
}

function emptyFolder(
  record: ZooKeeperRecord,
  { all, withEmptyFolders = false }: LockQuery,
  hasLockName: boolean,
): Recognized | undefined {
  const folder = unclaimed(record);
  const isWanted = all || (hasLockName && withEmptyFolders);
  return isWanted && folder.recognition.convention !== unrecognized ? folder : undefined;
}

/** Reads the node's own data, if the node is the holder. */
async function readOwnNode(
  session: ZooKeeperSession,
  bare: ZooKeeperRecord,
  convention: ZooKeeperConvention,
): Promise<ZooKeeperChild> {
  const holders = bare.children.length === 0 ? valueOf(convention.decode(bare).holders) : [];
  if (holders?.some(({ record }) => record === bare.node.name) !== true) return bare.node;
  const path = rawPath(bare.path);
  const node = await ifReadable(session.getData(path));
  // If the node is now missing or unreadable, keep the walk's result.
  return node === undefined ? bare.node : toChild(nodeName(path), node.data, node.stat);
}
