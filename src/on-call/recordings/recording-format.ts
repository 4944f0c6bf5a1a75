/**
 * The `watch --record` format is JSON Lines, appended by one or more recorders. Each line has a
 * recorder ID and sequence number, so files can be concatenated and duplicates ignored.
 */
import type { Change, LockChange } from '../watch/changes.ts';

export const recordingFormat = 'fencepost-recording';
export const recordingVersion = 1;

/** A recorder's header, written at startup and after each rotation. */
export interface RecorderFacts {
  /** Program and version. */
  readonly tool: string;
  /** Target URLs without secrets. */
  readonly targets: readonly string[];
  /** Glob for the watched names. Default: all locks. */
  readonly pattern?: string;
  /** Maximum interval between polls, if the recorder polls instead of receiving events. */
  readonly everyMs?: number;
}

/** Queue changes are not recorded, because they are frequent and do not affect ownership. */
export type KeptChange = Exclude<Change, { readonly kind: 'queue-grew' | 'queue-shrank' }>;
export type KeptLockChange = Exclude<KeptChange, { readonly kind: 'gap' }>;

/** Whether this kind of change is recorded. */
export function isKept(change: Change): change is KeptChange {
  return change.kind !== 'queue-grew' && change.kind !== 'queue-shrank';
}

/** Identifies a lock on a target. Two conventions may share a name. `Text` has no newlines. */
export function recordedKey(found: Pick<LockChange, 'target' | 'lock' | 'convention'>): string {
  return `${found.target}\n${found.convention}\n${found.lock}`;
}
