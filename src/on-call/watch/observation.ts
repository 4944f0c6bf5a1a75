/** Data types for a full or partial poll of a target, and the state retained between polls. */
import type { FencingToken } from '../../locks/model/fence.ts';
import type { ConventionId, LockSnapshot } from '../../locks/model/lock.ts';
import type { Text } from '../../base/domain/text.ts';
import type { TrackingStatus } from '../../locks/backend.ts';
import type { LeaseTrack } from './lease-track.ts';

/** The writes to one lock that the server reported since its previous read. */
export interface Writes {
  /** Includes writes reported during this read, which it may not have seen. */
  readonly count: number;
  /** Those that certainly happened between the two reads. */
  readonly between: number;
  /** The first report arrived in this interval of the monotonic clock. */
  readonly earliestMs: number;
  readonly latestMs: number;
  /** The fencing counter, if a write during the read may have raised it after the holder was read. */
  readonly laterCounter?: FencingToken | undefined;
}

/** The result of one poll. */
export interface Observation {
  /** The target URL without secrets. */
  readonly target: string;
  /** The poll's start and end on the local monotonic clock. */
  readonly startedMs: number;
  readonly endedMs: number;
  /** The poll's end on the local wall clock, in RFC 3339. */
  readonly at: string;
  readonly locks: readonly LockSnapshot[];
  /** If false, an unlisted lock may still exist, because it was skipped or unreadable. */
  readonly complete: boolean;
  /** For a partial poll, the keys (`lockKey`) of queried locks that no longer exist. */
  readonly gone?: readonly string[];
  /** Set if the preceding polls failed, so changes may have been missed. */
  readonly gap?: { readonly sinceMs: number; readonly reason: string };
  /** Set if tracking has changed since the previous poll. */
  readonly tracking?: TrackingStatus;
  /** By lock name, for tracked locks. */
  readonly writes?: ReadonlyMap<Text, Writes>;
  /** For new and notified locks: at most how many milliseconds before this poll each has changed. */
  readonly appeared?: ReadonlyMap<Text, number>;
  /** Locks that were written, but had no record at this read or the previous one. */
  readonly vanished?: readonly Text[];
}

/** The tracked state of one lock. */
export interface Track {
  readonly snapshot: LockSnapshot;
  /** The poll in which `snapshot` was taken. */
  readonly startedMs: number;
  readonly endedMs: number;
  /** The first poll that saw this holder, and whether its grant fell between two polls. */
  readonly heldSinceMs: number;
  readonly sawGrant: boolean;
  /** Undefined unless the lease has a time to live. */
  readonly lease: LeaseTrack | undefined;
  readonly fence: LastFence | undefined;
  /** Hand-overs seen. */
  readonly handOvers: number;
}

/** A lock's last observed token and its owner. */
export interface LastFence {
  readonly token: FencingToken;
  readonly owner: Text | undefined;
  readonly seenMs: number;
}

/** What is retained of a lock whose record was deleted. */
export interface Vacated {
  readonly convention: ConventionId;
  /** Undefined if another holder may have followed. */
  readonly owner: Text | undefined;
  readonly atMs: number;
  readonly handOvers: number;
}

/** The tracked state of one target. */
export interface Memory {
  /** False before the first poll. */
  readonly begun: boolean;
  readonly tracks: ReadonlyMap<string, Track>;
  /** Tokens of deleted locks, which often reappear. Bounded, oldest first. */
  readonly gone: ReadonlyMap<string, LastFence>;
  /** By lock name. Bounded, oldest first. */
  readonly vacated: ReadonlyMap<Text, Vacated>;
}

/** A watch updates its state in place, because it may poll a hundred times a second. */
export interface MutableMemory extends Memory {
  begun: boolean;
  tracks: Map<string, Track>;
  readonly gone: Map<string, LastFence>;
  readonly vacated: Map<Text, Vacated>;
}

export function copyMemory({ begun, tracks, gone, vacated }: Memory): MutableMemory {
  return { begun, tracks: new Map(tracks), gone: new Map(gone), vacated: new Map(vacated) };
}

/** The state before the first poll. */
export const nothingSeen: Memory = {
  begun: false,
  tracks: new Map(),
  gone: new Map(),
  vacated: new Map(),
};

/** One name under two conventions is two locks. `Text` has no newlines. */
export function lockKey(lock: LockSnapshot): string {
  return `${lock.recognition.convention}\n${lock.ref.name}`;
}
