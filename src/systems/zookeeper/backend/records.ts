/** Reads one parent with its children into the record that conventions decode. */
import pLimit, { type LimitFunction } from 'p-limit';
import { valueOf } from '../../../base/domain/known.ts';
import { maxDetailedWaiters } from '../../../locks/model/holder.ts';
import { bytesToText, stringToText, textToBytes, type Text } from '../../../base/domain/text.ts';
import type { ZooKeeperSession } from '../client/session.ts';
import { isNoNode } from '../client/errors.ts';
import { inSequenceOrder, parseSequence } from '../conventions/sequence.ts';
import type { ZooKeeperChild, ZooKeeperConvention, ZooKeeperRecord } from '../conventions/types.ts';
import type { NodeStat } from '../client/node-stat.ts';
import { childPath, readLockNode } from '../lock-reader.ts';

/** Node data is only a hint, so it is truncated to this size. */
const maxDataBytes = 1024;

/** The unescaped path. Decoding is lossless because node names are UTF-8. */
export function rawPath(path: Text): string {
  return new TextDecoder().decode(textToBytes(path));
}

/** Last element of a path. */
export function nodeName(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1);
}

/** Undefined for the root. */
export function parentOf(path: string): string | undefined {
  if (path === '/') return undefined;
  const at = path.lastIndexOf('/');
  return at === 0 ? '/' : path.slice(0, at);
}

export function toChild(name: string, data: Buffer, stat: NodeStat): ZooKeeperChild {
  return {
    name: stringToText(name),
    data: bytesToText(data.subarray(0, maxDataBytes)),
    dataBytes: stat.dataLength,
    czxid: stat.czxid,
    ctimeMs: stat.ctimeMs,
    pzxid: stat.pzxid,
    version: stat.version,
    ephemeralOwner: stat.ephemeralOwner,
  };
}

export interface ReadRecord {
  readonly record: ZooKeeperRecord;
  /** The number of children with readable metadata but unreadable data. */
  readonly hidden: number;
}

/**
 * Reads the parent and its first children, omitting concurrently deleted ones. The others have only names.
 * @returns undefined if the parent does not exist
 * @throws {PermissionError} if listing the children or reading a child's metadata is denied
 */
export async function readLockRecord(
  session: ZooKeeperSession,
  path: string,
): Promise<ReadRecord | undefined> {
  try {
    const { children, stat } = await session.getChildren(path);
    const { data } = await session.getData(path);
    const bare = bareRecord(path, children, { data, stat });
    const read = await withChildren(session, { record: bare, hidden: 0 }, firstChildren(bare));
    return { ...read, record: { ...read.record, readAtMs: Date.now() } };
  } catch (error) {
    if (isNoNode(error)) return undefined;
    throw error;
  }
}

/** The front of the queue, and as many of the children that have no sequence number. */
export function firstChildren({ children }: ZooKeeperRecord): readonly Text[] {
  const max = 1 + maxDetailedWaiters;
  const names = children.map(({ name }) => name);
  if (names.length <= max) return names;
  const all = names.map((name) => ({ name, sequence: parseSequence(name.slice(-10)) ?? -1 }));
  const queue = inSequenceOrder(all.filter(({ sequence }) => sequence >= 0));
  const others = all.filter(({ sequence }) => sequence < 0);
  return [...queue.slice(0, max), ...others.slice(0, max)].map(({ name }) => name);
}

/** Reads the holders and `focus`. If they have disappeared since they were listed, reads their successors. */
export async function withHolders(
  session: ZooKeeperSession,
  first: ReadRecord,
  convention: ZooKeeperConvention,
  focus?: Text,
): Promise<ReadRecord> {
  for (let read = first; ;) {
    const { record } = read;
    const unread = record.children.filter(({ ephemeralOwner }) => ephemeralOwner === unreadSession);
    if (unread.length === 0) return read;
    const holders = new Set(valueOf(convention.decode(record).holders)?.map((one) => one.record));
    // Only its data shows whether such a child is a holder.
    const needsAll = convention.needsData?.(record) === true;
    const wanted = unread.filter(({ name }) => needsAll || name === focus || holders.has(name));
    if (wanted.length === 0) return read;
    read = await withChildren(
      session,
      read,
      wanted.map(({ name }) => name),
    );
    if (read.record.children.length === record.children.length) return read;
  }
}

/** Reads these children of a record, and removes those that are gone. */
export async function withChildren(
  session: ZooKeeperSession,
  { record, hidden }: ReadRecord,
  names: readonly Text[],
): Promise<ReadRecord> {
  const read = await readChildren(session, rawPath(record.path), names.map(rawPath));
  const byName = new Map(names.map((name, at) => [name, read[at]]));
  const children = record.children.flatMap((child) => {
    const found = byName.get(child.name);
    return found === 'gone' ? [] : (found?.child ?? child);
  });
  return {
    record: { ...record, children },
    hidden: hidden + read.filter((one) => one !== 'gone' && one.hidden).length,
  };
}

/** A placeholder session ID for an unread child, which is assumed to be ephemeral. */
export const unreadSession = 1n;

/** A record with only child names, which suffice to order contenders and detect the convention. */
export function bareRecord(
  path: string,
  children: readonly string[],
  own: { readonly data: Buffer; readonly stat: NodeStat },
): ZooKeeperRecord {
  const empty = { data: stringToText(''), czxid: 0n, version: 0, ephemeralOwner: unreadSession };
  return {
    system: 'zookeeper',
    path: stringToText(path),
    node: toChild(nodeName(path), own.data, own.stat),
    cversion: own.stat.cversion,
    children: children.map((name) => ({ name: stringToText(name), ...empty })),
  };
}

/** `hidden` is set if the child's ACL denies reading its data. */
interface ReadChild {
  readonly child: ZooKeeperChild;
  readonly hidden: boolean;
}

const readsInFlight = 64;
/** Bounds the number of pending promises. */
const batchSize = 1024;
/** One limit per session, because a listing reads many queues at once. */
const limits = new WeakMap<ZooKeeperSession, LimitFunction>();

/** The results are in the order of `names`. */
async function readChildren(
  session: ZooKeeperSession,
  parent: string,
  names: readonly string[],
): Promise<readonly (ReadChild | 'gone')[]> {
  const limit = limits.get(session) ?? pLimit(readsInFlight);
  limits.set(session, limit);
  const read: (ReadChild | 'gone')[] = [];
  for (let at = 0; at < names.length; at += batchSize) {
    const batch = names.slice(at, at + batchSize);
    read.push(...(await limit.map(batch, (name) => readChild(session, parent, name))));
  }
  return read;
}

/** Returns `gone` if the child was deleted after it was listed. */
async function readChild(
  session: ZooKeeperSession,
  parent: string,
  name: string,
): Promise<ReadChild | 'gone'> {
  const node = await readLockNode(session, childPath(parent, name));
  if (node === undefined) return 'gone';
  return { child: toChild(name, node.data, node.stat), hidden: node.hidden };
}
