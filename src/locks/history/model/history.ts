/**
 * A history indexed once for all checkers, with paired operations, grants and facts by lock. Times
 * are nanoseconds since the first event on the same clock, or `Infinity` for never. They are exact
 * below 2^53 ns (104 days), and the assumptions check rejects longer histories.
 */
import type { Outcome } from '../../model/history-event.ts';
import type { ClockSkew } from './clock-skew.ts';
import type { TimedEvent, TimedHistory } from './timed-events.ts';
import type { IntervalList } from './interval-list.ts';

/**
 * An invocation and its completion. Without a completion, it stays open with an unknown outcome.
 */
export interface Operation {
  readonly invoke: TimedEvent<'invoke'>;
  readonly complete: TimedEvent<'complete'> | undefined;
  /** `unknown` for an operation still open at the end. */
  readonly outcome: Outcome;
  readonly startNs: number;
  /** Infinity after `unknown`: it may take effect at any later time. */
  readonly replyNs: number;
  /** The grant that this operation created or ran under, matched by owner and worker. */
  readonly grant: HistoryGrant | undefined;
}

/** At most `limit` permits can be held at once. The limit is Infinity for read locks. */
export interface Sharing {
  readonly permits: number;
  readonly limit: number;
}

/** One grant of a lock that its holder knows of. */
export interface HistoryGrant {
  readonly lock: string;
  readonly worker: string;
  readonly process: string;
  readonly owner: string | undefined;
  readonly fence: bigint | undefined;
  /** Position among the lock's grants, in reply order. */
  readonly index: number;
  /** Undefined for an exclusive grant. */
  readonly sharing: Sharing | undefined;
  /** The minimum hold count of a reentrant lock. The lock is free at 0. */
  readonly depth: number;
  /** The operation whose reply proved the grant: an acquire, or a confirm after a lost reply. */
  readonly proof: Operation;
  /** Invocation of the acquire: the grant cannot be older. */
  readonly startNs: number;
  /** The reply time, from which the lock was definitely held. */
  readonly grantedNs: number;
  /** The holder's own deadline, renewals included; Infinity without a lease. */
  readonly validUntilNs: number;
  /** The granted lease in ms, or the requested lease if that is unknown. */
  readonly leaseMs: number | undefined;
  /** Successful renewals, in order. */
  readonly renewals: readonly Operation[];
  readonly release: Operation | undefined;
  /** When the holder was notified that it had lost the lock; Infinity if never. */
  readonly lossNs: number;
  readonly lossSeq: number | undefined;
  /**
   * End of the definite hold: the release was invoked, a loss was reported, or the lease expired.
   */
  readonly endNs: number;
  /**
   * The observation that the service or an operator ended the grant, other than by a known lease.
   */
  readonly endedBy: TimedEvent<'observation'> | undefined;
}

/**
 * - `counted`: the resource accepted it
 * - `refused`: the resource rejected it
 * - `repeated`: an idempotent reply with no further effect
 * - `absent`: definitely no effect, and no sign that it arrived
 * - `maybe`: the reply was lost and no ledger records the outcome
 */
export type Fate = 'counted' | 'refused' | 'repeated' | 'absent' | 'maybe';

export interface Attempt {
  readonly operation: Operation;
  readonly fate: Fate;
  /** The fencing token. */
  readonly token: bigint | undefined;
  readonly owner: string | undefined;
  /** Identifies the fenced row: its resource and subject. */
  readonly row: string;
  /** The resource's own order of accepted writes in this row. */
  readonly version: bigint | undefined;
  /** The event that proves the outcome: the completion or the ledger row. */
  readonly seq: number;
}

/** The indexed events of one lock. */
export interface IndexedLock {
  readonly name: string;
  readonly operations: readonly Operation[];
  /** Subsets of `operations`, by action. */
  readonly acquires: readonly Operation[];
  readonly renewals: readonly Operation[];
  readonly releases: readonly Operation[];
  readonly grants: readonly HistoryGrant[];
  /** The intervals in which exclusive grants were definitely held. Built on first use. */
  readonly exclusiveHolds: () => IntervalList<HistoryGrant>;
  /** Read locks or permits were requested: their grants may overlap, and have no order. */
  readonly shared: boolean;
  /** Writes, effects and checkpoints among the operations. */
  readonly attempts: readonly Attempt[];
  readonly observations: readonly TimedEvent<'observation'>[];
  readonly notices: readonly TimedEvent<'notice'>[];
  /** The clocks of the lock's events. Times are compared only if there is a single clock. */
  readonly clocks: ReadonlySet<string>;
}

export interface HistoryIndex extends TimedHistory {
  readonly faults: readonly TimedEvent<'fault'>[];
  /** The skew that a violation must exceed. */
  readonly skew: ClockSkew;
  /** Describes the first completion or invocation that cannot be paired. */
  readonly pairingProblem: string | undefined;
  /** Instant of the last event of the header's clock. */
  readonly endNs: number;
  /** All locks, or only the one that is being checked. */
  readonly locks: ReadonlyMap<string, IndexedLock>;
}
