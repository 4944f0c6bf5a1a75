/** Shared types and helpers for the protocol contract. */
import type {
  LockClient,
  LockObserver,
  Grant,
  MutationRole,
  ObservedState,
} from '../../../../src/chaos/protocol/protocol.ts';
import type { OwnerToken } from '../../../../src/locks/model/holder.ts';
import type { LabHandle } from '../../../helpers/servers.ts';
import type { AnsweredBy, ProxyGroup } from '../../scenario-run/proxy-group.ts';

export interface ProtocolFacts {
  /** Protocol id. */
  readonly id: string;
  readonly lab: Pick<LabHandle, 'target'>;
  /** Shortest lease worth testing with, in ms. */
  readonly leaseMs: number;
  /** A second acquire with the same owner token. */
  readonly repeatedAcquire: 'same-grant' | 'busy';
  /** How the observer sees a plain release. */
  readonly releaseIsSeenAs: 'released' | 'removed-early' | 'session-ended';
  /** How the observer sees the end of a hold whose client fell silent. */
  readonly silenceIsSeenAs: 'expired' | 'session-ended';
  /**
   * Client behavior after an unanswered acquire. Defaults to `nothing`. With `clean-up`, the client
   * immediately removes anything the acquire may have written.
   */
  readonly afterNoAnswer?: 'nothing' | 'clean-up';
  /** Which servers store the lock. Defaults to `every-server`. */
  readonly answeredBy?: AnsweredBy;
  /** Maximum time from the client's last activity until the record expires, in ms. */
  readonly endsWithinMs: number;
}

export interface Contender {
  readonly client: LockClient;
  /** Proxies to all of the lock's servers. */
  readonly proxy: ProxyGroup;
}

/** Long enough never to end during a test. */
export const longLeaseMs = 30_000;
export const requestTimeoutMs = 1000;

/** Acquires the lock and returns the grant, or throws. */
export async function take(
  { client }: Pick<Contender, 'client'>,
  lock: string,
  owner: OwnerToken,
  leaseMs = longLeaseMs,
  waitMs = 0,
): Promise<Grant> {
  const reply = await client.acquire({ lock, owner, leaseMs, waitMs });
  if (reply.outcome !== 'ok') throw new Error(`acquire: ${JSON.stringify(reply)}`);
  return reply.grant;
}

/**
 * Runs `play` with the shortest useful lease. If the lease expires too early on a busy machine,
 * `play` returns false and is retried with twice the lease.
 */
export async function withFittingLease(
  { leaseMs: shortestMs }: Pick<ProtocolFacts, 'leaseMs'>,
  play: (leaseMs: number) => Promise<boolean>,
): Promise<void> {
  const longestMs = 8 * shortestMs;
  for (let leaseMs = shortestMs; leaseMs <= longestMs; leaseMs *= 2) {
    if (await play(leaseMs)) return;
  }
  throw new Error(`even a lease of ${longestMs} ms was over too early`);
}

/** Per-test fixtures. */
export interface Stage {
  readonly contender: (
    mutation?: MutationRole,
    betweenRequests?: () => Promise<void>,
  ) => Promise<Contender>;
  readonly owner: (name: string) => OwnerToken;
  readonly silentUntilGone: (who: Contender, owner: OwnerToken) => Promise<void>;
  readonly observer: () => LockObserver;
  readonly lock: () => string;
}

/** Returns the remaining TTL in ms: 0 if the lock is absent, Infinity if it never expires. */
export function ttlOf(state: ObservedState): number {
  return state.kind === 'held' ? (state.ttlMs ?? Infinity) : 0;
}

export function ascending(a: bigint, b: bigint): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
