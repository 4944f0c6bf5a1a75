/** A profile declares the purpose and fence source of locks, and overrides audit thresholds. */

/** What a lock is for decides how bad it is when two hold it at once. */
export const purposes = ['efficiency', 'correctness', 'leadership', 'long-task'] as const;
export type Purpose = (typeof purposes)[number];

/** Fencing tokens that a lock system issues. */
export interface FenceSource {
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
  /** The resource that refuses an older fence, such as `orders.last_fence`; undefined: none is named. */
  readonly checkedBy: string | undefined;
}

/** In what a threshold is measured. */
export type ThresholdUnit = 'duration' | 'share' | 'count' | 'version';

/** A limit of one check that a profile may move. */
export interface Threshold {
  /** Within its check: `maxTtl`. */
  readonly name: string;
  readonly unit: ThresholdUnit;
  /** The default: milliseconds, a share of 1, a number, or a version as `versionNumber` gives it. */
  readonly value: number;
  readonly about: string;
}

/** Versions in their order: `7.2` is 7,002. What is no version is NaN. */
export function versionNumber(text: string): number {
  const [, major, minor = '0'] = /^(\d{1,4})(?:\.(\d{1,3}))?(?!\d)/.exec(text) ?? [];
  return Number(major) * 1000 + Number(minor);
}

/** The text of such a number. */
export function versionWord(number: number): string {
  return `${Math.floor(number / 1000)}.${number % 1000}`;
}

export interface Profile {
  /** File it came from, for reports. */
  readonly file: string;
  /** Lease that pauses are measured against. */
  readonly leaseMs: number | undefined;
  readonly overrides: ReadonlyMap<Threshold, number>;
  /** The first group whose names match a lock is its group. */
  readonly groups: readonly LockGroup[];
}
