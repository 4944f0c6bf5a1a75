/**
 * Shared code of the etcd lock clients: calls that return failures as outcomes, leases, keepalives,
 * loss detection and request classification.
 */
import type {
  ILeaseKeepAliveResponse,
  IRangeRequest,
  IRequestOp,
  ITxnRequest,
  ITxnResponse,
} from 'etcd3';
import { Interrupted, expectedError } from '../../../base/domain/errors.ts';
import type { OwnerToken } from '../../../locks/model/holder.ts';
import { definiteCodes } from './errors.ts';
import type { EtcdConnection } from './connection.ts';
import { prefixRange, rangeFields, type KeyRange } from './key-range.ts';
import type { Call } from './member.ts';
import { decodeFrame } from './messages.ts';
import { openWatch, type Watch } from './watch.ts';
import { failureOf } from '../../../chaos/protocol/failure.ts';
import type { LostListener, Grant, Reply, WireFormat } from '../../../chaos/protocol/protocol.ts';
import type { RequestFrame } from '../../../chaos/proxy/framing.ts';
import { neverAborted } from '../../../base/domain/waiting.ts';
import { textToBuffer } from '../../../base/platform/text-buffer.ts';
import { grantCall } from './reads.ts';
import { retryWhile } from '../../../base/platform/retry.ts';

/** Encodes a scenario's lock name. */
export function nameBytes(name: string): Buffer {
  return Buffer.from(name, 'utf8');
}

/** Sends one call, once. Never rejects for a server or network failure. */
export async function sendOnce<T>(
  connection: EtcdConnection,
  call: Call<T>,
): Promise<Reply<{ value: T }>> {
  try {
    return { outcome: 'ok', value: await connection.write(call, { signal: neverAborted() }) };
  } catch (error) {
    return failure(error);
  }
}

/** Rethrows any error that is not a `FencepostError`. */
export function failure(error: unknown): Reply<never> {
  return failureOf(error, definiteCodes);
}

/** Sends one transaction. `held` is true if its comparisons succeeded. */
export async function transact(
  connection: EtcdConnection,
  request: ITxnRequest,
): Promise<Reply<{ readonly held: boolean; readonly reply: ITxnResponse }>> {
  const sent = await sendOnce(connection, (api, options) => api.kv.txn(request, options));
  if (sent.outcome !== 'ok') return sent;
  return { outcome: 'ok', held: sent.value.succeeded, reply: sent.value };
}

/** A new lease. The holder measures its validity from `sentNs`. */
export interface Granted {
  readonly lease: bigint;
  readonly ttlMs: number;
  readonly sentNs: bigint;
}

/**
 * Tries again for as long as the acquire may wait. That is safe even after an unknown outcome,
 * because a lease without a key affects no lock. If no attempt succeeds, returns the first failure.
 */
export async function grantLease(
  connection: EtcdConnection,
  leaseMs: number,
  waitMs = 0,
): Promise<Reply<Granted>> {
  let firstFailure: Reply<never> | undefined;
  const attempt = async (): Promise<Reply<Granted>> => {
    const sentNs = process.hrtime.bigint();
    const sent = await sendOnce(connection, grantCall(leaseMs));
    if (sent.outcome === 'ok') return { outcome: 'ok', ...sent.value, sentNs };
    firstFailure ??= sent;
    return firstFailure;
  };
  return retryWhile(attempt, ({ outcome }) => outcome === 'unknown', waitMs);
}

interface KeepAliveStream {
  write(request: { ID: string }): void;
  end(): void;
  cancel(): void;
  on(event: 'data', listener: (reply: ILeaseKeepAliveResponse) => void): unknown;
  on(event: 'error', listener: (error: Error) => void): unknown;
  on(event: 'end', listener: () => void): unknown;
}

/**
 * Renews a lease to its granted TTL, using a stream with one request and one reply. Fails with
 * `not-owner` if the lease has ended.
 */
export async function keepAlive(
  connection: EtcdConnection,
  lease: bigint,
  timeoutMs: number,
): Promise<Reply<{ grantedTtlMs: number }>> {
  try {
    const { stream } = await connection.stream<KeepAliveStream>(
      (api, options) => api.leaseClient.leaseKeepAlive(options),
      { signal: neverAborted() },
    );
    const reply = await onlyReply(connection, stream, lease, timeoutMs);
    if (reply === undefined) {
      return { outcome: 'unknown', code: 'target-timeout', detail: `no answer in ${timeoutMs} ms` };
    }
    const grantedTtlMs = Number(reply.TTL) * 1000;
    if (grantedTtlMs > 0) return { outcome: 'ok', grantedTtlMs };
    return { outcome: 'fail', code: 'not-owner', detail: 'the lease has ended' };
  } catch (error) {
    return failure(error);
  }
}

function onlyReply(
  connection: EtcdConnection,
  stream: KeepAliveStream,
  lease: bigint,
  timeoutMs: number,
): Promise<ILeaseKeepAliveResponse | undefined> {
  return new Promise((resolve, reject) => {
    const settle = (end: () => void): void => {
      clearTimeout(timer);
      end();
      stream.end();
      stream.cancel();
    };
    const timer = setTimeout(() => {
      settle(() => {
        resolve(undefined);
      });
    }, timeoutMs);
    stream.on('data', (reply) => {
      settle(() => {
        resolve(reply);
      });
    });
    // Canceling the stream also emits an error, after the promise has settled.
    stream.on('error', (error) => {
      settle(() => {
        reject(connection.translate(error, 'write'));
      });
    });
    stream.on('end', () => {
      settle(() => {
        reject(connection.translate(new Error('14 UNAVAILABLE: the stream ended'), 'write'));
      });
    });
    stream.write({ ID: String(lease) });
  });
}

/** Identifies a grant, even if all grants use the same key. */
type GrantName = Pick<Grant, 'record' | 'owner'>;

/** Watches the keys of grants, and reports each deletion that this client did not request. */
export class LossWatch {
  readonly #connection: EtcdConnection;
  readonly #listeners: LostListener[] = [];
  readonly #watched = new Map<string, AbortController>();
  readonly #lost = new Set<string>();
  readonly #timeoutMs: number;

  constructor(connection: EtcdConnection, timeoutMs: number) {
    this.#connection = connection;
    this.#timeoutMs = timeoutMs;
  }

  onLost(listener: LostListener): void {
    this.#listeners.push(listener);
  }

  /**
   * Watches after `revision`, at which the grant was valid. Returns once the watch is confirmed or
   * fails.
   */
  async begin(lock: string, grant: GrantName, revision: bigint): Promise<void> {
    if (this.#watched.has(nameOf(grant))) return;
    const abort = new AbortController();
    this.#watched.set(nameOf(grant), abort);
    const { signal } = abort;
    const from = nameBytes(grant.record);
    const request = { from, end: undefined, startRevision: revision + 1n, previous: false };
    try {
      const watch = await openWatch(this.#connection, request, signal);
      // The first message confirms the watch.
      await watch.next(this.#timeoutMs);
      void this.#follow(watch, lock, grant, signal);
    } catch (error) {
      // Without a watch, the next renewal detects the loss.
      expectedError(error);
    }
  }

  /** Whether the service reported that this grant is over. */
  hasLost(grant: GrantName): boolean {
    return this.#lost.has(nameOf(grant));
  }

  /** Stops watching, so that a release is not reported as a loss. */
  end(grant: GrantName): void {
    this.#watched.get(nameOf(grant))?.abort();
    this.#watched.delete(nameOf(grant));
  }

  /** Reported once for each grant. */
  lose(lock: string, grant: GrantName, reason: string): void {
    if (!this.#watched.has(nameOf(grant))) return;
    this.end(grant);
    this.#lost.add(nameOf(grant));
    for (const listener of this.#listeners) listener(lock, reason);
  }

  close(): void {
    for (const watching of this.#watched.values()) watching.abort();
    this.#watched.clear();
  }

  async #follow(watch: Watch, lock: string, grant: GrantName, signal: AbortSignal): Promise<void> {
    try {
      const gone = await untilDeleted(watch, signal);
      this.lose(lock, grant, `${grant.record} was deleted at revision ${gone ?? '?'}`);
    } catch (error) {
      // Without a watch, the next renewal detects the loss.
      expectedError(error);
    } finally {
      watch.close();
    }
  }
}

function nameOf({ record, owner }: GrantName): string {
  return JSON.stringify([record, owner]);
}

const idleMs = 60_000;

/**
 * @returns the revision of the deletion, or undefined at the deadline
 * @throws {FencepostError} if the watch ends first
 */
export async function untilDeleted(
  watch: Watch,
  signal: AbortSignal,
  deadlineMs = Number.POSITIVE_INFINITY,
): Promise<bigint | undefined> {
  for (;;) {
    if (signal.aborted) throw new Interrupted();
    const leftMs = deadlineMs - performance.now();
    if (leftMs <= 0) return undefined;
    const message = await watch.next(Math.min(idleMs, leftMs));
    if (message?.kind !== 'events') continue;
    const deleted = message.events.find((event) => event.type === 'Delete');
    if (deleted !== undefined) return BigInt(deleted.kv.mod_revision);
  }
}

/**
 * Classifies a transaction by its first success operation: range is confirm, put is acquire, and
 * delete is release.
 */
export const etcdWire: WireFormat = {
  framing: 'grpc',
  requestAction({ bytes, path }: RequestFrame) {
    if (path === '/etcdserverpb.KV/Txn') return transactionAction(bytes);
    return path === undefined ? undefined : otherActions.get(path);
  },
};

const otherActions: ReadonlyMap<string, 'renew' | 'release'> = new Map([
  ['/etcdserverpb.Lease/LeaseKeepAlive', 'renew'],
  ['/etcdserverpb.KV/Put', 'renew'],
  ['/etcdserverpb.KV/DeleteRange', 'release'],
]);

function transactionAction(frame: Uint8Array): 'confirm' | 'acquire' | 'release' | undefined {
  try {
    const [first = {}] = decodeFrame('TxnRequest', frame).success ?? [];
    if (first.request_range !== undefined) return 'confirm';
    if (first.request_put !== undefined) return 'acquire';
    return first.request_delete_range === undefined ? undefined : 'release';
  } catch {
    // A custom worker may send a compressed or malformed message. It is forwarded unclassified.
    return undefined;
  }
}

/** `queue`: keys under `lock/`, of which the oldest holds the lock. `key`: the key `lock` itself. */
export type EtcdLayout = 'queue' | 'key';

export function lockRange(layout: EtcdLayout, lock: string): KeyRange {
  return layout === 'key'
    ? { from: nameBytes(lock), end: undefined }
    : prefixRange(nameBytes(`${lock}/`));
}

/** Requests the oldest key of a lock, which is the holder's. */
export function holderRequest(layout: EtcdLayout, lock: string): IRangeRequest {
  const range = rangeFields(lockRange(layout, lock));
  return { ...range, sort_target: 'Create', sort_order: 'Ascend', limit: 1 };
}

/** The key that records the last releaser, because a delete event does not identify the client. */
export function releaseKey(lock: string): Buffer {
  return nameBytes(`${lock}.released`);
}

/** The operation that records a release, in the transaction that deletes the key. */
export function recordRelease(lock: string, owner: OwnerToken): IRequestOp {
  return { request_put: { key: releaseKey(lock), value: textToBuffer(owner) } };
}
