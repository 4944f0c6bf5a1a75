/**
 * The inspection adapter: reads any library's locks on one target, and deletes exactly one grant.
 * One contract suite (test/contract/locks/backend/backend.contract.ts) runs against every implementation.
 */
import type { CustomConventions } from './conventions/convention-set.ts';
import type { ColumnMeanings } from '../domain/lock/column-meanings.ts';
import type { Target, TargetKind } from '../domain/target.ts';
import type { FenceRecord } from '../domain/lock/fence.ts';
import type { Known } from '../domain/known.ts';
import type { Cleaning } from '../domain/lock/leftovers.ts';
import type { RenewalSample } from '../domain/lock/lease.ts';
import type {
  ConventionId,
  LockDetail,
  LockRef,
  LockSnapshot,
  ServerView,
} from '../domain/lock/lock.ts';
import type { ServerInfo } from '../domain/lock/server-info.ts';
import type {
  PreviewOptions,
  ReleaseOptions,
  ReleasePreview,
  ReleaseResult,
  Preflight,
} from '../domain/lock/release.ts';
import type { Text } from '../domain/text.ts';

/** What to list. */
export interface LockQuery {
  /** Glob over names (`*`, `?`, `[…]`), or undefined for everything that counts as a lock. */
  readonly pattern: Text | undefined;
  /** Names that make a plain record a lock. Undefined: those that the backend was opened with. */
  readonly lockPatterns?: readonly string[];
  /** List every record, also those that nothing claims as a lock. */
  readonly all: boolean;
  /** Only these conventions; undefined for all. */
  readonly conventions: readonly ConventionId[] | undefined;
  /** Upper bound of keys or nodes read per second; undefined for no limit. */
  readonly ratePerSecond: number | undefined;
  /** Nobody looks at the leases: where they cost requests of their own they may be left unknown. */
  readonly withoutLeases?: boolean;
  /** If the account may read only some key ranges, list those instead of failing. */
  readonly readableOnly?: boolean;
}

/** Counters of one listing, updated while it streams. */
export interface ListTally {
  /** Keys or nodes read. */
  read: number;
  /** Read, but neither lock nor helper. */
  others: number;
  /** Exist, but this account may not read them. */
  hidden: number;
  /** Names of some of the others that match a lock pattern: locks in a layout that is not known? */
  alike?: Text[];
  /** Other records that may be locks: they have a random token, lease or session, but no lock name. */
  perhaps?: Perhaps;
  /** The key ranges to which `readableOnly` limited the listing. */
  ranges?: readonly string[];
  /** Who answered: it matters most where no lock was found to say it. */
  server?: ServerView;
  /** Sentences about parts that could not be listed, or not as of one moment. */
  readonly holes: string[];
  /** Parts that this URL or account can never list. Unlike holes, they are the same in every listing. */
  outOfReach?: string[];
  /** Where else to look, if no lock was found. */
  hints?: string[];
}

export interface Perhaps {
  count: number;
  /** Of the first few. */
  readonly names: Text[];
}

/** Names that are kept of those that only look like locks, or are only held like one. */
const maxAlike = 20;
const maxPerhaps = 3;

/** What speaks for a record that is not listed. */
export interface OtherSigns {
  readonly isLockName: boolean;
  /** A layout claims it, if with low confidence. */
  readonly isClaimed: boolean;
}

/** Counts one that is no lock, and keeps its name where something speaks for it. */
export function countOther(tally: ListTally, name: Text, signs: OtherSigns, keys = 1): void {
  tally.others += keys;
  if (signs.isLockName) {
    tally.alike ??= [];
    if (tally.alike.length < maxAlike) tally.alike.push(name);
  } else if (signs.isClaimed) {
    tally.perhaps ??= { count: 0, names: [] };
    tally.perhaps.count += 1;
    if (tally.perhaps.names.length < maxPerhaps) tally.perhaps.names.push(name);
  }
}

export interface Listing {
  readonly locks: AsyncIterable<LockSnapshot>;
  /** Live counters; final when `locks` has ended. */
  readonly tally: ListTally;
}

/** Past grants, and from when on they are all there. */
export interface LockHistory {
  /** Oldest first. */
  readonly records: AsyncIterable<FenceRecord>;
  /** E.g. `since revision 9`. Final when `records` has ended (compaction can move it). */
  completeness(): Known<string>;
}

/**
 * How much of what happens to the locks of a query the server tells by itself: all of it; what is
 * written, but not the renewals of leases; or nothing.
 */
export type ReportedByServer = 'everything' | 'writes' | 'nothing';

/** Keeps up with the locks of one query: cheaper than listing them again and again. */
export interface LockFollower {
  /** Locks read again in a second: what is kind to the server, and to this machine. */
  readonly maxPerSecond: number;
  /**
   * Lets the server tell of locks, where it does so already; nothing is switched on for it. After
   * the promise has resolved, no lock of the query that is written goes untold until `onLost`.
   */
  listen(
    on: {
      /** This lock may have changed, come or gone. Names come again and again. */
      readonly touched: (ref: LockRef) => void;
      /** Nothing more is told. Called once at most. */
      readonly lost: () => void;
    },
    signal: AbortSignal,
  ): Promise<ReportedByServer>;
  /**
   * These locks as they are, in few requests and without evidence. One that is not there, or is no
   * lock of the query, is not in the answer.
   */
  reread(refs: readonly LockRef[], signal: AbortSignal): Promise<readonly LockSnapshot[]>;
}

/** Holds connections. Every method honours its signal and has its own deadline besides. */
export interface Backend {
  /** For display only: nothing outside registry.ts decides by it. */
  readonly kind: TargetKind;
  /** Target as it may be printed. */
  readonly display: string;
  /** What the columns of a listing are read from here. */
  readonly columns: ColumnMeanings;
  /** @throws {TargetError} unreachable (within two seconds) @throws {PermissionError} refused */
  probe(signal: AbortSignal): Promise<ServerInfo>;
  /** Streams with flat memory, pages on the server, never blocks it. One bad record stops nothing. */
  list(query: LockQuery, signal: AbortSignal): Listing;
  /** Absent where locks can only be listed. */
  follow?(query: LockQuery): LockFollower;
  /**
   * One lock in full, or undefined when there is no such record (gone is not "no expiry").
   * With `ref.convention` the layout is forced.
   * @throws {UsageError} `wrong-type` when the forced layout cannot be this record
   */
  inspect(ref: LockRef, signal: AbortSignal): Promise<LockDetail | undefined>;
  history(ref: LockRef, signal: AbortSignal): LockHistory;
  /**
   * Watches one grant. `forMs` 'auto' ends when a renewal is seen or overdue, within 20 s.
   * Samples across a role, term or epoch change are discarded, and the outcome says so.
   */
  sample(
    seen: LockSnapshot,
    forMs: number | 'auto',
    signal: AbortSignal,
    onProgress?: (elapsedMs: number, totalMs: number) => void,
  ): Promise<RenewalSample>;
  /** What `release` would do. No I/O. */
  preview(seen: LockSnapshot, how: PreviewOptions): ReleasePreview;
  /** Checks, without changing anything, that the server would accept a possible `release`. */
  preflight(seen: LockSnapshot, how: PreviewOptions, signal: AbortSignal): Promise<Preflight>;
  /**
   * Deletes (or with `hold` replaces) exactly the grant in `seen.identity`, in one atomic step of
   * the server, raises the fence where there is one and wakes the waiters as the library would.
   * Never re-sent: after a lost reply the outcome comes from a read, or is `unknown`.
   */
  release(seen: LockSnapshot, how: ReleaseOptions, signal: AbortSignal): Promise<ReleaseResult>;
  /** What of a dead holder or waiter can be cleaned here, or why nothing has to be. */
  readonly cleaning: Cleaning;
  /** Idempotent. */
  close(): Promise<void>;
}

export interface BackendOptions {
  /** Deadline of connecting and of every single request. Default 2,000 for connecting, 5,000 for requests. */
  readonly connectTimeoutMs: number;
  readonly requestTimeoutMs: number;
  /** Identifies us to the server (CLIENT SETNAME). */
  readonly clientName: string;
  /** Conventions of the team, asked before the built-in ones. */
  readonly conventions?: CustomConventions;
  /** Globs over ids: records are read in these conventions only. Undefined: in all. */
  readonly onlyConventions?: readonly string[];
  /** Names that make a plain record a lock. Default: the words lock, mutex, lease and leader. */
  readonly lockPatterns?: readonly string[];
}

export type OpenBackend<B> = (target: Target, options: BackendOptions) => B | Promise<B>;
