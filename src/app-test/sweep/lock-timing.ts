/** How the program uses its lock, for those who sign the checklist. It decides no verdict. */
import { testTraitsOf } from '../../chaos/fault-table/table.ts';
import { groupBy } from '../../base/domain/group-by.ts';
import { rangeOf } from '../../chaos/result/lock-use.ts';
import type { AppReport, InstanceName, TrialReport } from '../../chaos/model/app-report.ts';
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
}: Pick<TrialRecord, 'fault' | 'requests'>): Pick<
  TrialReport,
  'retryIntervals' | 'renewalIntervals'
> {
  if (!['no-fault', 'wait'].includes(testTraitsOf(fault).need)) return {};
  return {
    retryIntervals: intervalsAfter(requests, ({ busyLock }) => busyLock !== undefined),
    renewalIntervals: intervalsAfter(requests, ({ lockEffect }) => lockEffect === 'renew'),
  };
}

/** The requests with which A usually releases or renews, and that it sent after B had taken its lock. */
export function lateEffects(
  { requests, grants }: Pick<TrialRecord, 'requests' | 'grants'>,
  { releases, renewals }: TimingProfile,
): TrialReport['lateEffects'] {
  const holds = (instance: InstanceName, name: string, atMs: number): boolean =>
    grants.some(
      (one) =>
        one.instance === instance &&
        one.name === name &&
        one.fromMs <= atMs &&
        atMs <= (one.toMs ?? Infinity),
    );
  const lost = grants.filter(({ instance, end }) => instance === 'A' && end === 'expired');
  const late = requests.filter(
    ({ instance, sentMs = -Infinity }) =>
      instance === 'A' &&
      lost.some(({ name, toMs = Infinity }) => toMs < sentMs && holds('B', name, sentMs)),
  );
  const signatures = { release: releases, renew: renewals };
  const effects = (['release', 'renew'] as const).filter((effect) =>
    late.some(({ signature }) => signatures[effect].includes(signature)),
  );
  return effects.length === 0 ? undefined : effects;
}

/** From each such reply to the next such request, or to the acquire. A delay by the proxy does not count. */
function intervalsAfter(
  requests: readonly RecordedRequest[],
  isSuch: (request: RecordedRequest) => boolean,
): TimeRange | undefined {
  const series = groupBy(
    requests.filter((one) => isSuch(one) || one.lockEffect === 'acquire'),
    ({ instance, signature }) => `${instance} ${signature}`,
  );
  const gapsMs = [...series.values()].flatMap((same) =>
    same.flatMap((one, at) =>
      isSuch(one) ? Math.round((same[at + 1]?.arrivedMs ?? NaN) - (one.repliedMs ?? NaN)) : [],
    ),
  );
  return rangeOf(gapsMs.filter((ms) => ms >= 0));
}
