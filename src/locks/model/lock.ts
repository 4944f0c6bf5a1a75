/** A lock as an inspection adapter sees it: one snapshot, taken at one time, on one target. */
import type { Fence } from './fence.ts';
import type { ChainLink, Holder, Waiters } from './holder.ts';
import type { Known } from '../../base/domain/known.ts';
import type { Lease, SeenRenewal } from './lease.ts';
import type { LockInRecording } from './recorded.ts';
import type { ReleasedRecord } from './release.ts';
import type { LockRequests } from './requests.ts';
import type { Text } from '../../base/domain/text.ts';
import type { GrantMarks } from './grant-marks.ts';

/** Stable ID of a convention, e.g. `plain`, `redisson`, `curator-mutex`, `etcd-concurrency`. */
export type ConventionId = string;

/** The convention of a record that is not recognized as a lock. It has no identity to release. */
export const unrecognized: ConventionId = 'none';

export type Confidence = 'high' | 'medium' | 'low';

/** The detected convention, its confidence, and the alternatives. */
export interface Recognition {
  readonly convention: ConventionId;
  /** Display name of the library or variant, e.g. `Redisson fair lock`. */
  readonly title: string;
  readonly confidence: Confidence;
  /** Other conventions that match the same record; empty when unambiguous. */
  readonly candidates: readonly ConventionId[];
  /** The caller named the convention. */
  readonly forced: boolean;
  /** The record lacks the shape of the convention that the caller named. */
  readonly mismatch?: true;
}

/** Identifies one lock on one target. `name` is the key, prefix or parent path that users type. */
export interface LockRef {
  readonly name: Text;
  readonly convention?: ConventionId;
  /** Selects one of several holders by `Holder.owner`. */
  readonly holder?: Text;
  /** Read only this key, not the other keys that the name can refer to. */
  readonly key?: Text;
}

export type LockState =
  | 'held'
  | 'free'
  | 'no-ttl'
  | 'orphan-waiters'
  | 'partial'
  | 'split'
  | 'unknown';

export type LockMode = 'exclusive' | 'shared' | 'semaphore' | 'latch';

declare const identityBrand: unique symbol;
/** Everything the backend needs to compare before it deletes. Opaque outside that backend. */
export type IdentityRecord = string & { readonly [identityBrand]: true };

/** Exactly one grant of one lock. */
export interface LockIdentity {
  /** Short token printed by `show`, e.g. `r1.5be2c07d`: binds a release to the grant seen. */
  readonly expect: string;
  readonly record: IdentityRecord;
  /** Set if a later grant to the same owner can have the same `expect`. */
  readonly marks?: GrantMarks | undefined;
  /** The grant is one database transaction of its holder. */
  readonly isTransaction?: boolean;
}

/** A note about a lock. `code` is stable; `text` is for display. */
export interface LockNote {
  readonly code: string;
  readonly severity: 'info' | 'warn';
  readonly text: string;
  /** What fixes a record that has no grant to release, in the library's own terms. */
  readonly repair?: { readonly how: string; readonly command: string };
}

export function repairNoteOf({
  notes,
}: Pick<LockSnapshot, 'notes'>): Required<LockNote> | undefined {
  return notes.find((note): note is Required<LockNote> => note.repair !== undefined);
}

/** Marks a record that only `--all` lists: a low-confidence match without a lock name. */
const maybeDataNote: LockNote = {
  code: 'maybe-data',
  severity: 'info',
  text: 'may be application data, not a lock',
};

export function markMaybeData(lock: LockSnapshot): LockSnapshot {
  return { ...lock, notes: [maybeDataNote, ...lock.notes] };
}

const genericConventions = /plain|^claim$/;

/** No library is recognized: only its name or a random value makes the record a lock, and no session ends it. */
export function mayBeData({ recognition, lease, notes }: LockSnapshot): boolean {
  if (repairNoteOf({ notes }) !== undefined) return false;
  const { confidence, convention, forced } = recognition;
  const isGuess =
    confidence === 'low' || (confidence === 'medium' && genericConventions.test(convention));
  return isGuess && !forced && lease.kind !== 'session';
}

/** Whether a listed record is not counted as a lock. */
export function isOtherRecord({ recognition, notes }: LockSnapshot): boolean {
  return (
    recognition.convention === unrecognized || notes.some(({ code }) => code === maybeDataNote.code)
  );
}

/** A record without a lock's name that never expires or expires late, and holds what a lock would. */
export interface Marker {
  readonly name: Text;
  readonly holds: 'owner' | 'flag' | 'time';
  /** Includes the markers whose names differ only in an ID. */
  readonly count: number;
  /** No client has accessed it for at least this long. */
  readonly idleMs?: number | undefined;
  readonly ttlMs?: number | undefined;
  /** The host and the process ID in its value. */
  readonly process?: Text | undefined;
  /** How it blocks work, if its library is known. */
  readonly note?: LockNote | undefined;
}

/** The server that replied. Shown with every result. */
export interface ServerView {
  readonly endpoint: string;
  /** The system's own term: `primary`, `replica`, `leader`, `follower`, `standalone` … */
  readonly role: Known<string>;
  /** How the server was discovered, e.g. `Sentinel mymaster, 3 of 3 agree`. */
  readonly via?: string;
  /** Reasons to distrust the result, e.g. that the sentinels disagree. */
  readonly doubts?: readonly string[];
  /** Redis Cluster: the hash slot of the lock. */
  readonly slot?: number;
  /** Set on a replica: its primary and the link status. */
  readonly replicaOf?: {
    readonly primary: string;
    readonly link: 'up' | 'down' | 'unknown';
    /** Seconds since the last contact with the primary. */
    readonly lastHeardS: Known<number>;
    readonly lagBytes: Known<number>;
  };
}

/** A duration that lies between two bounds. It is exact if they are equal. */
export interface TimeBounds {
  readonly minMs?: number | undefined;
  readonly maxMs?: number | undefined;
  /** Set if the best source can overstate the time. The bounds are what is proved. */
  readonly likelyMs?: number | undefined;
}

export interface LockTimes {
  readonly held?: TimeBounds | undefined;
  /** Since the last renewal, or since the grant if there was none. */
  readonly sinceRenewal?: TimeBounds | undefined;
  readonly longestWait?: TimeBounds | undefined;
}

/**
 * - `server`: the server's own clock has measured it. Only this proves an age.
 * - `row`: a client has written the time into a row, by its own clock and in its own zone
 * - `estimate`: an idle time, or the difference between two clocks
 */
export type AgeSource = 'server' | 'row' | 'estimate';

export interface LockSnapshot {
  readonly ref: LockRef;
  /** Set when `ref` names one contender by its own record: the lock that it contends for. */
  readonly partOf?: LockRef;
  readonly state: LockState;
  readonly recognition: Recognition;
  readonly mode: LockMode;
  readonly holders: Known<readonly Holder[]>;
  /** Lease of the record as a whole. */
  readonly lease: Lease;
  readonly waiters: Waiters;
  /** With `--sample`: the clients that asked for the lock, or renewed it. */
  readonly requests?: LockRequests | undefined;
  /** The database sessions that the holder blocks or waits behind, with the root first. */
  readonly chain?: readonly ChainLink[] | undefined;
  /** The lock to release instead of this one: that of the session which the holder waits behind. */
  readonly blockedBy?: Text | undefined;
  readonly fence: Fence;
  /** Unknown unless the record or a recording carries it; never derived from a TTL. */
  readonly heldForMs: Known<number>;
  /** For the lock of a job: this read alone shows one grant between these epoch times. */
  readonly heldThrough?: { readonly fromMs: number; readonly toMs: number } | undefined;
  /** For a lease without a known TTL: the stored value that each renewal changes. */
  readonly renewalStamp?: string | undefined;
  readonly recorded?: LockInRecording | undefined;
  /** What the server's metadata and our own observations show. Read it with `timesOf`. */
  readonly bounds?: Omit<LockTimes, 'longestWait'> | undefined;
  /** For how long this owner has been seen. It may have acquired the lock again meanwhile. */
  readonly sameOwnerMs?: number | undefined;
  /** A lower bound of the hold that has no upper one is shown as an estimate. */
  readonly mayOverstate?: boolean | undefined;
  /** Where the time held comes from, unless it was recorded. Default: `estimate`. */
  readonly ageSource?: AgeSource | undefined;
  /** Its convention says where to look for the job that owns it. */
  readonly mayHaveJob?: boolean | undefined;
  /** The library has no timer that renews, so a holder may extend its lease between steps of its work. */
  readonly mayRenewIrregularly?: boolean | undefined;
  /** Any client can extend the lease, and no known library says that only the holder does. */
  readonly mayOthersExtend?: boolean | undefined;
  /** After which fractions of its lease the libraries that fit the record renew. Set by `inspect`. */
  readonly renewalFractions?: readonly number[] | undefined;
  /** The latest renewal of this grant that this command or an earlier one saw. */
  readonly seenRenewal?: SeenRenewal | undefined;
  /** For a lock that is named after its table: the values of its row's key columns. */
  readonly rowKey?: Text | undefined;
  /** The text columns of its row, for a search by word. They may hold secrets, and are never printed. */
  readonly rowTexts?: readonly Text[] | undefined;
  /** Keys or nodes that belong to this lock and are not locks themselves. */
  readonly helpers: readonly Text[];
  readonly notes: readonly LockNote[];
  /** Undefined when there is nothing to release (free, orphan waiters). */
  readonly identity: LockIdentity | undefined;
  readonly server: ServerView;
}

/** One piece of evidence about whether the owner is alive. */
export interface OwnerEvidence {
  /** Kebab-case name, also used by guards: `owner-connection`, `idle-time`, `session` … */
  readonly name: string;
  readonly source: string;
  /** The conclusion that it supports; `none` proves nothing either way. */
  readonly points: 'alive' | 'likely-alive' | 'likely-dead' | 'dead' | 'none';
  /** A sentence, or the reason it is unavailable. */
  readonly finding: Known<string>;
  /** If the holder stays silent for this much longer, the finding is no longer a sign of life. */
  readonly lapsesAfterMs?: number;
  /** Connections that may be renewing the lock. They do not count as evidence. */
  readonly suspects?: readonly string[];
  /** The same connections, for comparison with a later read. */
  readonly clients?: readonly ClientActivity[];
}

export interface ClientActivity {
  readonly address: Text;
  readonly name: Text;
  readonly idleMs: number;
  /** Its last command also fits a client that only tries to acquire a lock. */
  readonly mayBePolling: boolean;
  readonly description: string;
}

/** State left by dead holders or waiters, and the plan to clean it. */
export interface Leftovers {
  /** Identifies exactly these leftovers. Its token begins with `c1.`. */
  readonly identity: LockIdentity;
  /** Entries to remove, each with its atomic condition. Empty if waiters only need notifying. */
  readonly removes: readonly ReleasedRecord[];
  /** Notifications to send afterward, in order. */
  readonly wakes: readonly string[];
}

/** A lock's state on one of several independent servers (Redlock). */
export interface ServerCopy {
  readonly endpoint: string;
  readonly record: Known<{ readonly owner: string; readonly lease: Lease } | 'none'>;
  /** The server's wall clock minus the local one, accurate to half a round trip. */
  readonly clockOffsetMs: Known<number>;
}

/** What a record holds. Secrets are masked. */
export interface RecordContent {
  readonly type: string;
  /** Its value, or the fields or members that were read. */
  readonly entries: readonly string[];
  readonly total: number;
  /** Reads the record as a lock, if the operator says that it is one. */
  readonly convention?: ConventionId;
}

/** The full details of a lock, returned by `inspect`. */
export interface LockDetail extends LockSnapshot {
  /** The key that was read, on backends where one name can refer to several keys. */
  readonly key?: Text;
  /** For an unrecognized record that `ls --stuck` takes for a marker: the convention that can read it. */
  readonly markerConvention?: ConventionId;
  readonly evidence: readonly OwnerEvidence[];
  /** The state that `clean` would remove, if any. */
  readonly leftovers?: Leftovers;
  /** If the holder has lost its connection: the records of the next waiters that have too. */
  readonly deadSuccessors?: readonly Text[];
  /** The columns of a held row. Secrets are masked, and long values are truncated. */
  readonly row?: Readonly<Record<string, Text | null>>;
  /** Only for a record that is not recognized as a lock. */
  readonly content?: RecordContent;
  /** One entry per server, if the lock spans independent servers. */
  readonly copies?: readonly ServerCopy[];
  /** Raw facts for `-o json`, already escaped. */
  readonly facts: Readonly<Record<string, string>>;
}
