/** What a recording knows about a lock that has just been read. Ages are counted back from that read. */
import type { Known } from '../../base/domain/known.ts';

export interface LockInRecording {
  /** Missing unless the recording is shown to describe the grant that was read. */
  readonly grant?: GrantInRecording | undefined;
  /** Set if the owner also held the lock before a gap, possibly with another grant. */
  readonly sameOwner?: OwnerInRecording | undefined;
  /** The earlier holds whose start and end were both recorded. */
  readonly earlier?: EarlierHolds | undefined;
}

export interface OwnerInRecording {
  /** RFC 3339. */
  readonly since: string;
  readonly forMs: number;
  /** The total length of the gaps. */
  readonly unobservedMs: number;
}

export interface GrantInRecording {
  /** A lower bound if the start was not recorded. */
  readonly heldForMs: Known<number>;
  readonly renewals?: RecordedRenewals | undefined;
  /** A lower bound of the time for which one of the present waiters has waited. */
  readonly longestWaitMs?: number | undefined;
}

export interface RecordedRenewals {
  readonly count: number;
  readonly lastAgoMs: number;
  /** The usual and the longest time between two renewals. Missing until one has been recorded whole. */
  readonly intervals?: { readonly usualMs: number; readonly longestMs: number } | undefined;
  /**
   * For how long the lease is shown not to have been renewed, up to the read. A gap or a stopped
   * recorder shows nothing, so this can be 0 although the last renewal is old.
   */
  readonly silentMs: number;
}

export interface EarlierHolds {
  readonly count: number;
  readonly longestMs: number;
  /** Set if the holds are those of locks with similar names, such as `lock:order:*`. */
  readonly pattern?: string | undefined;
}
