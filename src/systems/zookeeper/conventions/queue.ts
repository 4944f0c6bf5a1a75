/**
 * Ordering rules of the ZooKeeper lock recipe: the lowest sequential child holds the lock, and each
 * waiter watches a predecessor. Each library's module defines its node names.
 */
import type { Holder, Waiter } from '../../../locks/model/holder.ts';
import { known, unknown } from '../../../base/domain/known.ts';
import type { LockMode, LockNote } from '../../../locks/model/lock.ts';
import type { Text } from '../../../base/domain/text.ts';
import { hasWrapped, inSequenceOrder } from './sequence.ts';
import type { Decoded } from '../../../locks/conventions/convention.ts';
import { weakness } from '../../../locks/conventions/owner-shape.ts';
import type { ContenderName, ZooKeeperChild, ZooKeeperRecord } from './types.ts';

export interface Contender extends ContenderName {
  readonly node: ZooKeeperChild;
}

/** Sorts contenders by sequence number, allowing for wraparound. */
export function orderContenders(
  record: Pick<ZooKeeperRecord, 'children'>,
  read: (name: Text) => ContenderName | undefined,
): readonly Contender[] {
  const contenders: Contender[] = [];
  for (const node of record.children) {
    const name = read(node.name);
    // Adding a field after a leading spread costs several hundred bytes per object in Node 20.
    if (name !== undefined) contenders.push({ node, ...name });
  }
  contenders.sort((a, b) => (a.node.czxid < b.node.czxid ? -1 : 1));
  return inSequenceOrder(contenders);
}

/** The holders are the first contender, or all readers before the first writer. */
export function splitHolders(ordered: readonly Contender[]): {
  readonly holding: readonly Contender[];
  readonly waiting: readonly Contender[];
} {
  const [first] = ordered;
  if (first === undefined) return { holding: [], waiting: [] };
  if (first.kind !== 'read') return { holding: [first], waiting: ordered.slice(1) };
  const firstWriter = ordered.findIndex((one) => one.kind !== 'read');
  const readers = firstWriter === -1 ? ordered.length : firstWriter;
  return { holding: ordered.slice(0, readers), waiting: ordered.slice(readers) };
}

/** The node that each contender should watch: the previous one or, for a reader, the last writer. */
export function predecessorsOf(
  ordered: readonly Contender[],
): ReadonlyMap<Text | undefined, Text | undefined> {
  const predecessors = new Map<Text, Text | undefined>();
  let previous: Text | undefined, writer: Text | undefined;
  for (const { kind, node } of ordered) {
    predecessors.set(node.name, kind === 'read' ? writer : previous);
    previous = node.name;
    if (kind !== 'read') writer = node.name;
  }
  return predecessors;
}

/** Curator's Revoker overwrites a holder's data with this value. */
const revoked = '__REVOKE__';

/** The node's data, or its name if the data is empty or revoked. */
export function ownerOf(node: ZooKeeperChild): Text {
  return node.data === '' || node.data === revoked ? node.name : node.data;
}

/** Whether other holders could write the same data, such as a host, address or constant. */
export function isWeakOwner(node: ZooKeeperChild): boolean {
  return node.data !== '' && node.data !== revoked && weakness(node.data) !== undefined;
}

/** Decodes a queue whose child names are read by `read`. */
export function decodeQueue(
  record: ZooKeeperRecord,
  read: (name: Text) => ContenderName | undefined,
): Decoded {
  const ordered = orderContenders(record, read);
  const { holding, waiting } = splitHolders(ordered);
  const shared = holding[0]?.kind === 'read';
  return {
    state: queueState(holding),
    mode: shared ? 'shared' : ('exclusive' satisfies LockMode),
    holders: known(holding.map(toHolder)),
    waiters: { kind: 'exact', list: waiting.map((one, index) => toWaiter(one, index + 1)) },
    fence: fenceOf(holding),
    heldForMs: unknown(
      'ZooKeeper does not record when a waiter became the holder',
      'have the application store the acquire time in the owner value',
    ),
    helpers: [],
    notes: queueNotes(ordered),
    weakOwner: holding.some(({ node }) => isWeakOwner(node)),
  };
}

/** Decodes a queue in which even the first contender waits. */
export function decodeBlockedQueue(
  record: ZooKeeperRecord,
  read: (name: Text) => ContenderName | undefined,
): Decoded {
  const list = orderContenders(record, read).map((one, index) => toWaiter(one, index + 1));
  return {
    ...decodeQueue(record, read),
    state: 'orphan-waiters',
    holders: known([]),
    waiters: { kind: 'exact', list },
    fence: fenceOf([]),
  };
}

export function fenceOf([first]: readonly Contender[]): Decoded['fence'] {
  return first === undefined
    ? { kind: 'none', whileFree: true }
    : { kind: 'token', token: first.node.czxid, source: 'czxid' };
}

/** A persistent contender outlives its session and must be deleted explicitly. */
export function queueState(holding: readonly Contender[]): 'free' | 'held' | 'no-ttl' {
  if (holding.length === 0) return 'free';
  return holding.some((one) => one.node.ephemeralOwner === 0n) ? 'no-ttl' : 'held';
}

export function toHolder(one: Contender): Holder {
  return {
    owner: ownerOf(one.node),
    place: placeInData(one.node),
    holds: 1,
    record: one.node.name,
    ...(one.kind === 'exclusive' ? {} : { mode: one.kind }),
  };
}

export function toWaiter(one: Contender, position: number): Waiter {
  return {
    position,
    owner: ownerOf(one.node),
    record: one.node.name,
    ...(one.kind === 'exclusive' ? {} : { mode: one.kind }),
  };
}

const address = /^(?:\d{1,3}(?:\.\d{1,3}){3}|[0-9a-fA-F]*:[0-9a-fA-F:]+)$/;

/** The client address in the node's data, if any. The server does not verify it. */
export function placeInData(node: ZooKeeperChild): Holder['place'] {
  return address.test(node.data)
    ? known({ host: node.data, source: 'node data' })
    : unknown('the znode data contains no address', 'look up the client address of the session');
}

export function queueNotes(ordered: readonly Contender[]): readonly LockNote[] {
  const notes: LockNote[] = [];
  for (const { node } of ordered) {
    if (node.ephemeralOwner === 0n) {
      notes.push({
        code: 'persistent-contender',
        severity: 'warn',
        text: `${node.name} is persistent: the znode is not deleted when its session ends`,
      });
    }
    if (node.data === revoked) {
      notes.push({
        code: 'revoke-requested',
        severity: 'info',
        text: `${node.name}: the holder is unknown, because a revocation request (${revoked}) overwrote the owner data`,
      });
    }
  }
  if (ordered.some((one) => hasWrapped(one.sequence))) {
    notes.push({
      code: 'sequence-wrapped',
      severity: 'warn',
      text: 'sequence numbers passed 2147483647: libraries that sort them as signed numbers or as text now disagree about the order',
    });
  }
  return notes;
}
