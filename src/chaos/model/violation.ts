/** A violated invariant, and what explains it. */

/** A row that only one of two runs left. */
export interface RowDifference {
  /** The dependency, or the lock service. It is empty for a response. */
  readonly on: string;
  /** A table, or the masked name of Redis keys or HTTP requests. */
  readonly table: string;
  readonly run: 'serial' | 'concurrent';
  readonly row: Readonly<Record<string, string | null>>;
}

/** One value of a trial beside that of the closest serial run. */
export interface ValueDifference extends Pick<RowDifference, 'on' | 'table'> {
  /** The key of a row that both runs have, such as `id 7`, or the instance that got a response. */
  readonly row?: string | undefined;
  readonly column?: string | undefined;
  /** Set if the values are the numbers of requests, or of rows that were added or removed. */
  readonly counts?: 'rows' | 'requests' | undefined;
  /** The rows that are counted are the values of a key, such as a Redis list. */
  readonly inKey?: true | undefined;
  readonly serial: string | null;
  readonly concurrent: string | null;
}

export interface Violation {
  readonly invariant: string;
  readonly kind: 'sql' | 'command' | 'http' | 'at-most-once' | 'serial' | 'no-errors' | 'lock';
  readonly detail: string;
  /** The query of an SQL invariant, as the application file has it. */
  readonly query?: string | undefined;
  /** The first rows that an SQL invariant returned. */
  readonly rows?: readonly Readonly<Record<string, string | null>>[];
  /** For `serial`: the first differences from the most similar serial run. */
  readonly differences?: readonly RowDifference[];
  /** For `serial`: the same by column, with the contested row first. Absent in older reports. */
  readonly values?: readonly ValueDifference[] | undefined;
  /** For `serial`: nothing else differs, so the trial holds if the invariant ignores these. */
  readonly ignore?: readonly string[] | undefined;
  /** Set if the record of the trial shows it. */
  readonly cause?: ViolationCause | undefined;
  readonly anomaly?: Anomaly | undefined;
  /** One sentence about what the callers got, and what is wrong. Absent in older reports. */
  readonly summary?: string | undefined;
  /** It needed nothing that A sent after its lease was shortened, so A could not have prevented it. */
  readonly alreadySent?: true | undefined;
  /** The reason under `tolerate` in the application file. */
  readonly tolerated?: string | undefined;
  /** The invariants and the fault of that entry, such as `paid-once+balanced/lost-lock`. Absent in older reports. */
  readonly toleratedAs?: string | undefined;
}

export type CauseCode =
  | 'commit-after-release'
  | 'read-before-acquire'
  | 'ignored-failed-acquire'
  | 'continued-after-error'
  | 'task-dropped'
  | 'task-redelivered'
  | 'write-outside-lock'
  | 'no-lock'
  | 'different-locks'
  | 'shared-owner'
  | 'acquire-not-atomic'
  | 'write-after-lease'
  | 'ignored-failed-renewal'
  | 'wait-ended-without-grant'
  | 'renewal-retakes-lock'
  | 'renewal-deletes-lock'
  | 'not-renewed'
  | 'failed-after-wait'
  | 'wrong-wait-timeout'
  | 'waits-for-itself'
  | 'missed-wakeup'
  | 'unused-lock'
  | 'never-released'
  | 'repeated-work'
  | 'missing-cache-entry'
  | 'not-excluded'
  | 'unchecked-release'
  | 'unchecked-renewal'
  | 'lock-order'
  | 'lock-upgrade'
  | 'release-skipped'
  | 'no-expiry'
  | 'lease-too-long';

export interface ViolationCause {
  readonly code: CauseCode;
  /** A sentence about this trial. */
  readonly text: string;
}

export interface CodeFrame {
  /** From the folder of the application file if it is inside it, and otherwise from its package. */
  readonly file?: string | undefined;
  /** Set if the file is in the repository of the application file: from its root. */
  readonly repositoryPath?: string | undefined;
  readonly line?: number | undefined;
  readonly function?: string | undefined;
}

export type AnomalyCode =
  | 'lost-update'
  | 'check-then-insert'
  | 'check-then-act'
  | 'write-skew'
  | 'inconsistent-read'
  | 'stale-cache'
  | 'effect-before-commit'
  | 'deadlock-by-order'
  | 'deadlock-by-upgrade';

/** The kind of race that the conflicts of a trial form. */
export interface Anomaly {
  readonly code: AnomalyCode;
  /** The tables or masked keys of the conflicts. */
  readonly objects: readonly string[];
  /** Equal for violations that have one cause. */
  readonly id: string;
  /** The signature of the read that was out of date. Several writes can depend on one. */
  readonly read?: string | undefined;
  /** The database refused the second write, and the program did not handle that. */
  readonly refused?: boolean;
  /**
   * Absent for plain SQL.
   * - `upsert`: the write is an insert that handles a duplicate
   * - `reread`: two reads disagree, in an operation that also writes
   * - `statement`: one statement both checks and writes
   * - `key`: the data is in a key, as in Redis
   * - `other`: it is behind another service, or in several kinds of store
   */
  readonly form?: 'upsert' | 'reread' | 'statement' | 'key' | 'other' | undefined;
}

/**
 * What a client did while one step of its work took longer than the lease.
 * - `renews`: it kept the lock, or renewed it until the step timed out
 * - `none`: it sent nothing to the lock service, and the lease ended
 * - `ineffective`: it sent requests to the lock service, but still lost the lock
 * - `blocked`: its requests waited behind the slow step, on the same connection
 */
export type Renewal = 'renews' | 'none' | 'ineffective' | 'blocked';

export interface LockAnswers {
  /** Whether the lock client kept its contract. */
  readonly client: LockAnswer;
  /** Whether the writes survive a lost lease. */
  readonly lostLease: LockAnswer;
  /** Absent unless a slow holder was tested. */
  readonly renewal?: Renewal | undefined;
}

export interface LockAnswer {
  readonly verdict: 'held' | 'violated' | 'not-exercised';
  /** The number of trials that tested it. */
  readonly trials: number;
  /** The number of further trials that could not be judged. The verdict says nothing about them. */
  readonly droppedTrials?: number;
  /** The faults of the trials that tested it. Absent in older reports. */
  readonly faults?: readonly string[];
  readonly causes: readonly ViolationCause[];
}
