/** A profile declares the purpose and fence source of locks, and overrides audit thresholds. */

/** A lock's purpose determines how severe it is to have two holders. */
export const purposes = ['efficiency', 'correctness', 'leadership', 'long-task'] as const;
export type Purpose = (typeof purposes)[number];

/** Fencing tokens that a lock system issues. */
export interface IssuedFence {
  /** The value of `fenceSource` in a profile. */
  readonly name: string;
  /** Set if a lock can exist without such a token. */
  readonly optional?: true;
}

/** Locks that serve one purpose. */
export interface LockGroup {
  /** Globs over lock names. */
  readonly names: readonly string[];
  readonly purpose: Purpose;
  /** The name of a `FenceSource`, `sql-column` (the resource's database) or `none`. */
  readonly fenceSource: string;
  readonly fenceIsOptional?: true | undefined;
  /** The resource that rejects older fencing tokens, such as `orders.last_fence`, if declared. */
  readonly checkedBy: string | undefined;
}

export type ThresholdUnit = 'duration' | 'share' | 'count' | 'version';

/** A limit of one check that a profile can override. */
export interface Threshold {
  /** The name within its check, such as `maxTtl`. */
  readonly name: string;
  readonly unit: ThresholdUnit;
  /** The default: milliseconds, a fraction, a count, or a result of `versionNumber`. */
  readonly value: number;
  readonly about: string;
}

/** Converts a version to a comparable number: `7.2` is 7002. Returns NaN if it is invalid. */
export function versionNumber(text: string): number {
  const [, major, minor = '0'] = /^(\d{1,4})(?:\.(\d{1,3}))?(?!\d)/.exec(text) ?? [];
  return Number(major) * 1000 + Number(minor);
}

/** The inverse of `versionNumber`. */
export function versionWord(number: number): string {
  return `${Math.floor(number / 1000)}.${number % 1000}`;
}

export interface AuditProfile {
  /** File it came from, for reports. */
  readonly file: string;
  /** Lease that pauses are measured against. */
  readonly leaseMs: number | undefined;
  readonly overrides: ReadonlyMap<Threshold, number>;
  /** The first group whose names match a lock is its group. */
  readonly groups: readonly LockGroup[];
}
