/** Previews, options and outcomes of a guarded release. */
import type { ReleaseEffect } from './effect.ts';
import type { FencingToken } from './fence.ts';
import type { OwnerToken, Waiter } from './holder.ts';
import type { Known } from '../../base/domain/known.ts';
import type { Text } from '../../base/domain/text.ts';
import type { RowEdit, RowPreview } from './row.ts';

/** A record of the grant, and the condition checked atomically with its deletion. */
export interface ReleasedRecord {
  readonly record: Text;
  readonly condition: string;
  /** The replacement value, if the library releases by writing instead of deleting. */
  readonly writes?: Text;
}

/** The effects of a release, computed from the snapshot without any I/O. */
export interface ReleasePreview {
  /** Records that would be deleted (or replaced), each with the condition checked in the same step. */
  readonly deletes: readonly ReleasedRecord[];
  /** Messages and list pushes the owning library would send, in order; empty when waiters poll or watch. */
  readonly wakes: readonly string[];
  /** The next holder, if the convention determines it. */
  readonly next: Known<Waiter | 'nobody'>;
  /** The fence that would be raised in the same step, if there is one. */
  readonly raisesFence:
    | { readonly from: FencingToken; readonly to: FencingToken; readonly record: Text }
    | undefined;
  /** Set only if `fenceFloor` was requested and the target supports it. */
  readonly fenceFloor?: FloorPreview;
  /** How the server makes it atomic, one sentence. */
  readonly atomicity: string;
  /** Other records that would also be removed. */
  readonly alsoFalls: Known<readonly Text[]>;
  /** The lock has no record: `deletes` names a session, and ending it is the only release. */
  readonly endsSession?: true;
  /** With `endSession`: describes the second step, continuing `Then would`. */
  readonly afterwards?: string;
  /** Warnings specific to the convention, e.g. `its renewal re-creates a deleted key`. */
  readonly warnings: readonly string[];
  /** Those of `warnings` that every such release has. Only `--verbose` prints them. */
  readonly routineWarnings?: readonly string[];
  /** Set if the lock is a row whose columns could be read. */
  readonly row?: RowPreview;
  /** What else would happen. A plan adds the effects that require a read or an observation. */
  readonly effects?: readonly ReleaseEffect[];
  /** Whether `release --undo` could put the record back. Undefined means no. */
  readonly undo?: ReleasePreview['possible'] | undefined;
  /** A hard refusal, with its reason, if this convention or server allows no safe release. */
  readonly possible:
    | { readonly can: true }
    | { readonly can: false; readonly reason: string; readonly remedy?: string };
}

/** The floor that would be written in the same step, or why it cannot be. */
export type FloorPreview =
  | { readonly can: true; readonly record: Text; readonly atLeast: FencingToken }
  | { readonly can: false; readonly reason: string; readonly remedy?: string };

export interface ReleaseOptions {
  /** Replaces the record with the operator's instead of deleting it, to keep waiters blocked. */
  readonly hold?: { readonly owner: OwnerToken; readonly ttlMs: number };
  /** Also ends the owner's lease or session, in a separate step with its own guard. */
  readonly endSession?: boolean;
  /**
   * The key that stores the smallest token the resource may accept. It is atomically raised above
   * the released grant's token, and never lowered.
   */
  readonly fenceFloor?: Text;
  readonly edit?: RowEdit | undefined;
  /** Refuses if the lease was set again after the snapshot, by a renewal or by a new grant. */
  readonly sameLease?: boolean;
  /** The operator accepts a release that may leave waiters blocked (see `incomplete` below). */
  readonly acceptsIncomplete?: boolean;
  /** Deadline for the write. After it the outcome is decided by a read, or unknown. */
  readonly timeoutMs: number;
}

/** The options that affect a preview. */
export type PreviewOptions = Pick<
  ReleaseOptions,
  'hold' | 'endSession' | 'fenceFloor' | 'edit' | 'sameLease'
>;

/**
 * Whether the server would accept every command of a plan.
 * `denied`: nothing would change. `incomplete`: a part would fail, such as notifying the waiters.
 * `unchecked`: the server cannot report it in advance.
 */
export type Preflight = {
  /** Replaces the text of the preview if the server requires another method. */
  readonly atomicity?: string | undefined;
  /** Why the server would reject an undo by this account. */
  readonly undoProblem?: string | undefined;
} & (
  | { readonly result: 'ok' }
  | {
      readonly result: 'denied' | 'incomplete' | 'unchecked';
      readonly reason: string;
      readonly remedy?: string;
    }
);

/** The result of ending a session after a release. */
export interface EndedSession {
  /** The owner is notified only if its session ended. */
  readonly ended: Known<boolean>;
  /** Describes the action and any other records that it removed. */
  readonly text: string;
}

/**
 * The result of one delete attempt. `fenceRaisedTo` is set if a counter or floor was raised,
 * regardless of the outcome.
 */
export type ReleaseResult = {
  /** The server's exact reply, escaped. */
  readonly reply: string;
  readonly fenceRaisedTo: FencingToken | undefined;
  /** Set with `endSession`, once the record is released. */
  readonly session?: EndedSession;
} & (
  | {
      readonly outcome: 'released';
      readonly woken: Known<number>;
      /** For `Backend.restoration`. It is stored as JSON in the release log. */
      readonly undo?: object | undefined;
      /** The written and changed columns of an updated row, as read in the same transaction. */
      readonly stored?: readonly Text[];
      /** Describes each stored value that is not the planned one. */
      readonly altered?: readonly string[];
      /** How many replicas confirmed in time, if the server has any that could be promoted. */
      readonly replicas?: Known<{ readonly confirmed: number; readonly of: number }>;
    }
  /** The grant changed, and nothing was deleted. `now` describes the current record. */
  | {
      readonly outcome: 'changed-hands';
      readonly now: string;
      /** Only a count has risen, so the holder may be the same. */
      readonly isCount?: true;
      readonly remedy?: string;
    }
  | { readonly outcome: 'already-gone' }
  /** The reply was lost, and a read could not determine the outcome. */
  | { readonly outcome: 'unknown'; readonly reason: string }
  /** With `endSession`: a record created after the delete was also removed. */
  | { readonly outcome: 'foreign-removed'; readonly removed: readonly Text[] }
  /** The server refused before anything happened (permission, read-only replica). */
  | { readonly outcome: 'refused'; readonly reason: string; readonly remedy?: string }
);

/** The prefix of the owner value that `--hold` writes. */
export const operatorHoldPrefix = 'fencepost-hold:';

export type ReleaseOutcome = ReleaseResult['outcome'] | 'taken-over-by' | 'came-back';
