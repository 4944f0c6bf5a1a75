/** Reads one lock in full: its ordered contenders, sessions, clients and watches. */
import { known, unknown, valueOf } from '../../../base/domain/known.ts';
import type { Lease } from '../../../locks/model/lease.ts';
import {
  unrecognized,
  type LockDetail,
  type LockRef,
  type LockSnapshot,
  type OwnerEvidence,
  type ServerView,
  type RecordContent,
} from '../../../locks/model/lock.ts';
import type { Target } from '../../../base/domain/target.ts';
import { stringToText } from '../../../base/domain/text.ts';
import { readAllConnections, readAllWatches } from './coverage.ts';
import { withSharedSession } from './ephemerals.ts';
import { findLock, type FindContext } from './find.ts';
import { readIdentity } from './identity.ts';
import { nodeName } from './records.ts';
import { nodeOf, toSnapshot, type Connections } from './snapshot.ts';
import { withWatches } from './watching.ts';
import { withNamedHolder } from '../../../locks/named-holder.ts';
import type { ZooKeeperRecord } from '../conventions/types.ts';
import { maskOf } from '../../../base/domain/secret-values.ts';
import { silenceMs } from './times.ts';
import { formatDuration } from '../../../base/domain/duration.ts';
import { renewalFractionsOf } from '../../../locks/conventions/renewal.ts';

export interface InspectContext extends FindContext {
  readonly target: Target;
  readonly server: ServerView;
  readonly timeoutMs: number;
}

/** A lock, and the nodes that it was read from. */
export interface InspectedLock {
  readonly lock: LockDetail;
  readonly record: ZooKeeperRecord;
}

/**
 * Inspects a lock. A contender's full path selects that contender in its parent's lock.
 * @returns undefined if the node does not exist
 * @throws {UsageError} if the path is invalid or the convention is unknown
 */
export async function inspectLock(
  context: InspectContext,
  ref: LockRef,
): Promise<InspectedLock | undefined> {
  const found = await findLock(context, ref);
  if (found === undefined) return undefined;
  const { read, recognized, focus } = found;
  const [connections, watches] = await Promise.all([
    readAllConnections(context),
    readAllWatches(context),
  ]);
  const { record } = read;
  const input = {
    watches,
    record,
    recognized,
    connections,
    server: context.server,
    hiddenChildren: read.hidden,
    focus,
  };
  const snapshot = withNamedHolder(toSnapshot(input), ref.holder, (holder) =>
    focus === undefined || focus === holder.record
      ? toSnapshot({ ...input, focus: holder.record })
      : undefined,
  );
  const { convention } = recognized;
  const watched = withWatches(snapshot, { record, convention, ...watches });
  const shared = await withSharedSession(context, watched, watches.chroot);
  const lock = {
    ...shared,
    renewalFractions: renewalFractionsOf([convention]),
    evidence: evidenceOf(shared, record, connections),
    ...deadSuccessorsOf(shared, connections),
    ...(recognized.recognition.convention === unrecognized && { content: contentOf(record) }),
    facts: { parentCversion: String(record.cversion) },
  };
  records.set(lock, record);
  return { lock, record };
}

function contentOf({ path, node, children }: ZooKeeperRecord): RecordContent {
  const entries = [
    node.data === '' ? '(no data)' : (maskOf(path, node.data) ?? node.data),
    ...children.map(({ name }) => `child ${name}`),
  ];
  const convention = node.ephemeralOwner === 0n ? 'plain-persistent' : 'plain-ephemeral';
  return {
    type: 'znode',
    entries,
    total: entries.length,
    ...(children.length === 0 && { convention }),
  };
}

const records = new WeakMap<LockDetail, ZooKeeperRecord>();

/** Recovers an earlier result of `inspectLock`, so that a long queue is not read twice. */
export function inspectionOf(lock: LockDetail): InspectedLock | undefined {
  const record = records.get(lock);
  return record && { lock, record };
}

/** An existing ephemeral node implies a live session, so this checks the session's connection. */
function evidenceOf(
  snapshot: LockSnapshot,
  record: ZooKeeperRecord,
  connections: Connections,
): readonly OwnerEvidence[] {
  if (snapshot.identity === undefined) return [];
  const { path } = readIdentity(snapshot.identity);
  const node = nodeOf(stringToText(nodeName(path)), record);
  if (node === undefined) return [];
  if (node.ephemeralOwner === 0n) {
    return [
      {
        name: 'session',
        source: 'ephemeralOwner',
        points: 'none',
        finding: known('the node is persistent: it outlives its client'),
      },
    ];
  }
  return [connectionEvidence(node.ephemeralOwner, connections)];
}

const pingDelayMs = 1000;

function connectionEvidence(sessionId: bigint, connections: Connections): OwnerEvidence {
  const base = { name: 'owner-connection', source: 'AdminServer or cons' } as const;
  const seen = valueOf(connections)?.get(sessionId);
  if (seen !== undefined) {
    const last = seen.lastOperation === '' ? '' : `, last operation ${seen.lastOperation ?? '?'}`;
    const silentMs = silenceMs(sessionId, connections) ?? 0;
    // The connection of a frozen process stays open. A running one pings after a third of the timeout.
    const lapsesAfterMs = Math.round((seen.timeoutMs ?? Infinity) / 3 + pingDelayMs - silentMs);
    const hasMissedPing = lapsesAfterMs < 0;
    const silence = hasMissedPing ? `, but silent for ${formatDuration(silentMs)}` : last;
    return {
      ...base,
      ...(hasMissedPing ? { points: 'none' } : { points: 'likely-alive', lapsesAfterMs }),
      finding: known(`connected from ${seen.address} to ${seen.member}${silence}`),
    };
  }
  return connections.kind === 'known'
    ? {
        ...base,
        points: 'likely-dead',
        finding: known(
          'the session is not connected to any member, and will expire unless it reconnects',
        ),
      }
    : { ...base, points: 'none', finding: unknown(connections.reason, connections.remedy) };
}

function deadSuccessorsOf(
  { ref, partOf, mode, lease, waiters }: LockSnapshot,
  connections: Connections,
): Pick<LockDetail, 'deadSuccessors'> {
  const isDisconnected = (one: Lease | undefined): boolean =>
    one?.kind === 'session' &&
    connections.kind === 'known' &&
    !connections.value.has(BigInt(one.sessionId));
  const isWholeLock = mode === 'exclusive' && (partOf ?? ref.holder) === undefined;
  if (!isWholeLock || waiters.kind !== 'exact' || !isDisconnected(lease)) return {};
  const end = waiters.list.findIndex((one) => !isDisconnected(one.lease));
  const dead = end === -1 ? waiters.list : waiters.list.slice(0, end);
  return dead.length === 0 ? {} : { deadSuccessors: dead.flatMap(({ record }) => record ?? []) };
}
