/** What the tests saw of the lock, for the audit and for the questions that a person signs. */
import type { PointId } from '../../locks/model/audit/point-ids.ts';
import { formatDuration, type TimeRange } from '../../base/domain/duration.ts';
import { groupBy } from '../../base/domain/group-by.ts';
import { joinRanges, rangeOf, type LockUse } from '../../chaos/result/lock-use.ts';
import type { LockRecords } from '../../chaos/store/lock-records.ts';
import type { LockSnapshot } from '../../locks/model/lock.ts';
import { standingOf, type ServiceEvidence, type SubjectFile } from './evidence.ts';
import { gatedTracks, type CaseTrack } from './tracks.ts';

const describers: Readonly<Partial<Record<PointId, (uses: readonly LockUse[]) => string>>> = {
  scope: (uses) => `locks ${[...new Set(uses.flatMap(({ names }) => names))].join(', ')}`,
  waiting(uses) {
    const retries = joinRanges(uses.map(({ retryIntervals }) => retryIntervals));
    return retries
      ? `retries a busy lock after ${rangeText(retries)}`
      : 'was not seen to poll a busy lock, so it may give up, or wait to be woken';
  },
  ttl(uses) {
    const lease = rangeOf(uses.flatMap(({ leaseMs }) => leaseMs ?? []));
    const hold = rangeOf(uses.flatMap(({ holdMs }) => holdMs ?? []));
    return [
      lease ? `has a lease of ${rangeText(lease)}` : 'has no lease of a known length',
      ...(hold ? [`held the lock for ${rangeText(hold)} with the test data`] : []),
      `and ${renewalText(uses)}`,
    ].join(', ');
  },
};

/** The shortest lease of the current code. */
export function observedLeaseMs(evidence: ServiceEvidence): number | undefined {
  const own = gatedTracks(evidence, Infinity).filter(({ hasChanged }) => !hasChanged);
  return rangeOf(own.flatMap(({ result }) => result.lockUse?.leaseMs ?? []))?.minMs;
}

/** What the latest test of the file's present code saw on the checklist's lock system. */
export function lockRecordsOf(
  file: SubjectFile,
  evidence: ServiceEvidence,
): LockRecords | undefined {
  const { lockRecords = [], changeSince, codeChangeSince = changeSince } = evidence;
  return lockRecords.findLast(
    ({ source, system }) =>
      standingOf({ kind: system, place: 'lab' }, evidence) !== 'other-system' &&
      file.isSource(source) &&
      codeChangeSince(source) === undefined,
  );
}

export function observedLocks(evidence: ServiceEvidence): readonly LockSnapshot[] {
  return evidence.files.flatMap((file) => lockRecordsOf(file, evidence)?.locks ?? []);
}

export function observedFor(id: PointId, tracks: readonly CaseTrack[]): readonly string[] {
  const current = tracks.filter(({ outdated }) => outdated === undefined);
  const describe = describers[id];
  return [...groupBy(current, ({ subject }) => subject)].flatMap(([subject, own]) => {
    const uses = own.flatMap(({ result }) => result.lockUse ?? []);
    return describe === undefined || uses.length === 0 ? [] : `${subject} ${describe(uses)}`;
  });
}

function renewalText(uses: readonly LockUse[]): string {
  const intervals = joinRanges(uses.map(({ renewalIntervals }) => renewalIntervals));
  if (intervals) return `renews it every ${rangeText(intervals)}`;
  return uses.some(({ renews }) => renews) ? 'renews it' : 'did not renew it during that work';
}

function rangeText({ minMs, maxMs }: TimeRange): string {
  return [...new Set([formatDuration(minMs), formatDuration(maxMs)])].join(' to ');
}
