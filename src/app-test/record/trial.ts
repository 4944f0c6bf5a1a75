/**
 * Everything that happened in a trial, without values. Reports and explanations are made from it.
 * Times are from `performance.now()` and, once saved, from the start of the trial.
 */
import type { AppFaultName } from '../../chaos/model/app-faults.ts';
import type {
  RowScope,
  SessionLockCall,
  SqlRequestFacts,
  WriteEffect,
} from '../../chaos/proxy/facts.ts';
import type {
  InstanceEnd,
  LockObservation,
  RequestCount,
  TrialObservation,
  TrialTiming,
} from './observation.ts';
import type { RunResult } from './result.ts';
import type { Evidence } from '../../base/domain/evidence.ts';
import type {
  InstanceName,
  LockEffect,
  PausePoint,
  TrialEvent,
  TrialReport,
} from '../../chaos/model/app-report.ts';
import type { Violation } from '../../chaos/model/violation.ts';
import type { WireReply } from '../../chaos/proxy/wire.ts';
import type { Action } from './action.ts';
import type { FaultNeed } from '../../chaos/fault-table/traits.ts';

/**
 * - `setup`: start-up and session setup
 * - `timer`: a background read
 * - `lock`: it concerns only a recognized lock
 * - `transaction`: BEGIN, COMMIT and the like
 * - `data`: anything else
 */
export type RequestRole = 'setup' | 'timer' | 'lock' | 'transaction' | 'data';

export interface RecordedRequest {
  readonly instance: InstanceName;
  readonly channel: string;
  readonly text: string;
  readonly signature: string;
  readonly role: RequestRole;
  /** The request may change data. A read that locks rows does not count. */
  readonly writes: boolean;
  /** The tables or masked keys that the request names. Empty if they are unknown. */
  readonly objects: readonly string[];
  /** The rows that the request selects. Recorded only in a violating trial. */
  readonly rows?: readonly RowScope[] | undefined;
  /** The request as a point: under the lock (`point`), and anywhere in the work (`anyPoint`). */
  readonly point?: PausePoint | undefined;
  readonly anyPoint?: PausePoint | undefined;
  readonly arrivedMs: number;
  /** Absent if the request was never forwarded. */
  readonly sentMs?: number | undefined;
  readonly repliedMs?: number | undefined;
  /** When the request took effect: usually, when the server answered. */
  readonly atMs: number;
  readonly reply?: Pick<WireReply, 'text' | 'status' | 'injected' | 'isError'> | undefined;
  /** For a request that may write: what it did, before any rollback. */
  readonly effect?: WriteEffect | undefined;
  readonly sql?:
    | Pick<SqlRequestFacts, 'control' | 'commits' | 'changesSchema' | 'verbs' | 'isPrivate'>
    | undefined;
  readonly sessionLock?: SessionLockCall | undefined;
  /** What the request seems to do to a lock, judged by its names. This guess never causes a violation. */
  readonly apparentLock?: 'use' | 'release' | undefined;
  /** When the write became visible. Absent if it had no effect, or was rolled back. */
  readonly committedMs?: number | undefined;
  /** The request was sent outside a transaction, and a breakpoint held its commit. */
  readonly hadCommitHeld?: true | undefined;
  /** When the first statement of the request's transaction was sent. */
  readonly snapshotMs?: number | undefined;
  /** The request seems to read under READ COMMITTED, and so not from the snapshot at `snapshotMs`. */
  readonly readsLatest?: boolean | undefined;
  readonly lockEffect?: LockEffect | undefined;
  /** These four are described in `Exchange`. */
  readonly renewing?: true | undefined;
  readonly queued?: boolean | undefined;
  readonly overtaken?: boolean | undefined;
  readonly pipelined?: true | undefined;
  /** Without a fault, the program sends this request only while it holds the lock. */
  readonly guarded?: boolean | undefined;
  /** The database's ID of the connection that carried the request. */
  readonly connection?: number | undefined;
  /** The connection is still in a transaction after the request. */
  readonly inTransaction?: boolean | undefined;
  /** For an apparent lock: a number that is equal for requests with equal keys or values. */
  readonly values?: number | undefined;
  /** The lock that the request addressed while the other instance held it. */
  readonly busyLock?: string | undefined;
  /** The request names the record of a lock that A held when the fault began, or a lease table. */
  readonly contests?: boolean;
  /** The request is background traffic: an instance without work sends it too. */
  readonly idle?: boolean;
  readonly awaitsReplicas?: boolean | undefined;
  /** The request neither reads nor changes stored data, although it may publish a message. */
  readonly usesNoData?: boolean | undefined;
  /** The request belongs to an instance that was run again after both had stopped. */
  readonly rerun?: boolean;
}

export function isCommittedData({ role, writes, committedMs }: RecordedRequest): boolean {
  return role === 'data' && writes && committedMs !== undefined;
}

export interface RecordedGrant {
  readonly instance: InstanceName;
  readonly name: string;
  readonly fromMs: number;
  readonly toMs?: number | undefined;
  /** `taken`: a request of the other instance removed or replaced it. */
  readonly end?: 'released' | 'taken' | 'expired' | undefined;
  readonly expires?: boolean;
  /** The longest lease of the grant. Absent if it had no expiry, or one of unknown length. */
  readonly leaseMs?: number | undefined;
}

export interface RecordedViolation extends Violation {
  /** For a built-in invariant: the time of the request that caused it. */
  readonly atMs?: number | undefined;
  /** The violation had already occurred when A resumed. */
  readonly beforeResume?: boolean;
  /** For `sql`: the names in its query. */
  readonly names?: readonly string[];
  /** For `at-most-once`: the times of the requests that count. */
  readonly requestsMs?: readonly (number | undefined)[];
}

/** The texts of the events in which an instance waits for the lock under test, or for a database. */
export const testedLock = 'the lock';
export const databaseLock = "the other instance's database lock";

/** How the schedule ended. */
export interface ScheduleEnding extends Pick<TrialReport, 'note' | 'problem'> {
  /**
   * - `passed`: the schedule took place
   * - `stuck`: a deadlock, or a lock without an expiry, ended it
   */
  readonly outcome: Exclude<TrialReport['outcome'], 'violated'> | 'stuck';
  /** What a violation in this trial needs, if that differs from the usual need of the fault. */
  readonly need?: FaultNeed | undefined;
  /** The fault that the schedule amounts to, if it is not the planned one. */
  readonly countsAs?: AppFaultName | undefined;
  /** Holding an instance has itself become a fault, which may be the cause of what followed. */
  readonly disturbed?: boolean | undefined;
  /** fencepost kept an instance from finishing, so some of the work is missing. */
  readonly unfinished?: boolean | undefined;
}

/** The fault that a delay has become. */
export interface Disturbance {
  /** A client's timeout is a `lose-reply`: the request takes effect, and its sender does not learn that. */
  readonly fault: 'pause' | 'lose-reply';
  /** False if the disturbance is only inferred from timing. */
  readonly isObserved: boolean;
  readonly note: string;
}

export interface AcceptedRisk {
  readonly invariant: string | readonly string[];
  readonly fault: AppFaultName;
}

/** What a verdict is made from. */
export interface TrialFacts {
  readonly fault: AppFaultName;
  /** B was a second trigger to the process of A. */
  readonly oneProcess: boolean;
  /** Each instance had a task of its own, and the queue was drained. */
  readonly isQueued?: boolean;
  /** The lock is that queue's claim on a task. */
  readonly lockIsClaim?: boolean;
  /** `lock.maxLease`, unless an earlier trial has already violated it. */
  readonly maxLeaseMs?: number | undefined;
  /** `lock.mustRenew`. */
  readonly mustRenew?: boolean | undefined;
  /** What the client did about its lease during a slow step, in a trial that hindered no renewal on purpose. */
  readonly renewal?: TrialReport['renewal'];
  /** A breach of the lock client's contract is a violation even if this trial shows no damage. */
  readonly isStrict?: boolean | undefined;
  /** The risks that the file accepts. */
  readonly tolerate?: readonly AcceptedRisk[] | undefined;
  /** The verdict sets it: A lost its lock while it was running, although it renews or must renew. */
  readonly failedToRenew?: boolean | undefined;
  /**
   * The user named the fault, and only `serial` checks the data. The trial then passes only with the data of a
   * serial run.
   */
  readonly needsSerialData?: boolean | undefined;
  /** The record of the serial runs, relative to the run folder. */
  readonly baseline: string;
  readonly schedule: readonly Action[];
  readonly ending: ScheduleEnding;
  /** Counts only if `ending.disturbed` is set. */
  readonly disturbance?: Disturbance | undefined;
  readonly observation?: TrialObservation | undefined;
  readonly instances?: Readonly<Partial<Record<InstanceName, InstanceEnd>>> | undefined;
  readonly timing?: TrialTiming | undefined;
  /** A and B had to share the host name that owns their lock, and the report says so. */
  readonly sharesOwner?: boolean;
  readonly lockObservations?: readonly LockObservation[] | undefined;
  readonly requestCounts?: readonly RequestCount[] | undefined;
  /** In the order of `atMs`. */
  readonly requests: readonly RecordedRequest[];
  readonly grants: readonly RecordedGrant[];
  /** What the actions did. */
  readonly events: readonly TrialEvent[];
  readonly evidence: readonly Evidence[];
  /** The result before any instance ran again. Absent if the trial ended early. */
  readonly result?: RunResult | undefined;
  /** The instances that ran again, each with the invariants that were violated before it did. */
  readonly reruns: readonly {
    readonly instance: InstanceName;
    readonly violated: readonly string[];
  }[];
  /** The checks in the user's file that failed: `sql`, `command` and `http`. */
  readonly observed: readonly RecordedViolation[];
  /** The invariants that the trial has checked. */
  readonly checked: readonly string[];
}

/** The facts of a trial, with the violations that the verdict found. */
export interface TrialRecord extends TrialFacts {
  readonly violations: readonly RecordedViolation[];
}

/** What B waits for if both requests of one process use one connection. */
export const heldConnection = "the connection of A's held request";
export const busyProcess = 'its process, which handles one request at a time';
