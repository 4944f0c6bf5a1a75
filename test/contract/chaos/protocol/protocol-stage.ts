/** What the parts of the protocol contract share: declared differences, contenders, small readers. */
import type {
  LockClient,
  LockObserver,
  Grant,
  MutationRole,
  ObservedState,
} from '../../../../src/chaos/protocol/protocol.ts';
import type { OwnerToken } from '../../../../src/domain/lock/holder.ts';
import type { LabHandle } from '../../../helpers/servers.ts';
import type { AnsweredBy, ProxyGroup } from '../proxy-group.ts';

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
   * What a client does about an acquire without an answer. Default `nothing`; `clean-up`: it takes
   * back at once whatever the acquire may have left.
   */
  readonly afterNoAnswer?: 'nothing' | 'clean-up';
  /** Which of the servers that a client reaches has the lock. Default `every-server`. */
  readonly answeredBy?: AnsweredBy;
  /** Longest time from the last sign of life to the record's end, in ms. */
  readonly endsWithinMs: number;
}

export interface Contender {
  readonly client: LockClient;
  /** To every server of the lock. */
  readonly proxy: ProxyGroup;
}

/** Long enough never to end during a test. */
export const longLeaseMs = 30_000;
export const requestTimeoutMs = 1000;

/** The grant of an acquire that must succeed. */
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
 * Plays with the shortest lease worth testing. A play that a busy machine kept until its lease was
 * over has shown nothing: it says so by `false`, and is played again with a lease twice as long.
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

/** What one test may use. */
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

/** Left on the server in ms: 0 when absent, Infinity without a TTL. */
export function ttlOf(state: ObservedState): number {
  return state.kind === 'held' ? (state.ttlMs ?? Infinity) : 0;
}

export function ascending(a: bigint, b: bigint): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
