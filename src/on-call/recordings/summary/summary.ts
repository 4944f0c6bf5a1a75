/**
 * A summary is what one recorder knows about one target: the current holds, and the longest earlier
 * ones. Its size does not depend on the number of events. Times are epoch milliseconds.
 */
import type { ClusterIdentity } from '../../../locks/lineage.ts';
import type { EndedHolds } from './earlier-holds.ts';
import type { SummarizedHold } from './holds.ts';

export interface Summary {
  readonly cluster: ClusterIdentity;
  readonly savedMs: number;
  /** An older reading is not current. Zero if the recorder has stopped or lost its target. */
  readonly maxAgeMs: number;
  /** By the `shortKey` of the lock's name. */
  readonly holds: readonly (readonly [string, readonly SummarizedHold[]])[];
  /** By the `shortKey` of a name or a family. */
  readonly earlier: readonly (readonly [string, EndedHolds])[];
}
