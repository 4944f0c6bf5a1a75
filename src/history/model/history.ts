/**
 * A history indexed once for all checkers: operations paired, grants built, facts by lock.
 * Instants are numbers: nanoseconds since the first event of the same clock, `Infinity` for never.
 * They are exact below 2^53 ns (104 days); the assumptions check refuses longer histories.
 */
import type { HistoryHeader, Outcome } from '../../domain/run/event.ts';
import type { CompleteRow, FaultRow, InvokeRow, NoticeRow, ObservationRow } from './event-rows.ts';
import type { EventTable, ExactNumber } from './event-table.ts';
import type { IntervalList } from './interval-list.ts';

/** One operation: its invocation and, if it came, its completion. None means unknown, open for ever. */
export interface Operation {
  readonly invoke: InvokeRow;
  readonly complete: CompleteRow | undefined;
  /** `unknown` for an operation still open at the end. */
  readonly outcome: Outcome;
  readonly startNs: number;
  /** Infinity after `unknown`: it may take effect at any later time. */
  readonly replyNs: number;
  /** The grant this operation made or was done under, as far as owner and worker tell. */
  readonly grant: Grant | undefined;
}

/** Of all shared grants at one instant, at most `limit` permits are out; Infinity for read locks. */
export interface Sharing {
  readonly permits: number;
  readonly limit: number;
}

/** One grant of a lock that its holder knows of. */
export interface Grant {
  readonly lock: string;
  readonly worker: string;
  readonly process: string;
  readonly owner: string | undefined;
  readonly fence: bigint | undefined;
  /** Worker, owner (0 for none) and fence again, for comparing. */
  readonly workerId: number;
  readonly ownerId: number;
  readonly token: ExactNumber | undefined;
  /** Place among the lock's grants, in the order of their replies. */
  readonly index: number;
  /** How it may stand beside others; undefined when it is exclusive. */
  readonly sharing: Sharing | undefined;
  /** How often its owner surely holds it (reentrant locks): it is free at 0. */
  readonly depth: number;
  /** The operation whose reply proved the grant: an acquire, or a confirm after a lost reply. */
  readonly proof: Operation;
  /** Invocation of the acquire: the grant cannot be older. */
  readonly startNs: number;
  /** Reply: from here on the lock was held in every explanation. */
  readonly grantedNs: number;
  /** The holder's own deadline, renewals included; Infinity without a lease. */
  readonly validUntilNs: number;
  /** The lease granted (or requested, where the history does not tell), in ms. */
  readonly leaseMs: number | undefined;
  /** Renewals answered ok, in order. */
  readonly renewals: readonly Operation[];
  readonly release: Operation | undefined;
  /** When the holder was notified that it had lost the lock; Infinity if never. */
  readonly lossNs: number;
  readonly lossSeq: number | undefined;
  /** End of what was surely held: release invoked, loss reported, or validity over. */
  readonly endNs: number;
  /** The service or an operator ended the record by this fact, which the lease did not foresee. */
  readonly endedBy: ObservationRow | undefined;
}

/**
 * - `counted`: accepted by the resource; `refused`: it arrived and the resource said no
 * - `repeated`: an idempotent answer, nothing further was done
 * - `absent`: surely no effect, and no sign that it arrived
 * - `maybe`: reply lost and no ledger settles it
 */
export type Fate = 'counted' | 'refused' | 'repeated' | 'absent' | 'maybe';

export interface Attempt {
  readonly operation: Operation;
  readonly fate: Fate;
  /** Its fencing token, for comparing. */
  readonly token: ExactNumber | undefined;
  /** Number of its owner's name; 0 where it was not reported. */
  readonly ownerId: number;
  /** Resource and subject, as one number: a fenced row. */
  readonly row: number;
  /** The resource's own order of accepted writes in this row. */
  readonly version: ExactNumber | undefined;
  /** Event that shows the fate: the completion, or the ledger row. */
  readonly seq: number;
}

/** Everything the history says of one lock. */
export interface LockHistory {
  readonly name: string;
  readonly operations: readonly Operation[];
  /** Those of the operations that are acquires, renewals or releases. */
  readonly acquires: readonly Operation[];
  readonly renewals: readonly Operation[];
  readonly releases: readonly Operation[];
  readonly grants: readonly Grant[];
  /** When each exclusive one was surely held; made on first use. */
  readonly exclusiveHolds: () => IntervalList<Grant>;
  /** Read locks or permits were requested: their grants may overlap, and have no order. */
  readonly shared: boolean;
  /** Writes, effects and checkpoints among the operations. */
  readonly attempts: readonly Attempt[];
  readonly observations: readonly ObservationRow[];
  readonly notices: readonly NoticeRow[];
  /** Clocks that its events name; their instants are compared only when there is one. */
  readonly clocks: ReadonlySet<string>;
}

/** What a history says beyond its locks. */
export interface HistoryFacts {
  readonly header: HistoryHeader;
  readonly table: EventTable;
  readonly faults: readonly FaultRow[];
  /** The first completion or invocation that cannot be paired, as a sentence. */
  readonly pairingProblem: string | undefined;
  /** Instant of the last event of the header's clock. */
  readonly endNs: number;
  readonly timeOf: (event: { readonly timeNs: number }) => number;
}

/** All its locks, or those that are judged at a time. */
export interface HistoryIndex extends HistoryFacts {
  readonly locks: ReadonlyMap<string, LockHistory>;
}
