/** The metadata of a capture, which is a listing saved to a file. */
import type { Known } from '../../base/domain/known.ts';
import type { LockSnapshot } from './lock.ts';
import type { Text } from '../../base/domain/text.ts';

/** One target of a capture, as it was found when the listing began. */
export interface CapturedTarget {
  readonly display: string;
  /** Kind of backend: `redis`, `etcd` … */
  readonly backend: string;
  readonly version: Known<string>;
  readonly topology: Known<string>;
  readonly clusterId: Known<string>;
}

/** The query of the listing. Only listings with the same query can be compared. */
export interface CapturedQuery {
  readonly pattern?: Text;
  readonly lockPatterns: readonly string[];
  readonly all: boolean;
  /** Only the locks that needed attention were saved. */
  readonly stuck?: boolean;
  /** Only this table was listed. */
  readonly table?: Text;
  readonly conventions?: readonly string[];
}

/** The capture header. */
export interface CaptureFacts {
  /** RFC 3339, by the clock of the machine that took it. */
  readonly takenAt: string;
  /** Program and version. */
  readonly tool: string;
  readonly query: CapturedQuery;
  readonly targets: readonly CapturedTarget[];
}

/** Scan counters for one target. */
export interface CaptureTally {
  /** An index into the header's targets. */
  readonly target: number;
  readonly read: number;
  readonly others: number;
  readonly hidden: number;
  readonly holes: readonly string[];
}

export interface CaptureEnd {
  readonly locks: number;
  /** The header's query does not describe these locks, so they cannot be compared with a listing. */
  readonly isSelection?: boolean;
  readonly tallies: readonly CaptureTally[];
}

/** A lock, and where it was found. */
export interface CapturedLock {
  readonly target: CapturedTarget;
  readonly lock: LockSnapshot;
}
