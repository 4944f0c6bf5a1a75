/**
 * Observes etcd locks. It reads the current holder linearizably, and past grants by replaying the
 * revisions since it was opened. etcd stores no reason for a deletion, so a release is identified
 * by its record. Other causes are inferred from polls, and from whether the lease outlived the key.
 */
import { expectedError } from '../../../base/domain/errors.ts';
import type { OwnerToken } from '../../../locks/model/holder.ts';
import { type EtcdConnection, openEtcdConnection } from '../client/connection.ts';
import { covers, everyKey, prefixRange, rangeFields, type KeyRange } from '../client/key-range.ts';
import { rangeCall, statusCall } from '../client/reads.ts';
import { replayEvents } from '../client/past-events.ts';
import { lockRange, nameBytes, releaseKey, type EtcdLayout } from '../client/lock-calls.ts';
import { HoldLog, type RevisionGrant } from './holds.ts';
import type {
  LockObserver,
  ObservedEnd,
  ObservedGrant,
  ObservedState,
  ProtocolContext,
  Surroundings,
} from '../../../chaos/protocol/protocol.ts';
import { neverAborted } from '../../../base/domain/waiting.ts';
import { observationFailed, requireRunPrefix } from '../../../chaos/protocol/observation.ts';
import { textToBuffer } from '../../../base/platform/text-buffer.ts';
import { leaseHex } from '../conventions/queue.ts';
import { readQueue, readTtlMs, deleteKeys } from '../lock-reader.ts';

/** Opens its own connection. */
export async function observeEtcdLocks(
  context: Omit<ProtocolContext, 'mutation'>,
  layout: EtcdLayout,
): Promise<LockObserver> {
  const connection = await openEtcdConnection(context);
  const { answer } = await connection.read(statusCall, { signal: neverAborted() });
  return new EtcdObserver(connection, layout, answer.revision);
}

interface Poll {
  readonly owner: OwnerToken;
  readonly lease: bigint;
  /** This machine's monotonic clock. */
  readonly atMs: number;
  readonly ttlMs: number | undefined;
}

/** The state of a lease when its key was first seen to be gone. */
interface Gone {
  readonly leaseLived: boolean;
  readonly atMs: number;
  readonly last: Poll;
}

class EtcdObserver implements LockObserver {
  readonly #connection: EtcdConnection;
  readonly #layout: EtcdLayout;
  readonly #openedAt: bigint;
  readonly #last = new Map<string, Poll>();
  readonly #gone = new Map<string, Gone>();

  constructor(connection: EtcdConnection, layout: EtcdLayout, openedAt: bigint) {
    this.#connection = connection;
    this.#layout = layout;
    this.#openedAt = openedAt;
  }

  /** etcd does not report its clock. */
  serverTimeMs(): Promise<undefined> {
    return Promise.resolve(undefined);
  }

  /** Polls again if the lease ends between the key read and the TTL read. */
  async state(lock: string): Promise<ObservedState> {
    return (await this.#poll(lock)) ?? (await this.#poll(lock)) ?? { kind: 'absent' };
  }

  /** Returns undefined, and keeps the previous poll, if the key's lease has already ended. */
  async #poll(lock: string): Promise<ObservedState | undefined> {
    const [key] = await readQueue(this.#connection, lockRange(this.#layout, lock), 1);
    await this.#noteEnd(lock, key?.value, key?.lease ?? 0n);
    if (key === undefined) return { kind: 'absent' };
    const { value: owner, lease } = key;
    const ttlMs = lease === 0n ? undefined : await observeTtlMs(this.#connection, lease);
    if (lease !== 0n && ttlMs === undefined) return undefined;
    this.#last.set(lock, { owner, lease, atMs: performance.now(), ttlMs });
    return {
      kind: 'held',
      owner,
      fence: this.#layout === 'queue' ? key.createRevision : undefined,
      ttlMs,
      record: textToBuffer(key.key).toString(),
    };
  }

  /** If the holder changed since the last poll, checks whether the previous lease is still alive. */
  async #noteEnd(lock: string, owner: OwnerToken | undefined, lease: bigint): Promise<void> {
    const last = this.#last.get(lock);
    if (last === undefined || (last.owner === owner && last.lease === lease)) return;
    this.#last.delete(lock);
    // A broken renewal changed or dropped the lease, but the owner still holds the lock.
    if (last.owner === owner) return;
    const leaseLived =
      last.lease === 0n || (await observeTtlMs(this.#connection, last.lease)) !== undefined;
    this.#gone.set(endKey(lock, last.owner), { leaseLived, atMs: performance.now(), last });
  }

  async grants(lock: string): Promise<readonly ObservedGrant[]> {
    return (await this.#replay(lock)).map(({ owner, fence, order }) => ({
      owner,
      fence: this.#layout === 'queue' ? fence : undefined,
      order,
    }));
  }

  async end(lock: string, owner: OwnerToken): Promise<ObservedEnd> {
    await this.state(lock);
    const hold = (await this.#replay(lock)).findLast((one) => one.owner === owner);
    if (hold === undefined) return unknownEnd(owner, 'no revision shows this owner as the holder');
    const { endedAt } = hold;
    if (endedAt === undefined) return unknownEnd(owner, 'the key is still there');
    const base = { owner, order: endedAt };
    if (hold.released) {
      const witness = `deleted at revision ${endedAt} by the transaction that recorded its release`;
      return { ...base, cause: 'released', witness };
    }
    const gone = this.#gone.get(endKey(lock, owner));
    const lived = await this.#leaseLived(hold, gone);
    if (lived) {
      const witness = `deleted at revision ${endedAt}; its lease outlived it`;
      return { ...base, cause: 'removed-early', witness };
    }
    if (gone?.last.ttlMs === undefined) {
      const witness = `deleted at revision ${endedAt}, its lease is gone, and it was not polled in between`;
      return { ...base, cause: 'unknown', witness };
    }
    const elapsedMs = Math.round(gone.atMs - gone.last.atMs);
    const witness = `deleted at revision ${endedAt} with its lease; TTL was ${gone.last.ttlMs} ms, ${elapsedMs} ms before it was seen gone`;
    // TTLs are rounded down, so an earlier end means that the lease was revoked.
    return { ...base, cause: elapsedMs < gone.last.ttlMs ? 'session-ended' : 'expired', witness };
  }

  async #leaseLived(hold: RevisionGrant, gone: Gone | undefined): Promise<boolean> {
    if (gone?.last.lease === hold.lease) return gone.leaseLived;
    return hold.lease === 0n || (await observeTtlMs(this.#connection, hold.lease)) !== undefined;
  }

  /** etcd does not report who is connected. */
  clientAddresses(): Promise<undefined> {
    return Promise.resolve(undefined);
  }

  /** Counts leases, because etcd does not report its clients. */
  async surroundings(): Promise<Surroundings> {
    const request = { ...rangeFields(everyKey), count_only: true };
    const how = { signal: neverAborted() };
    const { leases } = await this.#connection.read((api, o) => api.leaseClient.leaseLeases(o), how);
    const keys = await this.#connection.read((api, o) => api.kv.range(request, o), how);
    return { clients: { count: leases.length, as: 'leases' }, records: Number(keys.count) };
  }

  async cleanUp(prefix: string): Promise<void> {
    requireRunPrefix(prefix);
    await deleteKeys(this.#connection, prefixRange(nameBytes(prefix)));
  }

  close(): Promise<void> {
    this.#connection.close();
    return Promise.resolve();
  }

  /** Every hold since the observer was opened, in the order of grants. */
  async #replay(lock: string): Promise<readonly RevisionGrant[]> {
    const range = lockRange(this.#layout, lock);
    const { answer } = await this.#connection.read(rangeCall(range, 1), { signal: neverAborted() });
    const release = releaseKey(lock);
    const isContender = (from: Buffer): boolean => covers([range], { from, end: undefined });
    const log = new HoldLog({ release, isContender });
    // One watch covers the lock and its release record, so their events arrive in revision order.
    // Only other locks of this run can lie between the two.
    const request = {
      ...covering(range, release),
      first: this.#openedAt + 1n,
      last: answer.revision,
    };
    const compacted = await replayEvents(this.#connection, request, log, neverAborted());
    if (compacted === undefined) return log.holds();
    throw observationFailed(
      `the cluster compacted its history up to revision ${compacted} during the run`,
      'increase --auto-compaction-retention on etcd, then repeat the run',
    );
  }
}

/**
 * Undefined if the lease has ended.
 * @throws {TargetError} `observation-failed`
 */
export async function observeTtlMs(
  connection: EtcdConnection,
  lease: bigint,
): Promise<number | undefined> {
  const ttlMs = await readTtlMs(connection, lease).catch(expectedError);
  if (typeof ttlMs === 'number') return ttlMs < 0 ? undefined : ttlMs;
  throw observationFailed(`lease ${leaseHex(lease)} could not be read: ${ttlMs.message}`);
}

/** The smallest range with `key` and all of `range` in it. */
function covering({ from, end }: KeyRange, key: Buffer): KeyRange {
  const after = Buffer.concat([key, Buffer.of(0)]);
  return {
    from: key.compare(from) < 0 ? key : from,
    end: end === undefined || after.compare(end) > 0 ? after : end,
  };
}

function endKey(lock: string, owner: OwnerToken): string {
  return JSON.stringify([lock, owner]);
}

function unknownEnd(owner: OwnerToken, witness: string): ObservedEnd {
  return { owner, cause: 'unknown', order: undefined, witness };
}
