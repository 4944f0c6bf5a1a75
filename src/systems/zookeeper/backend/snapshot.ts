/** Turns a decoded ZooKeeper record into a lock snapshot: leases are sessions, identity is czxid. */
import { groupBy } from '../../../base/domain/group-by.ts';
import type { Decoded } from '../../../locks/conventions/convention.ts';
import { sharedOwnerNote } from '../../../locks/conventions/owner-shape.ts';
import type { Fence } from '../../../locks/model/fence.ts';
import { unreadWaiter, type Holder, type Waiter } from '../../../locks/model/holder.ts';
import { mapKnown, unknown, valueOf, type Known } from '../../../base/domain/known.ts';
import type { Lease } from '../../../locks/model/lease.ts';
import {
  unrecognized,
  type LockNote,
  type LockSnapshot,
  type Recognition,
  type ServerView,
} from '../../../locks/model/lock.ts';
import { stringToText, type Text } from '../../../base/domain/text.ts';
import { createIdentity, holdsGuid } from './identity.ts';
import type { MemberConnection } from '../client/member-connection.ts';
import { rawPath, unreadSession } from './records.ts';
import { childPath } from '../lock-reader.ts';
import type { ZooKeeperChild, ZooKeeperConvention, ZooKeeperRecord } from '../conventions/types.ts';
import { childNamed } from '../conventions/children.ts';
import { withMaskedOwners } from '../../../locks/owner-secrets.ts';
import { atLeast } from '../../../locks/model/times.ts';
import { decodeBlockedQueue } from '../conventions/queue.ts';
import { siblingFinding, type ServerWatches } from './siblings.ts';
import { ageMs, heldRange, silenceMs } from './times.ts';

export interface Recognized {
  readonly convention: ZooKeeperConvention;
  readonly recognition: Recognition;
}

/** The reported connections, by session ID. */
export type Connections = Known<ReadonlyMap<bigint, MemberConnection>>;

export interface SnapshotInput {
  readonly record: ZooKeeperRecord;
  readonly recognized: Recognized;
  readonly connections: Connections;
  /** Undefined if they were not requested. */
  readonly watches?: ServerWatches | undefined;
  readonly server: ServerView;
  readonly hiddenChildren: number;
  /** The caller only counts the waiters, so their sessions are not looked up. */
  readonly countsWaiters?: boolean;
  /** The contender requested by its full path. Default: the first holder. */
  readonly focus: Text | undefined;
}

export function toSnapshot(input: SnapshotInput): LockSnapshot {
  const { record, recognized, watches } = input;
  const { convention, recognition } = recognized;
  const finding =
    recognition.convention === unrecognized
      ? undefined
      : siblingFinding(record, convention, watches);
  const decoded =
    finding?.first === 'waits'
      ? decodeBlockedQueue(record, (name) => convention.contender(name))
      : decode(input);
  const lock = describe(input, withMaskedOwners(decoded));
  if (finding === undefined) return lock;
  const notes = [finding.note, ...lock.notes];
  if (finding.first !== 'may-wait') return { ...lock, notes };
  // The first contender keeps its identity, so that it can be released if it is the holder.
  const gap = { kind: 'unknown', reason: 'the first contender may be waiting' } as const;
  return { ...lock, state: 'unknown', holders: gap, fence: gap, bounds: undefined, notes };
}

function describe(input: SnapshotInput, decoded: Decoded): LockSnapshot {
  const { record, recognized, focus } = input;
  const holders = mapKnown(decoded.holders, (list) =>
    list.map((holder) => withSession(holder, input)),
  );
  const waiters = withWaiterSessions(decoded, input);
  const { convention, recognition } = recognized;
  const lock = {
    name: convention.nameOf?.(record.path) ?? record.path,
    convention: convention.id,
  };
  const meant = meantRecord(input, decoded, valueOf(holders) ?? []);
  return {
    ref: focus === undefined ? lock : { ...lock, name: contenderPath(record, focus) },
    ...(focus === undefined ? {} : { partOf: lock }),
    state: decoded.state,
    recognition: { ...recognition, title: decoded.title ?? recognition.title },
    mode: decoded.mode,
    holders,
    lease: decoded.lease ?? leaseOf(meant, decoded, input),
    waiters,
    fence: fenceOf(
      valueOf(holders)?.find((one) => one.record === meant),
      decoded.fence,
      record,
    ),
    heldForMs: decoded.heldForMs,
    bounds: boundsOf(meant, decoded, input),
    ageSource: 'estimate',
    helpers: decoded.helpers,
    notes: [...decoded.notes, ...backendNotes(input, decoded, valueOf(holders) ?? [])],
    identity: meant === undefined ? undefined : identityOf(meant, input, valueOf(holders) ?? []),
    server: input.server,
  };
}

function boundsOf(
  meant: Text | undefined,
  { holders }: Decoded,
  { record, connections }: SnapshotInput,
): LockSnapshot['bounds'] {
  const node = nodeOf(meant, record);
  const isWaiter = valueOf(holders)?.every((one) => one.record !== meant) === true;
  if (node === undefined || isWaiter) return undefined;
  return {
    held: heldRange(node, record),
    sinceRenewal: atLeast(silenceMs(node.ephemeralOwner, connections)),
  };
}

function contenderPath(record: ZooKeeperRecord, name: Text): Text {
  return stringToText(childPath(rawPath(record.path), rawPath(name)));
}

/** The node used for the identity: the requested contender, first holder or lock node. */
function meantRecord(
  { focus, record }: SnapshotInput,
  { state, holders: { kind } }: Decoded,
  [first]: readonly Holder[],
): Text | undefined {
  if (focus !== undefined) return focus;
  if (first !== undefined) return first.record;
  const own = kind === 'unknown' && record.children.length === 0;
  return own && (state === 'held' || state === 'no-ttl') ? record.node.name : undefined;
}

/** Each holder's token is its node's czxid. `first` is the first holder's token. */
export function fenceOf(holder: Holder | undefined, first: Fence, record: ZooKeeperRecord): Fence {
  const node = first.kind === 'token' ? nodeOf(holder?.record, record) : undefined;
  return node === undefined ? first : { kind: 'token', token: node.czxid, source: 'czxid' };
}

function leaseOf(meant: Text | undefined, decoded: Decoded, input: SnapshotInput): Lease {
  const node = nodeOf(meant, input.record);
  if (node !== undefined) return sessionLease(node, input.connections);
  const { holders } = decoded;
  return {
    kind: 'unknown',
    reason: holders.kind === 'unknown' ? holders.reason : 'the lock is free',
  };
}

function decode({ record, recognized }: SnapshotInput): Decoded {
  const decoded = recognized.convention.decode(record);
  if (recognized.recognition.convention !== unrecognized) return decoded;
  const gap = { kind: 'unknown', reason: 'the lock format is not recognized' } as const;
  return { ...decoded, state: 'unknown', holders: gap, waiters: gap, fence: gap };
}

function withSession(holder: Holder, input: SnapshotInput): Holder {
  const node = nodeOf(holder.record, input.record);
  if (node === undefined) return holder;
  const lease = sessionLease(node, input.connections);
  const place = sessionPlace(node, input.connections);
  return { ...holder, lease, place: place.kind === 'unknown' ? keepReason(holder, place) : place };
}

/** Prefers an address from the node's data over an unknown session address. */
function keepReason(holder: Holder, place: Holder['place']): Holder['place'] {
  return holder.place.kind === 'unknown' ? place : holder.place;
}

function withWaiterSessions(decoded: Decoded, input: SnapshotInput): LockSnapshot['waiters'] {
  if (decoded.waiters.kind !== 'exact' || input.countsWaiters === true) return decoded.waiters;
  const sessions = new Map<bigint, Pick<Waiter, 'lease' | 'place'>>();
  return {
    ...decoded.waiters,
    list: decoded.waiters.list.map((waiter) => {
      const node = nodeOf(waiter.record, input.record);
      if (node === undefined) return waiter;
      if (node.ephemeralOwner === unreadSession) return { lease: unreadWaiter, ...waiter };
      const session = sessions.get(node.ephemeralOwner) ?? {
        lease: sessionLease(node, input.connections),
        place: sessionPlace(node, input.connections),
      };
      sessions.set(node.ephemeralOwner, session);
      return Object.assign({}, waiter, session, { waitedMs: ageMs(node) });
    }),
  };
}

/** The node of a holder or waiter: a child, or the record's own node. */
export function nodeOf(
  name: Text | undefined,
  record: ZooKeeperRecord,
): ZooKeeperChild | undefined {
  if (name === undefined) return undefined;
  return (
    childNamed(record.children, name) ??
    childNamed(record.turnstile?.children ?? [], name) ??
    (record.node.name === name ? record.node : undefined)
  );
}

/** Session ids as ZooKeeper's own tools print them. */
export function sessionText(sessionId: bigint): Text {
  return stringToText(`0x${sessionId.toString(16)}`);
}

function sessionLease(node: ZooKeeperChild, connections: Connections): Lease {
  if (node.ephemeralOwner === 0n) return { kind: 'never' };
  const timeoutMs = valueOf(connections)?.get(node.ephemeralOwner)?.timeoutMs;
  return {
    kind: 'session',
    sessionId: sessionText(node.ephemeralOwner),
    timeoutMs:
      timeoutMs === undefined ? noConnection(connections) : { kind: 'known', value: timeoutMs },
  };
}

function sessionPlace(node: ZooKeeperChild, connections: Connections): Holder['place'] {
  if (node.ephemeralOwner === 0n) return unknown('a persistent node belongs to no session');
  const connection = valueOf(connections)?.get(node.ephemeralOwner);
  if (connection === undefined) return noConnection(connections);
  return {
    kind: 'known',
    value: { host: connection.address, source: `${connection.source} of ${connection.member}` },
  };
}

function noConnection(fact: Connections): Known<never> {
  const otherwise = 'no member shows a connection of this session';
  return fact.kind === 'known' ? unknown(otherwise) : unknown(fact.reason, fact.remedy);
}

function identityOf(
  name: Text,
  input: SnapshotInput,
  holders: readonly Holder[],
): LockSnapshot['identity'] {
  const node = nodeOf(name, input.record);
  if (node === undefined) return undefined;
  const parent = rawPath(input.record.path);
  const own = input.record.node.name === name && input.record.children.length === 0;
  const { convention } = input.recognized;
  return createIdentity({
    convention: convention.id,
    path: own ? parent : childPath(parent, rawPath(name)),
    czxid: node.czxid,
    ephemeralOwner: node.ephemeralOwner,
    version: node.ephemeralOwner === 0n ? node.version : undefined,
    parentCzxid: own ? undefined : input.record.node.czxid,
    uniqueName: convention.uniqueNames && holdsGuid(name),
    role: own || holders.some((holder) => holder.record === name) ? 'holder' : 'waiter',
  });
}

function backendNotes(
  input: SnapshotInput,
  decoded: Decoded,
  holders: readonly Holder[],
): readonly LockNote[] {
  const notes: LockNote[] = [];
  if (input.hiddenChildren > 0) {
    notes.push({
      code: 'hidden-children',
      severity: 'warn',
      text: `an ACL hides the data of ${input.hiddenChildren} of the holders and waiters, so they cannot be identified`,
    });
  }
  if (decoded.state === 'free') {
    notes.push({
      code: 'empty-parent',
      severity: 'info',
      text: `no holder or waiters; child nodes created or deleted so far (cversion): ${input.record.cversion}`,
    });
  }
  if (holders.length > 1) {
    notes.push({
      code: 'several-holders',
      severity: 'info',
      text: 'a release removes the first holder; to select another, use --holder or its full path',
    });
  }
  if (decoded.weakOwner && holders.length > 0) {
    notes.push(sharedOwnerNote('the node’s unique czxid'));
  }
  return [...notes, ...sharedSessionNotes(input.record, holders)];
}

/** Contenders that share a session usually indicate self-deadlock. One note per session, the holder's first. */
function sharedSessionNotes(
  { children }: ZooKeeperRecord,
  holders: readonly Holder[],
): readonly LockNote[] {
  const holding = new Set(holders.map(({ record }) => record?.split('/').at(-1)));
  const nodes = children
    .filter(({ ephemeralOwner }) => ephemeralOwner !== 0n && ephemeralOwner !== unreadSession)
    .sort((a, b) => Number(holding.has(b.name)) - Number(holding.has(a.name)));
  return [...groupBy(nodes, ({ ephemeralOwner }) => ephemeralOwner)].flatMap(([id, own]) => {
    const [first, second] = own.map(({ name }) => name);
    if (second === undefined) return [];
    const text =
      holding.has(first) && !holding.has(second)
        ? `the holder's session ${sessionText(id)} also waits in this queue, as ${second}`
        : `the nodes ${first} and ${second} belong to the same session, ${sessionText(id)}`;
    return { code: 'same-session', severity: 'warn', text } as const;
  });
}
