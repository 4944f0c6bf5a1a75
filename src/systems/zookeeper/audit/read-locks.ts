/** Reads the ACLs, folders, sessions and stranded waiters of the sampled locks. */
import { waiterCount } from '../../../locks/model/diagnosis.ts';
import { isFromTest } from '../../../locks/audit/tested-locks.ts';
import { readWatches } from '../client/members.ts';
import { withCoverage } from '../backend/coverage.ts';
import { isRefused, isNoNode, ifReadable } from '../client/errors.ts';
import type { AclEntry, ZooKeeperSession } from '../client/session.ts';
import { chrootOf } from '../client/chroot.ts';
import {
  known,
  mapKnown,
  partial,
  unknown,
  valueOf,
  type Known,
} from '../../../base/domain/known.ts';
import type { LockSnapshot } from '../../../locks/model/lock.ts';
import { stringToText, type Text } from '../../../base/domain/text.ts';
import { untilAborted, sleep } from '../../../base/domain/waiting.ts';
import type { LockFolder, SampledSession, LockQueue } from './facts.ts';
import { findLock } from '../backend/find.ts';
import { readIdentity } from '../backend/identity.ts';
import type { InspectContext } from '../backend/inspect.ts';
import { parentOf, rawPath } from '../backend/records.ts';
import { childPath } from '../lock-reader.ts';
import { toSnapshot, type Connections } from '../backend/snapshot.ts';
import { withWatches } from '../backend/watching.ts';
import type { NodeStat } from '../client/node-stat.ts';

/** ACLs are similar in most trees, so a sample is enough. */
const maxParents = 100;
const maxQueues = 20;
/** Folders with fewer children are not sampled. */
const manyChildren = 1000;
const sampledChildren = 100;
/** The interval between two polls. A new contender needs a moment to set its watch. */
const secondPollMs = 500;

export interface ParentAcl {
  readonly path: Text;
  readonly acl: readonly AclEntry[];
}

/** The parent of a lock's contenders. */
function parentPath({ ref, identity }: LockSnapshot): string {
  const own = rawPath(ref.name);
  return identity === undefined ? own : (parentOf(readIdentity(identity).path) ?? own);
}

/** Newer servers can deny reading an ACL, which makes the result partial. */
export async function readParents(
  session: ZooKeeperSession,
  locks: readonly LockSnapshot[],
): Promise<Known<readonly ParentAcl[]>> {
  const paths = [...new Set(locks.map(parentPath))];
  const found: ParentAcl[] = [];
  let refused = 0;
  for (const path of paths.slice(0, maxParents)) {
    try {
      found.push({ path: stringToText(path), acl: await session.getAcl(path) });
    } catch (error) {
      if (isRefused(error)) refused += 1;
      else if (!isNoNode(error)) throw error;
    }
  }
  const gaps = refused + Math.max(0, paths.length - maxParents);
  if (gaps === 0) return known(found);
  return partial(
    found,
    `the ACLs of ${gaps} of ${paths.length} lock parents were not read`,
    'use an account with READ or ADMIN permission on those nodes',
  );
}

/** Counts the children of each lock folder, and the empty nodes in a sample of them. */
export async function readFolders(
  session: ZooKeeperSession,
  locks: readonly LockSnapshot[],
): Promise<Known<readonly LockFolder[]>> {
  const above = new Set(locks.flatMap((lock) => parentOf(parentPath(lock)) ?? []));
  const folders: LockFolder[] = [];
  for (const path of [...above].slice(0, maxParents)) {
    const stat = await session.exists(path);
    if (stat === undefined) continue;
    const children = stat.numChildren < manyChildren ? [] : await someChildren(session, path);
    const empty = children.filter(
      (child) => child?.numChildren === 0 && child.ephemeralOwner === 0n,
    ).length;
    const sampled = children.length;
    folders.push({ path: stringToText(path), children: stat.numChildren, sampled, empty });
  }
  return known(folders);
}

/** An evenly spread sample of the children. Empty if they may not be listed. */
async function someChildren(
  session: ZooKeeperSession,
  path: string,
): Promise<readonly (NodeStat | undefined)[]> {
  const { children = [] } = (await ifReadable(session.getChildren(path))) ?? {};
  const step = Math.max(1, Math.floor(children.length / sampledChildren));
  const some = children.filter((_, index) => index % step === 0).slice(0, sampledChildren);
  return (
    (await ifReadable(Promise.all(some.map((name) => session.exists(childPath(path, name)))))) ?? []
  );
}

/** The holders' sessions and their timeouts. */
export function sessionsOf(
  locks: readonly LockSnapshot[],
  connections: Connections,
): Known<readonly SampledSession[]> {
  if (connections.kind === 'unknown') return connections;
  const ids = new Set(
    locks
      .filter((lock) => !isFromTest(lock))
      .flatMap(({ lease }) => (lease.kind === 'session' ? [lease.sessionId] : [])),
  );
  const sessions = [...ids].flatMap((id): readonly SampledSession[] => {
    const timeoutMs = connections.value.get(BigInt(id))?.timeoutMs;
    return timeoutMs === undefined ? [] : [{ id, timeoutMs }];
  });
  const unreported = ids.size - sessions.length;
  const all = [...sessions, ...locks.filter(isFromTest).flatMap(testedSession)];
  if (unreported === 0) return { ...connections, value: all };
  return partial(
    all,
    `${unreported} of ${ids.size} sessions that hold locks have no connection: they are reconnecting or expiring`,
    'audit again in a minute',
  );
}

function testedSession({ lease }: LockSnapshot): readonly SampledSession[] {
  if (lease.kind !== 'session') return [];
  const timeoutMs = valueOf(lease.timeoutMs);
  return timeoutMs === undefined ? [] : [{ id: lease.sessionId, timeoutMs }];
}

/** Finds waiters that have no watch in two polls, in up to `maxQueues` queues. */
export async function readQueues(
  context: InspectContext,
  locks: readonly LockSnapshot[],
  connections: Connections,
  signal: AbortSignal,
): Promise<Known<readonly LockQueue[]>> {
  const queues = locks.filter((lock) => waiterCount(lock) > 0);
  if (queues.length === 0) return known([]);
  const selected = queues.slice(0, maxQueues);
  const seen = await pollTwice(context, selected, connections, signal);
  if (seen.kind !== 'known' || queues.length === selected.length) return seen;
  const reason = `only ${selected.length} of ${queues.length} queues were checked`;
  return partial(seen.value, reason, 'check a specific lock with `fencepost show`');
}

interface PolledQueue extends LockQueue {
  /** Why a waiter has neither a watch that was seen nor a place in `stranded`. */
  readonly unseen: string | undefined;
}

async function pollTwice(
  context: InspectContext,
  locks: readonly LockSnapshot[],
  connections: Connections,
  signal: AbortSignal,
): Promise<Known<readonly LockQueue[]>> {
  const first = await untilAborted(poll(context, locks, connections), signal);
  if (first.kind === 'unknown' || !hasStranded(first)) return withGaps(first);
  await sleep(secondPollMs, signal);
  const again = await untilAborted(poll(context, locks, connections), signal);
  return withGaps(mapKnown(again, (later) => later.map((queue) => inBoth(queue, first.value))));
}

function inBoth(queue: PolledQueue, earlier: readonly LockQueue[]): PolledQueue {
  const before = earlier.find(({ lock }) => lock === queue.lock)?.stranded ?? [];
  const stranded = queue.stranded.filter((one) => before.includes(one));
  const hasNew = stranded.length < queue.stranded.length;
  return { ...queue, stranded, unseen: hasNew ? 'a new waiter has no watch yet' : queue.unseen };
}

/** A pass requires that the watch of every waiter was seen. */
function withGaps(queues: Known<readonly PolledQueue[]>): Known<readonly LockQueue[]> {
  if (queues.kind !== 'known') return queues;
  const gap = queues.value.find(({ unseen }) => unseen !== undefined);
  if (gap === undefined) return queues;
  return partial(
    queues.value,
    `${gap.lock}: ${gap.unseen ?? ''}`,
    'check that the queue advances with `fencepost watch`, or pass --allow-unknown Z07',
  );
}

function unseenWatch({ waiters }: LockSnapshot): string | undefined {
  if (waiters.kind !== 'exact') return 'the waiters cannot be identified';
  return waiters.list
    .map(({ watches }) => watches ?? unknown('a waiter was not checked'))
    .find((watches) => watches.kind !== 'known')?.reason;
}

async function poll(
  context: InspectContext,
  locks: readonly LockSnapshot[],
  connections: Connections,
): Promise<Known<readonly PolledQueue[]>> {
  const watches = await readWatches(context.target, context.timeoutMs);
  if (watches.kind === 'unknown') return watches;
  const queues: PolledQueue[] = [];
  for (const { ref } of locks) {
    const found = await findLock(context, ref);
    if (found === undefined) continue;
    const { record } = found.read;
    const { convention } = found.recognized;
    const snapshot = toSnapshot({
      record,
      recognized: found.recognized,
      connections,
      server: context.server,
      hiddenChildren: found.read.hidden,
      focus: undefined,
    });
    const watched = withWatches(snapshot, {
      record,
      convention,
      watches,
      chroot: chrootOf(context.target),
    });
    const stranded = watched.notes.flatMap(({ code, text }) =>
      code === 'stranded-waiter' ? [text.split(' ')[0] ?? text] : [],
    );
    if (waiterCount(watched) > 0)
      queues.push({ lock: ref.name, stranded, unseen: unseenWatch(watched) });
  }
  return withoutUnproven(context, { ...watches, value: queues });
}

/** A watch that was found is evidence. A missing one is evidence only if every member was queried. */
async function withoutUnproven(
  context: InspectContext,
  queues: Known<readonly PolledQueue[]>,
): Promise<Known<readonly PolledQueue[]>> {
  if (!hasStranded(queues)) return queues;
  const covered = await withCoverage(context, queues);
  if (covered.kind === 'known') return covered;
  return mapKnown(covered, (all) => all.map((queue) => ({ ...queue, stranded: [] })));
}

function hasStranded(queues: Known<readonly LockQueue[]>): boolean {
  return valueOf(queues)?.some(({ stranded }) => stranded.length > 0) === true;
}
