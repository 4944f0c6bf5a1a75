/**
 * A convention is the way in which one lock library stores its locks. It is a pure decoder of the
 * records that a backend has read.
 */
import type { Fence } from '../model/fence.ts';
import type { Holder, Waiters } from '../model/holder.ts';
import type { Known } from '../../base/domain/known.ts';
import type { Lease } from '../model/lease.ts';
import type { Confidence, ConventionId, LockMode, LockNote, LockState } from '../model/lock.ts';
import type { Text } from '../../base/domain/text.ts';
import type { RenewalPolicy } from './renewal.ts';

/** A decoded record. The backend supplies the lease, unless a holder has its own. */
export interface Decoded {
  readonly state: LockState;
  readonly mode: LockMode;
  readonly holders: Known<readonly Holder[]>;
  readonly waiters: Waiters;
  readonly fence: Fence;
  readonly heldForMs: Known<number>;
  /** A lease stored in the record itself. If undefined, the backend's value applies. */
  readonly lease?: Lease;
  readonly helpers: readonly Text[];
  readonly notes: readonly LockNote[];
  /** More exact than the convention's title, e.g. `Redisson fair lock`. */
  readonly title?: string;
  /** True when the owner value cannot tell two holders apart (constant, host name, timestamp). */
  readonly weakOwner: boolean;
}

/** The part of a convention that does not depend on its system. */
export interface ConventionInfo {
  /** A custom convention may have the same ID, and then replaces this one. */
  readonly isReplaceable?: boolean;
  readonly id: ConventionId;
  readonly title: string;
  /** The id of its `LockSystem`. */
  readonly system: string;
  /** A readable description of its records, e.g. `<name>/<lease id>`, empty. */
  readonly recognises: string;
  /** How a forced release notifies waiters. Undefined if they poll or watch. */
  readonly wakes?: string;
  /** If set, the reason why these locks must never be force-released. */
  readonly forbidden?: string;
  /** From the library's source. It decides for how long a release waits for a renewal. */
  readonly renewal: RenewalPolicy;
}

export interface Convention<R> extends ConventionInfo {
  /** Returns the match confidence, or undefined for no match. Must not throw on any input. */
  matches(record: R): Confidence | undefined;
  /**
   * Whether the library can have written a record that `matches` does not claim, such as one with
   * a custom prefix or token. Such a record is released only if the caller names the convention.
   */
  fits?(record: R): boolean;
  /**
   * For a match that rests on a common name: another record that the library always writes. If it
   * is absent, the match is withdrawn. See witness.ts.
   */
  witness?(record: R): Text | undefined;
  /**
   * Called only after `matches`, or when the caller forces this convention on a compatible type.
   */
  decode(record: R): Decoded;
}
