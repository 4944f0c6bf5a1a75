/** Finds the grant that each release in the release log ended. */
import { known, unknown, valueOf } from '../../base/domain/known.ts';
import type { AuditRecord } from '../../locks/model/audit-record.ts';
import { compareFences, type FenceRecord } from '../../locks/model/fence.ts';
import { timesOf, type JoinedGrant } from '../../locks/model/lock-history.ts';
import type { Text } from '../../base/domain/text.ts';

export type ForcedGrant = FenceRecord & Pick<JoinedGrant, 'release'>;

const source = 'release log';
const removing: ReadonlySet<string> = new Set(['released', 'taken-over-by', 'came-back']);
/** Allows for the duration of a release, and for the clocks of different machines. */
const skewMs = 2000;

export function hasRemoved({ outcome }: { readonly outcome?: string | undefined }): boolean {
  return removing.has(outcome ?? '');
}

/** A release whose grant no other source has becomes a record of its own. */
export function withReleases(
  records: readonly FenceRecord[],
  releases: readonly AuditRecord[],
): readonly ForcedGrant[] {
  const joined: ForcedGrant[] = [...records];
  for (const release of releases.filter(hasRemoved)) {
    for (const owner of release.owners) addRelease(joined, release, owner);
  }
  return joined;
}

function addRelease(joined: ForcedGrant[], release: AuditRecord, owner: Text): void {
  const atMs = Date.parse(release.at);
  const [best, second] = joined
    .filter((record) => valueOf(record.owner) === owner && mayHaveBeenForced(record))
    .filter((record) => (tokenOrder(record, release) ?? 0) === 0)
    .map((record) => ({ record, offMs: distanceMs(record, atMs) }))
    .filter(({ offMs }) => offMs <= skewMs)
    .sort((a, b) => a.offMs - b.offMs);
  if (best === undefined) {
    const later = joined.findIndex((record) => isLater(record, release));
    joined.splice(later < 0 ? joined.length : later, 0, recordOf(release, owner));
    return;
  }
  // If two grants fit equally well, the release is only listed.
  if (best.offMs === second?.offMs) return;
  const { record } = best;
  const ended = record.ended.how === 'unknown' ? {} : record.ended;
  joined[joined.indexOf(record)] = {
    ...record,
    ended: { at: release.at, ...ended, how: 'force-released' },
    source: `${record.source}, ${source}`,
    release,
  };
}

function mayHaveBeenForced({ ended, release }: ForcedGrant): boolean {
  return (
    release === undefined && !['holding', 'waiting', 'released', 'expired'].includes(ended.how)
  );
}

/** How far the time lies outside the hold. A hold without a known end fits least. */
function distanceMs(record: FenceRecord, atMs: number): number {
  const { fromMs = -Infinity, toMs } = timesOf(record);
  const hasEnd = 'at' in record.ended || record.seen?.ended === true;
  return Math.max(0, fromMs - atMs, hasEnd && toMs !== undefined ? atMs - toMs : skewMs);
}

/** Only revisions and zxids order grants. A counter can be reset. */
function tokenOrder({ fence }: FenceRecord, { fence: released }: AuditRecord): number | undefined {
  if (fence.kind !== 'token' || released?.kind !== 'token') return undefined;
  const isOrdered = fence.source === 'create-revision' || fence.source === 'czxid';
  return isOrdered ? compareFences(fence.token, released.token) : undefined;
}

function isLater(record: FenceRecord, release: AuditRecord): boolean {
  if (['holding', 'waiting'].includes(record.ended.how)) return true;
  const { fromMs, toMs } = timesOf(record);
  const atMs = fromMs ?? toMs;
  // A server forgets its oldest grants first, so without a time or a token, its record is the later one.
  return atMs === undefined
    ? (tokenOrder(record, release) ?? 1) > 0
    : atMs > Date.parse(release.at);
}

function recordOf(release: AuditRecord, owner: Text): ForcedGrant {
  return {
    fence: release.fence ?? { kind: 'unknown', reason: 'the release log lacks the token' },
    owner: known(owner),
    grantedAt: unknown('the release log does not store the acquisition time'),
    ended: { how: 'force-released', at: release.at },
    source,
    release,
  };
}
