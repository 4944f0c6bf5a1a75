/** The parts that both etcd protocols share. They differ mainly in how a lock is acquired. */
import type { ICompare, IKeyValue } from 'etcd3';
import { notOwner } from '../../../chaos/protocol/failure.ts';
import {
  betweenRequestsOf,
  type AcquireRequest,
  type Grant,
  type LockClient,
  type ProtocolContext,
  type Reply,
  type LostListener,
} from '../../../chaos/protocol/protocol.ts';
import type { OwnerToken } from '../../../locks/model/holder.ts';
import { bytesToText } from '../../../base/domain/text.ts';
import type { EtcdConnection } from '../client/connection.ts';
import { rangeFields } from '../client/key-range.ts';
import {
  holderRequest,
  keepAlive,
  lockRange,
  LossWatch,
  nameBytes,
  recordRelease,
  sendOnce,
  transact,
  type EtcdLayout,
  type Granted,
} from '../client/lock-calls.ts';
import { textToBuffer } from '../../../base/platform/text-buffer.ts';
import { leaseCall } from '../client/reads.ts';

/** The mutations of both protocols, apart from those of the fencing token. */
export const leaseMutations = {
  'release-without-owner-check': 'variant',
  'renew-without-owner-check': {
    prevented: "a renewal applies to the worker's own lease and cannot extend another",
  },
  'renew-drops-ttl': 'variant',
  'renew-re-creates': {
    prevented: 'an expired lease cannot be renewed, and its key is already deleted',
  },
  'check-then-delete': 'variant',
  'expiry-in-a-second-request': { prevented: 'a key is written with its lease in one transaction' },
} as const;

/** The holder's key, and the revision at which it was read. */
interface HeldKey {
  readonly key: IKeyValue;
  readonly revision: bigint;
}

export abstract class EtcdLockClient implements LockClient {
  protected abstract readonly layout: EtcdLayout;
  protected readonly connection: EtcdConnection;
  protected readonly context: ProtocolContext;
  readonly #losses: LossWatch;

  constructor(connection: EtcdConnection, context: ProtocolContext) {
    this.connection = connection;
    this.context = context;
    this.#losses = new LossWatch(connection, context.requestTimeoutMs);
  }

  abstract acquire(request: AcquireRequest): Promise<Reply<{ grant: Grant }>>;
  /** Remembers a grant for `leaseOf` and `ownerCheck`, and returns its key and fence. */
  protected abstract register(
    request: AcquireRequest,
    lease: bigint,
    createRevision: bigint,
  ): Pick<Grant, 'record' | 'fence'>;
  protected abstract leaseOf(grant: Grant): bigint | undefined;
  /** The comparison that succeeds only while the key belongs to the grant. */
  protected abstract ownerCheck(grant: Grant): ICompare;

  /** Builds the grant and watches for the deletion of its key after `seenRevision`. */
  protected async granted(
    request: AcquireRequest,
    { lease, ttlMs, sentNs }: Granted,
    createRevision: bigint,
    seenRevision = createRevision,
  ): Promise<Reply<{ grant: Grant }>> {
    const { record, fence } = this.register(request, lease, createRevision);
    const validUntilNs = sentNs + BigInt(ttlMs) * 1_000_000n;
    const grant = { owner: request.owner, fence, grantedTtlMs: ttlMs, validUntilNs, record };
    await this.#losses.begin(request.lock, grant, seenRevision);
    return { outcome: 'ok', grant };
  }

  /** Builds the grant for an existing key, with the remaining time of its lease. */
  protected async existing(
    request: AcquireRequest,
    { key, revision }: HeldKey,
    sentNs: bigint,
  ): Promise<Reply<{ grant: Grant }>> {
    const lease = BigInt(key.lease);
    const left = await sendOnce(this.connection, leaseCall(lease));
    if (left.outcome !== 'ok') return left;
    if (left.value.ttlS < 0) return notOwner();
    const granted = { lease, ttlMs: left.value.ttlS * 1000, sentNs };
    return this.granted(request, granted, BigInt(key.create_revision), revision);
  }

  async confirm(request: AcquireRequest): Promise<Reply<{ grant: Grant }>> {
    const sentNs = process.hrtime.bigint();
    const held = await this.#held(request.lock, request.owner);
    return held.outcome === 'ok' ? this.existing(request, held, sentNs) : held;
  }

  /** Reads the holder's key. Fails with `not-owner` unless it belongs to `owner`. */
  async #held(lock: string, owner: OwnerToken): Promise<Reply<HeldKey>> {
    const success = [{ request_range: holderRequest(this.layout, lock) }];
    const sent = await transact(this.connection, { success });
    if (sent.outcome !== 'ok') return sent;
    const key = sent.reply.responses[0]?.response_range.kvs[0];
    if (key === undefined || bytesToText(key.value) !== owner) return notOwner();
    return { outcome: 'ok', key, revision: BigInt(sent.reply.header.revision) };
  }

  /** etcd always renews a lease to its granted TTL. */
  async renew(lock: string, grant: Grant): Promise<Reply<{ grantedTtlMs: number }>> {
    const lease = this.leaseOf(grant);
    if (lease === undefined || this.#losses.hasLost(grant)) return notOwner();
    if (this.context.mutation === 'renew-drops-ttl') return this.#putWithoutLease(grant);
    const reply = await keepAlive(this.connection, lease, this.context.requestTimeoutMs);
    if (reply.outcome === 'fail' && reply.code === 'not-owner') {
      this.#losses.lose(lock, grant, 'the lease has ended');
    }
    return reply;
  }

  /** The broken variant: a plain put detaches the key from its lease. */
  async #putWithoutLease(grant: Grant): Promise<Reply<{ grantedTtlMs: number }>> {
    const request = { key: nameBytes(grant.record), value: textToBuffer(grant.owner) };
    const sent = await sendOnce(this.connection, (api, options) => api.kv.put(request, options));
    return sent.outcome === 'ok' ? { outcome: 'ok', grantedTtlMs: grant.grantedTtlMs } : sent;
  }

  async release(lock: string, grant: Grant): Promise<Reply<object>> {
    this.#losses.end(grant);
    if (this.context.mutation === 'release-without-owner-check') return this.#deleteByName(lock);
    if (this.context.mutation === 'check-then-delete') {
      const mine = await this.#held(lock, grant.owner);
      if (mine.outcome !== 'ok') return mine;
      await betweenRequestsOf(this.context)();
      return this.#deleteByName(lock);
    }
    const sent = await transact(this.connection, {
      compare: [this.ownerCheck(grant)],
      success: [
        { request_delete_range: { key: nameBytes(grant.record) } },
        recordRelease(lock, grant.owner),
      ],
      failure: [],
    });
    if (sent.outcome !== 'ok') return sent;
    return sent.held ? { outcome: 'ok' } : notOwner();
  }

  /** The broken variant: deletes the lock's keys without checking their owner. */
  async #deleteByName(lock: string): Promise<Reply<object>> {
    const request = rangeFields(lockRange(this.layout, lock));
    const sent = await sendOnce(this.connection, (api, options) =>
      api.kv.deleteRange(request, options),
    );
    return sent.outcome === 'ok' ? { outcome: 'ok' } : sent;
  }

  onLost(listener: LostListener): void {
    this.#losses.onLost(listener);
  }

  close(): Promise<void> {
    this.#losses.close();
    this.connection.close();
    return Promise.resolve();
  }
}
