/** How the program uses its lock, for those who sign the checklist. It decides no verdict. */
import { testTraitsOf } from '../../chaos/fault-table/table.ts';
import { groupBy } from '../../base/domain/group-by.ts';
import { rangeOf } from '../../chaos/result/lock-use.ts';
import type { AppReport, TrialReport } from '../../chaos/model/app-report.ts';
import type { TimingProfile } from '../instance/profile.ts';
import type { RecordedRequest, TrialRecord } from '../record/trial.ts';
import type { TimeRange } from '../../base/domain/duration.ts';

export function lockTiming(
  profile: TimingProfile | undefined,
): Pick<AppReport['lock'], 'leaseMs' | 'ends' | 'holdMs'> {
  if (profile === undefined) return {};
  const { leaseMs, ends, releases, sectionMs } = profile;
  return { leaseMs, ends, holdMs: releases.length > 0 ? Math.ceil(sectionMs) : undefined };
}

/** A fault would distort them. */
export function lockIntervals({
  fault,
  requests,
}: TrialRecord): Pick<TrialReport, 'retryIntervals' | 'renewalIntervals'> {
  if (!['no-fault', 'wait'].includes(testTraitsOf(fault).need)) return {};
  return {
    retryIntervals: intervalsOf(requests.filter(({ busyLock }) => busyLock !== undefined)),
    renewalIntervals: intervalsOf(requests.filter(({ lockEffect }) => lockEffect === 'renew')),
  };
}

/** From each reply to the next such request, so that a delay by the proxy does not count. */
function intervalsOf(requests: readonly RecordedRequest[]): TimeRange | undefined {
  const series = groupBy(requests, ({ instance, signature }) => `${instance} ${signature}`);
  const gapsMs = [...series.values()].flatMap((same) =>
    same.map(({ arrivedMs }, at) => Math.round(arrivedMs - (same[at - 1]?.repliedMs ?? Infinity))),
  );
  return rangeOf(gapsMs.filter((ms) => ms >= 0));
}
