/** What a test saw of the program's own lock client. */
import type { AppReport } from '../model/app-report.ts';
import type { TimeRange } from '../../base/domain/duration.ts';

export interface LockUse extends Pick<AppReport['lock'], 'names' | 'leaseMs' | 'holdMs'> {
  readonly renews: boolean;
  readonly renewalIntervals: TimeRange | undefined;
  readonly retryIntervals: TimeRange | undefined;
}

export function rangeOf(timesMs: readonly number[]): TimeRange | undefined {
  const sorted = timesMs.toSorted((a, b) => a - b);
  const [minMs] = sorted;
  return minMs === undefined ? undefined : { minMs, maxMs: sorted.at(-1) ?? minMs };
}

export function joinRanges(ranges: readonly (TimeRange | undefined)[]): TimeRange | undefined {
  return rangeOf(ranges.flatMap((one) => (one === undefined ? [] : [one.minMs, one.maxMs])));
}

/** Undefined if the program took no lock. */
export function lockUseOf({
  lock,
  points,
  trials,
}: Pick<AppReport, 'lock' | 'points' | 'trials'>): LockUse | undefined {
  if (lock.names.length === 0) return undefined;
  return {
    ...lock,
    renews: points.some(({ lockEffect }) => lockEffect === 'renew'),
    renewalIntervals: joinRanges(trials.map((trial) => trial.renewalIntervals)),
    retryIntervals: joinRanges(trials.map((trial) => trial.retryIntervals)),
  };
}
