/** Reads the TTL of one Redis grant for the lease sampler. */
import { unknown, valueOf } from '../../../base/domain/known.ts';
import type { RenewalSample } from '../../../locks/model/lease.ts';
import { noSample } from '../../../locks/model/liveness.ts';
import type { LockSnapshot } from '../../../locks/model/lock.ts';
import { watchedLease } from '../../../locks/model/lock-now.ts';
import { bindingSchedule, overdueAfterMs } from '../../../locks/conventions/renewal.ts';
import {
  changedHands,
  gone,
  sampleTtl,
  type LeaseReading,
  type LeaseSource,
  type SampleRequest,
} from '../../../locks/lease-sampler.ts';
import type { RedisConnection } from '../client/connection.ts';
import { unreadable } from '../client/errors.ts';
import { ttlLease } from '../conventions/parts.ts';
import { readField } from './field-locks.ts';
import { mayHaveFieldTtls } from './field-ttls.ts';
import { hasSameDeadline, type PttlReading } from './key-deadline.ts';
import { textToBuffer } from '../../../base/platform/text-buffer.ts';
import { grantBytes } from './release/grant.ts';
import { readIdentity, type StoredRecord } from './release/identity.ts';
import type { RecordReader } from './reader.ts';
import type { RedisConventions } from '../conventions/recognize.ts';
import { readServerFacts } from './server-view.ts';
import { withSiblings } from './siblings.ts';
import { isPartial } from './large-records.ts';
import { requireGrantRead } from './unread.ts';
import type { RedisConvention, RedisRecord, RedisSibling } from '../conventions/types.ts';
import { maskSecrets } from '../../../locks/owner-secrets.ts';

interface Context {
  readonly connection: RedisConnection;
  readonly reader: RecordReader;
  readonly conventions: RedisConventions;
  readonly signal: AbortSignal;
  /** The socket at the start of the sample. */
  readonly socketNumber: number;
}

export async function sampleLease(
  server: Omit<Context, 'signal' | 'socketNumber'>,
  seen: LockSnapshot,
  request: SampleRequest,
): Promise<RenewalSample> {
  const lease = watchedLease(seen);
  if (seen.identity === undefined || lease.kind !== 'ttl') {
    return noSample(
      'not-applicable',
      lease.kind === 'never' ? 'a lock without a TTL is never renewed' : 'the lock is free',
    );
  }
  if (lease.ttlMs <= 0) return noSample('not-applicable', 'the holder’s lease has expired');
  const stored = readIdentity(seen.identity.record, server.conventions);
  const role = valueOf(seen.server.role);
  // The lease of a Redlock summarizes several servers: compare with this server's own TTL.
  const inspectedTtlMs = 'copies' in seen ? (stored.record.ttlMs ?? Infinity) : lease.ttlMs;
  const grantedMs = valueOf(lease.grantedMs);
  let incarnation = grantBytes(stored.record, stored.convention, stored.holder);
  let lastRead: PttlReading | undefined;
  const { signal } = request;
  const context = {
    ...server,
    signal,
    socketNumber: (await server.connection.session(signal)).number,
  };
  const schedule = bindingSchedule(stored.convention.renewal);
  const source: LeaseSource = {
    inspected: {
      ttlMs: inspectedTtlMs,
      epoch: 'copies' in seen ? undefined : epochOf(stored.runId, role),
    },
    mayBeFixedLease: schedule?.mayBeFixedLease,
    isReplica: role === 'replica',
    minIntervalMs: 50,
    neededMs: (ttlMs) =>
      role === 'replica'
        ? unknown('this server is a replica, which may not have received the latest renewal')
        : overdueAfterMs(schedule, seen.recognition, { ttlMs, grantedMs }),
    async read() {
      let reading = lastRead && (await readUnchanged(context, stored, lastRead));
      if (reading === undefined) {
        reading = await readLease(context, stored, incarnation);
        const { ttlMs: pttlMs = -1, sentMs, receivedMs } = reading;
        if (isWholeKey(stored)) lastRead = { pttlMs, sentMs, receivedMs };
        ({ incarnation } = reading);
      }
      return { ...reading, incarnation: incarnation && maskSecrets(incarnation) };
    },
  };
  const sample = await sampleTtl(source, request);
  if (sample.outcome !== 'not-renewed' || lastRead === undefined) return sample;
  // A write can keep the deadline, as SET with KEEPTTL does.
  const { end } = await readLease(context, stored, incarnation);
  return { ...sample, ...end };
}

function epochOf(runId: string | undefined, role: string | undefined): string | undefined {
  return runId === undefined && role === undefined ? undefined : `${runId ?? '?'} ${role ?? '?'}`;
}

type TimedReading = LeaseReading & Pick<PttlReading, 'sentMs' | 'receivedMs'>;

function isWholeKey({ convention, record }: StoredRecord): boolean {
  return convention.grantOf === undefined && record.field === undefined;
}

/**
 * Reads only the TTL, because a read of the value would hide the attempts of waiters.
 * @returns undefined if the deadline has moved, so that the value must be read
 */
async function readUnchanged(
  context: Context,
  { record }: StoredRecord,
  before: PttlReading,
): Promise<TimedReading | undefined> {
  const { connection, signal } = context;
  const sentMs = performance.now();
  const [pttlMs] = await connection.sendAll([['PTTL', textToBuffer(record.key)]], { signal });
  const receivedMs = performance.now();
  if (typeof pttlMs !== 'number' || !hasSameDeadline(before, { pttlMs, sentMs, receivedMs }))
    return undefined;
  return { sentMs, receivedMs, ttlMs: pttlMs, epoch: await readEpoch(context), end: undefined };
}

/** Call it after reading the TTL, so that a TTL from a new server never carries the old epoch. */
async function readEpoch({
  connection,
  signal,
  socketNumber,
}: Context): Promise<string | undefined> {
  const session = await connection.session(signal);
  const { runId, role } = await readServerFacts(session, { signal });
  // Without a run ID, any new socket may lead to another server.
  const newSocket = session.number === socketNumber ? undefined : `connection ${session.number}`;
  return epochOf(valueOf(runId) ?? newSocket, valueOf(role));
}

async function readLease(
  context: Context,
  stored: StoredRecord,
  previous: string | undefined,
): Promise<TimedReading> {
  const { convention, holder } = stored;
  const sentMs = performance.now();
  const record = await readWithParts(context, stored);
  const receivedMs = performance.now();
  const epoch = await readEpoch(context);
  const ttlMs = leftFor(record, stored);
  const incarnation = grantBytes(record, convention, holder) ?? otherType(record, convention);
  const rewritten = incarnation !== previous;
  let end: LeaseReading['end'];
  if (incarnation === undefined) end = gone;
  else if (rewritten && !sameOwners(stored, record)) end = changedHands;
  else if (ttlMs === undefined)
    end = { outcome: 'not-applicable', note: 'the lock has no TTL any more' };
  return { sentMs, receivedMs, ttlMs, incarnation, epoch, rewritten, end };
}

/** Conventions with per-holder entries may store them, or their deadlines, in auxiliary keys. */
async function readWithParts(
  { connection: sender, reader, signal }: Context,
  { convention, record: { key, field } }: StoredRecord,
): Promise<RedisRecord> {
  if (field !== undefined) return readField(sender, key, field, { signal });
  const [record] = (await reader.keys([key], { signal })).records;
  if (record === undefined) throw unreadable(key);
  if (convention.grantOf === undefined && !isPartial(record) && !mayHaveFieldTtls(record))
    return record;
  const [complete] = await withSiblings(sender, reader, [{ record, convention }], { signal });
  return requireGrantRead(complete ?? record, convention);
}

/** The remaining TTL of the observed holder. Undefined if it has no expiry. */
function leftFor(record: RedisRecord, { convention, holder }: StoredRecord): number | undefined {
  if (convention.grantOf === undefined && record.ttlMs !== undefined) return record.ttlMs;
  const { holders, lease } = convention.decode(record);
  const ref = { name: record.key, ...(holder === undefined ? {} : { holder }) };
  const watched = watchedLease({ ref, holders, lease: lease ?? ttlLease(record.ttlMs) });
  return watched.kind === 'ttl' ? watched.ttlMs : undefined;
}

/** Returns the key's type if it exists but is not a grant of this convention. */
function otherType({ type }: RedisRecord, convention: RedisConvention): string | undefined {
  return convention.grantOf !== undefined || type === 'none' ? undefined : type;
}

function sameOwners({ record: { fields }, convention }: StoredRecord, now: RedisSibling): boolean {
  if (fields === undefined || now.fields === undefined) return false;
  // If specific fields (owner, fence) identify the grant, any change is a new grant.
  if (convention.grantFields !== undefined) return false;
  const names = (of: ReadonlyMap<string, string>): string => [...of.keys()].sort().join('\n');
  return names(fields) === names(now.fields);
}
