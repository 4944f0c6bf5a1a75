/**
 * The etcd lease lock: a queue of `lock/<lease id in hex>` keys, each with its own lease and the
 * owner token as its value. The oldest key holds the lock, and its create revision is the fencing
 * token. Each waiter watches its predecessor. The format is that of Go's election, so `etcdctl` and
 * Go programs can read it. Lock names must not nest: `a` and `a/b` would block each other.
 */
import type { ICompare, IRequestOp } from 'etcd3';
import { bytesToText } from '../../../base/domain/text.ts';
import { openWatch } from '../client/watch.ts';
import {
  etcdWire,
  failure,
  grantLease,
  holderRequest,
  lockRange,
  nameBytes,
  sendOnce,
  transact,
  untilDeleted,
  type Granted,
} from '../client/lock-calls.ts';
import { openEtcdConnection } from '../client/connection.ts';
import { etcdInterventions } from './interventions.ts';
import { observeEtcdLocks } from './observer.ts';
import { leaseEnded, placeGivenUp, WaitingLease } from './waiting-lease.ts';
import type {
  AcquireRequest,
  Grant,
  LockProtocol,
  Reply,
} from '../../../chaos/protocol/protocol.ts';
import { textToBuffer } from '../../../base/platform/text-buffer.ts';
import { rangeFields } from '../client/key-range.ts';
import { leaseHex } from '../conventions/queue.ts';
import { endLease } from '../lock-reader.ts';
import { EtcdLockClient, leaseMutations } from './skeleton.ts';
import { isMemberTrouble } from '../client/errors.ts';
import { retryWhile } from '../../../base/platform/retry.ts';

const memberCheckEveryMs = 1000;

export const etcdLease: LockProtocol = {
  id: 'etcd-lease',
  title: 'etcd queue of leased keys, create revision as fence',
  family: 'etcd',
  fenced: true,
  fenceSource: "create revision of the holder's key",
  // The server grants at least two seconds, counts whole seconds, and checks expiry twice a second.
  expiryGranularityMs: 2000,
  mutations: {
    ...leaseMutations,
    'fence-does-not-grow': 'variant',
    'fence-outside-the-atomic-step': {
      prevented: 'the fencing token is the revision of the write that joins the queue',
    },
  },
  wire: etcdWire,
  interventions: etcdInterventions('queue'),
  async connect(context) {
    return new EtcdLeaseClient(await openEtcdConnection(context), context);
  },
  observe: (context) => observeEtcdLocks(context, 'queue'),
};

class EtcdLeaseClient extends EtcdLockClient {
  protected readonly layout = 'queue';
  /**
   * The real create revisions of this client's grants. The broken variant reports another fence.
   */
  readonly #created = new Map<string, bigint>();

  async acquire(request: AcquireRequest): Promise<Reply<{ grant: Grant }>> {
    const deadlineMs = performance.now() + request.waitMs;
    const granted = await grantLease(this.connection, request.leaseMs, request.waitMs);
    if (granted.outcome !== 'ok') return granted;
    const reply =
      request.waitMs > 0
        ? await this.#queueUp(request, granted, deadlineMs)
        : await this.#tryOnce(request, granted);
    if (reply.outcome === 'fail') await endLease(this.connection, granted.lease);
    return reply;
  }

  /** Atomically joins the queue only if it is empty, so a failure leaves no key behind. */
  async #tryOnce(request: AcquireRequest, granted: Granted): Promise<Reply<{ grant: Grant }>> {
    const queue = rangeFields(lockRange('queue', request.lock));
    const sent = await transact(this.connection, {
      compare: [{ ...queue, target: 'Create', result: 'Equal', create_revision: '0' }],
      success: [put(request, granted)],
      failure: [{ request_range: holderRequest('queue', request.lock) }],
    });
    if (sent.outcome !== 'ok') return sent;
    const revision = BigInt(sent.reply.header.revision);
    if (sent.held) return this.granted(request, granted, revision);
    const first = sent.reply.responses[0]?.response_range.kvs[0];
    const holder = first === undefined ? undefined : bytesToText(first.value);
    if (first !== undefined && holder === request.owner) {
      // This owner already holds the lock, for example after a lost reply.
      await endLease(this.connection, granted.lease);
      return this.existing(request, { key: first, revision }, granted.sentNs);
    }
    return { outcome: 'fail', code: 'busy', detail: `held by ${holder ?? 'another'}` };
  }

  /** Joins the queue and waits for the predecessor, renewing the lease meanwhile. */
  async #queueUp(
    request: AcquireRequest,
    granted: Granted,
    deadlineMs: number,
  ): Promise<Reply<{ grant: Grant }>> {
    const key = keyOf(request.lock, granted.lease);
    const entered = await transact(this.connection, {
      compare: [],
      success: [put(request, granted)],
      failure: [],
    });
    if (entered.outcome !== 'ok') return entered;
    const revision = BigInt(entered.reply.header.revision);
    const alive = new WaitingLease(this.connection, granted, this.context.requestTimeoutMs);
    try {
      // Waiting only reads, so the waiter keeps its place when it has to change members.
      const turn = await retryWhile(
        () => this.#untilFirst(request.lock, revision, deadlineMs, alive),
        (reply) => reply.outcome !== 'ok' && isMemberTrouble(reply) && !alive.signal.aborted,
        deadlineMs - performance.now(),
      );
      const first = turn.outcome === 'ok' && turn.first;
      if (first && (await this.#stillThere(key, revision)).outcome === 'ok') {
        return await this.granted(request, alive.latest, revision);
      }
      const left = await this.#leave(key, revision);
      if (left.outcome !== 'ok') return left;
      if (!left.held) return leaseEnded;
      if (turn.outcome === 'fail') return turn;
      return first || turn.outcome === 'unknown' ? placeGivenUp : { outcome: 'fail', code: 'busy' };
    } finally {
      alive.stop();
    }
  }

  /** Waits until no key is older than `revision`. `first` is false on timeout. */
  async #untilFirst(
    lock: string,
    revision: bigint,
    deadlineMs: number,
    alive: WaitingLease,
  ): Promise<Reply<{ readonly first: boolean }>> {
    for (;;) {
      const ahead = await this.#predecessor(lock, revision);
      if (ahead.outcome !== 'ok') return ahead;
      if (ahead.key === undefined) return { outcome: 'ok', first: true };
      if (performance.now() >= deadlineMs) return { outcome: 'ok', first: false };
      try {
        await this.#untilGone(ahead.key, ahead.revision, deadlineMs, alive.signal);
      } catch (error) {
        return alive.signal.aborted ? leaseEnded : failure(error);
      }
    }
  }

  /** Returns the contender directly before `revision`, and the revision of this read. */
  async #predecessor(
    lock: string,
    revision: bigint,
  ): Promise<Reply<{ readonly key: Buffer | undefined; readonly revision: bigint }>> {
    const request = {
      ...rangeFields(lockRange('queue', lock)),
      max_create_revision: String(revision - 1n),
      sort_target: 'Create',
      sort_order: 'Descend',
      limit: 1,
      keys_only: true,
    } as const;
    const sent = await sendOnce(this.connection, (api, options) => api.kv.range(request, options));
    if (sent.outcome !== 'ok') return sent;
    const { header, kvs } = sent.value;
    return { outcome: 'ok', key: kvs[0]?.key, revision: BigInt(header.revision) };
  }

  async #untilGone(
    key: Buffer,
    seenAt: bigint,
    deadlineMs: number,
    signal: AbortSignal,
  ): Promise<void> {
    const request = { from: key, end: undefined, startRevision: seenAt + 1n, previous: false };
    const watch = await openWatch(this.connection, request, signal);
    try {
      for (;;) {
        const untilMs = Math.min(deadlineMs, performance.now() + memberCheckEveryMs);
        const deletedAt = await untilDeleted(watch, signal, untilMs);
        if (deletedAt !== undefined || untilMs === deadlineMs) return;
        if (this.context.target.endpoints.length > 1) await watch.checkMember();
      }
    } finally {
      watch.close();
    }
  }

  /** Checks that the waiter's own key has not expired in the meantime (etcd #11456). */
  async #stillThere(key: string, revision: bigint): Promise<Reply<object>> {
    const sent = await transact(this.connection, {
      compare: [createdAt(key, revision)],
      success: [],
      failure: [],
    });
    if (sent.outcome !== 'ok') return sent;
    return sent.held ? { outcome: 'ok' } : leaseEnded;
  }

  /** Deletes this waiter's key. `held` is false if it was already gone. */
  async #leave(key: string, revision: bigint): Promise<Reply<{ readonly held: boolean }>> {
    return transact(this.connection, {
      compare: [createdAt(key, revision)],
      success: [{ request_delete_range: { key: nameBytes(key) } }],
      failure: [],
    });
  }

  protected register(
    { lock }: AcquireRequest,
    lease: bigint,
    createRevision: bigint,
  ): Pick<Grant, 'record' | 'fence'> {
    const record = keyOf(lock, lease);
    this.#created.set(record, createRevision);
    // The broken variant takes the key's version, which is 1 for every grant.
    return { record, fence: this.context.mutation === 'fence-does-not-grow' ? 1n : createRevision };
  }

  protected leaseOf({ record }: Grant): bigint {
    return BigInt(`0x${record.slice(record.lastIndexOf('/') + 1)}`);
  }

  protected ownerCheck({ record, fence }: Grant): ICompare {
    return createdAt(record, this.#created.get(record) ?? fence ?? 0n);
  }
}

function keyOf(lock: string, lease: bigint): string {
  return `${lock}/${leaseHex(lease)}`;
}

function put(request: AcquireRequest, { lease }: Granted): IRequestOp {
  const key = nameBytes(keyOf(request.lock, lease));
  return { request_put: { key, value: textToBuffer(request.owner), lease: String(lease) } };
}

function createdAt(key: string, revision: bigint): ICompare {
  return {
    key: nameBytes(key),
    target: 'Create',
    result: 'Equal',
    create_revision: String(revision),
  };
}
