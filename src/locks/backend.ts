/**
 * A backend reads the locks on one target and releases single grants. Terms used here:
 * - record: a key, node or row on the server
 * - convention: the format in which a lock library stores its records
 * - grant: one acquisition of a lock by one owner
 *
 * test/contract/locks/backend/backend.contract.ts tests every built-in implementation.
 */
import type { ClaimSearch } from './model/row.ts';
import type { CustomConventions } from './conventions/convention-set.ts';
import type { ColumnMeanings } from './model/column-meanings.ts';
import type { Target, TargetKind } from '../base/domain/target.ts';
import type { ReleaseEffect } from './model/effect.ts';
import type { FenceRecord } from './model/fence.ts';
import type { Waiters } from './model/holder.ts';
import type { JobSearchOptions, LockJob } from './model/job.ts';
import type { Known } from '../base/domain/known.ts';
import type { Cleaning } from './model/leftovers.ts';
import type { RenewalSample, ObservationWindow } from './model/lease.ts';
import type { ConventionId, LockDetail, LockRef, LockSnapshot, ServerView } from './model/lock.ts';
import type { ServerInfo } from './model/server-info.ts';
import type {
  PreviewOptions,
  ReleaseOptions,
  ReleasePreview,
  ReleaseResult,
  Preflight,
} from './model/release.ts';
import type { UndescribedTable } from './model/undescribed-table.ts';
import type { Text } from '../base/domain/text.ts';
import type { Restoration } from './restoration.ts';
import type { RequestSampler } from './request-sampler.ts';
import type { MarkerFamilies } from './markers.ts';

/** What to list. */
export interface LockQuery {
  /** The user says that `pattern` names locks, so an owner token that expires needs no lock word. */
  readonly trustsPattern?: boolean;
  /** Glob over names (`*`, `?`, `[…]`), or undefined for everything that counts as a lock. */
  readonly pattern: Text | undefined;
  /** Overrides `BackendOptions.lockPatterns`. */
  readonly lockPatterns?: readonly string[];
  /** Also list the records that are not recognized as locks. */
  readonly all: boolean;
  /** Only these conventions; undefined for all. */
  readonly conventions: readonly ConventionId[] | undefined;
  /** Upper bound of keys or nodes read per second; undefined for no limit. */
  readonly ratePerSecond: number | undefined;
  /** The caller ignores leases, so the backend may skip extra requests for them. */
  readonly withoutLeases?: boolean;
  /** Read the session or lease of every waiter, even if that takes extra requests. */
  readonly withWaiterSessions?: boolean;
  /** Check whether the holders are connected, if one query answers that for all of them. */
  readonly withDeadHolders?: boolean;
  /** Also list the folders with a lock name whose contenders have all left. */
  readonly withEmptyFolders?: boolean;
  /** Collect `ListTally.markers`. */
  readonly withMarkers?: boolean;
  /** For a search without a pattern: the names of the markers, claims and possible locks to report. */
  readonly isSought?: ((name: Text) => boolean) | undefined;
  /** Also read a limited number of short queues, to find a session that waits behind itself. */
  readonly withShortQueues?: boolean;
  /** If the account may read only some key ranges, list those instead of failing. */
  readonly readableOnly?: boolean;
  /** Also search the application's own tables for possible claims. With `false`, only their columns are examined. */
  readonly withClaims?: boolean;
  /** List only the locks or possible claims of this table. */
  readonly table?: Text | undefined;
}

export const everyLock: LockQuery = {
  pattern: undefined,
  all: false,
  conventions: undefined,
  ratePerSecond: undefined,
};

/** Counters of one listing, updated while it streams. */
export interface ListTally {
  /** Keys or nodes read. */
  read: number;
  /** Records that are neither locks nor auxiliary records of a lock. */
  others: number;
  /** Records that this account may not read. */
  hidden: number;
  /** A sample of the other records that have a lock name but match no convention. */
  alike?: Text[];
  /** Other records that may be locks: they have a lock name, a random token, a lease or a session. */
  perhaps?: PossibleLocks;
  markers?: MarkerFamilies;
  /** Like `markers`, but with a TTL. Most such records are data, so they are only ranked. */
  expiringMarkers?: MarkerFamilies;
  /** Markers that were not asked for, and whose idle time the listing may have reset. */
  unrankedMarkers?: MarkerFamilies;
  /** Tables that have the columns of a lock table, but probably hold application data. */
  unreadTables?: Text[];
  undescribedTables?: readonly UndescribedTable[];
  claims?: ClaimSearch;
  /** The key ranges to which `readableOnly` limited the listing. */
  ranges?: readonly string[];
  /** The server that answered, so that an empty listing can name it. */
  server?: ServerView;
  /** A message for each part that could not be listed, or not listed consistently. */
  readonly holes: string[];
  /** Parts that this URL or account can never list. Unlike holes, they are the same in every listing. */
  outOfReach?: string[];
  /** Suggestions to print if no lock was found. */
  hints?: string[];
}

export interface PossibleLocks {
  count: number;
  /** The names of the first few records. */
  readonly names: Text[];
}

export interface Listing {
  readonly locks: AsyncIterable<LockSnapshot>;
  /** Live counters; final when `locks` has ended. */
  readonly tally: ListTally;
}

/** The past grants of one lock. */
export interface LockHistory {
  /** The last token that the lock's own counter issued, if any. Call it after reading `records`. */
  readonly counter?: () => bigint | undefined;
  /** Oldest first. */
  readonly records: AsyncIterable<FenceRecord>;
  /** The period covered, such as `since revision 9`. Final when `records` has ended. */
  completeness(): Known<string>;
}

/** The changes that a server sends notifications for. `writes` excludes lease renewals. */
export type ReportedByServer = 'writes' | 'nothing';

/** The locks for which a server reports every single write. All other locks are polled. */
export interface TrackingStatus {
  /** Prefixes of lock names. */
  readonly prefixes: readonly Text[];
  /** Whether the prefixes cover the whole query. */
  readonly complete: boolean;
  /** Why no lock is tracked, and what to do about it. */
  readonly problem?: string | undefined;
}

/** What a reread found out about the locks that it does not return. */
export interface RereadNotes {
  /** Names without a record, and whether each is known or named as a lock. */
  readonly absent: Map<Text, { readonly isLock: boolean }>;
  /** Names whose server did not answer. These locks may still exist. */
  readonly unread: Set<Text>;
}

export interface FollowerEvents {
  /** Called once for each write to a tracked lock, before a `reread` that saw the write resolves. */
  readonly written?: (ref: LockRef) => void;
  /** With `lostSinceMs`, writes since that monotonic time may not have been reported. */
  readonly tracking?: (status: TrackingStatus, lostSinceMs?: number) => void;
  /**
   * The lock may have been created, changed or deleted. Duplicate calls are possible.
   * @param isFirstWrite no earlier write since the lock was last read can have gone unreported
   */
  readonly touched: (ref: LockRef, isFirstWrite?: boolean) => void;
  /** The subscription has ended. Called at most once. */
  readonly lost: () => void;
}

/** Tracks the locks of one query at a lower cost than repeated listings. */
export interface LockFollower {
  /** The maximum number of locks to pass to `reread` per second. */
  readonly maxPerSecond: number;
  /**
   * Subscribes to change notifications, without changing the server configuration. Once the promise
   * resolves, every change of the returned kind is reported until `lost` is called.
   */
  listen(on: FollowerEvents, signal: AbortSignal): Promise<ReportedByServer>;
  /** Reads locks in batches. Omits those that no longer exist or do not match the query. */
  reread(
    refs: readonly LockRef[],
    signal: AbortSignal,
    notes?: RereadNotes,
  ): Promise<readonly LockSnapshot[]>;
  /** Receives the result of each listing, to extend tracking to those locks. */
  listed?(locks: readonly LockSnapshot[]): void;
}

/** Owns the connections to a target. Every request has a timeout and stops on its abort signal. */
export interface Backend {
  /** The topology, for output and for finding the system in the registry. Do not branch on it. */
  readonly kind: TargetKind;
  /** The target URL without secrets. */
  readonly display: string;
  /** Describes the source of each column, for `ls --explain`. */
  readonly columns: ColumnMeanings;
  /** Set if `LockQuery.table` applies. */
  readonly hasTables?: true;
  /**
   * Reads the server's version, role and health, and this account's capabilities.
   * @throws {TargetError} the target is unreachable
   * @throws {PermissionError} access is denied
   */
  probe(signal: AbortSignal): Promise<ServerInfo>;
  /**
   * Reads IDs of which at least one stays the same in a failover. Empty if the server reports none.
   * Default: the `clusterId` of a probe, which takes more requests.
   */
  lineage?(signal: AbortSignal): Promise<readonly string[]>;
  /** Streams locks page by page in constant memory. A malformed record does not end the listing. */
  list(query: LockQuery, signal: AbortSignal): Listing;
  /** If this is unsupported, `watch` prints the reason and repeats `list` instead. */
  readonly follow: ((query: LockQuery) => LockFollower) | { readonly unsupported: string };
  /**
   * Reads one lock with evidence about its owner. Returns undefined if it does not exist.
   * @throws {UsageError} `wrong-type` if the record cannot have the convention `ref.convention`
   */
  inspect(ref: LockRef, signal: AbortSignal): Promise<LockDetail | undefined>;
  /** For a server that accepts any password. @throws {PermissionError} if the login grants nothing */
  checkLogin?(signal: AbortSignal): Promise<void>;
  /** For a name that `inspect` did not find: a hint that gives the stored name or the right target. */
  locate?(name: Text, signal: AbortSignal): Promise<string | undefined>;
  /**
   * Returns the lock's past grants, as far as the server stores them.
   * @param seen a current result of `inspect`, which the backend may reuse
   */
  history(ref: LockRef, signal: AbortSignal, seen?: LockDetail): LockHistory;
  /**
   * Observes one grant's lease.
   * The outcome is `discarded` if the server's role, term or epoch changes meanwhile.
   */
  sample(
    seen: LockSnapshot,
    forMs: ObservationWindow,
    signal: AbortSignal,
    onProgress?: (elapsedMs: number, totalMs: number) => void,
  ): Promise<RenewalSample>;
  /**
   * Looks for the clients that want these locks but are in no queue, and watches for
   * `forMs` for those that poll. Returns the waiters of each lock, in order.
   */
  findWaiters?(
    locks: readonly LockSnapshot[],
    forMs: number,
    signal: AbortSignal,
  ): Promise<readonly Waiters[]>;
  /** Absent if the server does not show the requests of its clients. */
  readonly requestSampler?: RequestSampler;
  /**
   * Looks up the background jobs that own these locks. Returns the job of each lock, in order, or
   * undefined if its convention declares none. A refused or failed search gives `unknown`.
   */
  findJobs?(
    locks: readonly LockSnapshot[],
    options: JobSearchOptions,
    signal: AbortSignal,
  ): Promise<readonly (LockJob | undefined)[]>;
  /** Describes what `release` would do, without any I/O. */
  preview(seen: LockSnapshot, how: PreviewOptions): ReleasePreview;
  /** Checks, without changing anything, that the server would accept a possible `release`. */
  preflight(seen: LockSnapshot, how: PreviewOptions, signal: AbortSignal): Promise<Preflight>;
  /** Reads what the server would change along with the record, if it can change anything. */
  effects?(
    seen: LockSnapshot,
    how: PreviewOptions,
    signal: AbortSignal,
  ): Promise<readonly ReleaseEffect[]>;
  /** After a release: describes what still blocks the waiters of `seen`, if the lock cannot show it. */
  remainingBlocker?(seen: LockSnapshot, signal: AbortSignal): Promise<Known<string | undefined>>;
  /**
   * Atomically deletes the grant `seen.identity` (or replaces it, with `hold`) if it is unchanged.
   * Also raises the fencing token, if any, and notifies waiters as the lock library would.
   * The write is never retried: after a lost reply, a read decides the outcome, or it is `unknown`.
   */
  release(seen: LockSnapshot, how: ReleaseOptions, signal: AbortSignal): Promise<ReleaseResult>;
  /**
   * Plans to undo a release, without changing anything.
   * @param saved the `undo` of its result, as read from the log
   */
  restoration?(saved: unknown, signal: AbortSignal): Promise<Restoration>;

  /** Removes the records that dead holders and waiters left, or gives the reason why it cannot. */
  readonly cleaning: Cleaning;
  /** Closes the connections. It is safe to call more than once. */
  close(): Promise<void>;
}

export interface BackendOptions {
  /** The command line defaults to 1,500 for connecting and 5,000 for each request. */
  readonly connectTimeoutMs: number;
  readonly requestTimeoutMs: number;
  /** The name under which the server lists our connections. */
  readonly clientName: string;
  /** Custom conventions, which are tried before the built-in ones. */
  readonly conventions?: CustomConventions;
  /** Globs that select the conventions to use, by id. Default: all. */
  readonly onlyConventions?: readonly string[];
  /** Globs for names that mark a plain record as a lock. Default: `defaultLockPatterns`. */
  readonly lockPatterns?: readonly string[];
}

export type OpenBackend<B> = (target: Target, options: BackendOptions) => B | Promise<B>;
