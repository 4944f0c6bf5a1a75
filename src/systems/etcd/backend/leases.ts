/** Queries the remaining and granted TTL of leases, with limited concurrency. */
import pLimit from 'p-limit';
import { FencepostError } from '../../../base/domain/errors.ts';
import { unknown, known, type Known } from '../../../base/domain/known.ts';
import { maxDetailedWaiters, unreadWaiter } from '../../../locks/model/holder.ts';
import type { Lease } from '../../../locks/model/lease.ts';
import type { Text } from '../../../base/domain/text.ts';
import { leaseCall } from '../client/reads.ts';
import type { EtcdConnection } from '../client/connection.ts';
import { inQueueOrder, leaseHex } from '../conventions/queue.ts';
import type { EtcdKey, EtcdRecord } from '../conventions/types.ts';

/** The state of a lease, as reported by the leader. */
export type LeaseState =
  | {
      readonly kind: 'living';
      /** Whole seconds, rounded down by the server. */
      readonly ttlMs: number;
      readonly grantedMs: number;
      /** The attached keys. Undefined if they were not requested. */
      readonly keys: readonly Text[] | undefined;
      readonly raftTerm: bigint;
    }
  /** It expired or was revoked. */
  | { readonly kind: 'gone'; readonly raftTerm: bigint }
  | { readonly kind: 'unknown'; readonly reason: string };

const inFlight = 16;

/**
 * Returns `unknown` if permission is denied.
 * @throws {FencepostError} if the cluster fails
 */
export async function readLease(
  connection: EtcdConnection,
  lease: bigint,
  how: { readonly keys: boolean; readonly signal: AbortSignal },
): Promise<LeaseState> {
  try {
    const { answer, ttlS, grantedTtlS, keys } = await connection.read(leaseCall(lease, how), how);
    const { raftTerm } = answer;
    // An expired lease that is not yet revoked has a TTL of 0 or less.
    if (ttlS < 0) return { kind: 'gone', raftTerm };
    return {
      kind: 'living',
      ttlMs: ttlS * 1000,
      grantedMs: grantedTtlS * 1000,
      keys: how.keys ? keys : undefined,
      raftTerm,
    };
  } catch (error) {
    if (!(error instanceof FencepostError)) throw error;
    if (error.code === 'lease-not-found') return { kind: 'gone', raftTerm: 0n };
    if (error.code !== 'permission-denied') throw error;
    // Newer servers list a lease's keys only if the user can read all of them.
    if (how.keys) return readLease(connection, lease, { ...how, keys: false });
    return { kind: 'unknown', reason: 'this account cannot read leases' };
  }
}

/** The holder and the waiters whose leases are read. */
export function frontOfQueue({ keys }: EtcdRecord): readonly EtcdKey[] {
  return inQueueOrder(keys).slice(0, 1 + maxDetailedWaiters);
}

/** Requests each lease once. */
export async function readLeases(
  connection: EtcdConnection,
  leases: Iterable<bigint>,
  how: { readonly keys: boolean; readonly signal: AbortSignal },
): Promise<ReadonlyMap<bigint, LeaseState>> {
  const limit = pLimit(inFlight);
  const wanted = [...new Set(leases)].filter((lease) => lease !== 0n);
  const states = await Promise.all(
    wanted.map((lease) =>
      limit(async () => [lease, await readLease(connection, lease, how)] as const),
    ),
  );
  return new Map(states);
}

/**
 * A bounded lease cache for long listings, where many locks may share a lease. Cached TTLs are
 * counted down locally.
 */
export class LeaseMemory {
  readonly #connection: EtcdConnection;
  readonly #signal: AbortSignal;
  readonly #cache = new Map<bigint, { readonly state: LeaseState; readonly atMs: number }>();

  constructor(connection: EtcdConnection, signal: AbortSignal) {
    this.#connection = connection;
    this.#signal = signal;
  }

  async read(leases: readonly bigint[]): Promise<ReadonlyMap<bigint, LeaseState>> {
    const nowMs = performance.now();
    const states = new Map<bigint, LeaseState>();
    for (const lease of leases) {
      const reported = this.#cache.get(lease);
      if (reported !== undefined && nowMs - reported.atMs < freshMs(reported.state)) {
        states.set(lease, later(reported.state, nowMs - reported.atMs));
      }
    }
    const fetched = await readLeases(
      this.#connection,
      leases.filter((lease) => !states.has(lease)),
      { keys: false, signal: this.#signal },
    );
    if (this.#cache.size + fetched.size > maxCached) this.#cache.clear();
    for (const [lease, state] of fetched) {
      states.set(lease, state);
      this.#cache.set(lease, { state, atMs: nowMs });
    }
    return states;
  }
}

const maxCached = 10_000;
const longestFreshMs = 30_000;

/** The cache lifetime. Renewals during it are missed, so it is shorter for a short TTL. */
function freshMs(state: LeaseState): number {
  return state.kind === 'living' ? Math.min(longestFreshMs, state.ttlMs / 4) : longestFreshMs;
}

function later(state: LeaseState, afterMs: number): LeaseState {
  if (state.kind !== 'living') return state;
  // Use whole seconds, like the server.
  const ttlMs = Math.max(0, state.ttlMs - Math.round(afterMs / 1000) * 1000);
  return { ...state, ttlMs };
}

/** Converts a lease to the backend-independent type. `shared` excludes the lock's own keys. */
export function toLease(
  lease: bigint,
  states: ReadonlyMap<bigint, LeaseState>,
  lock: EtcdRecord,
): Lease {
  if (lease === 0n) return { kind: 'never' };
  const state = states.get(lease);
  if (state === undefined) return lock.keys.length > maxDetailedWaiters ? unreadWaiter : notQueried;
  if (state.kind === 'unknown') return state;
  if (state.kind === 'gone') {
    return { kind: 'unknown', reason: `lease ${leaseHex(lease)} ended while the lock was read` };
  }
  return {
    kind: 'ttl',
    ttlMs: Math.max(0, state.ttlMs),
    grantedMs: known(state.grantedMs),
    id: leaseHex(lease),
    epoch: epochOf(state.raftTerm),
    shared: sharedKeys(state.keys, lock),
  };
}

const notQueried: Lease = { kind: 'unknown', reason: '`fencepost ls` did not query this lease' };

const sharingUnknown = unknown(
  'the other keys of this lease were not queried, or are not visible to this account',
);

const ownKeys = new WeakMap<EtcdRecord, ReadonlySet<Text>>();

function sharedKeys(keys: readonly Text[] | undefined, lock: EtcdRecord): Known<readonly Text[]> {
  if (keys === undefined) return sharingUnknown;
  const own = ownKeys.get(lock) ?? new Set(lock.keys.map(({ key }) => key));
  ownKeys.set(lock, own);
  return known(keys.filter((key) => !own.has(key)));
}

/** TTLs are comparable only within one raft term. */
export function epochOf(raftTerm: bigint): string {
  return `raft term ${raftTerm}`;
}
