/** Summarizes a recording that has only its events: one of an earlier release, or a copy. */
import { groupBy } from '../../../base/domain/group-by.ts';
import type { Text } from '../../../base/domain/text.ts';
import type { ClusterIdentity } from '../../../locks/lineage.ts';
import { ofCluster } from '../of-cluster.ts';
import { readRecording } from '../read-recording.ts';
import { recordedLock, type RecordedHold } from '../recorded-holds.ts';
import { EarlierHoldCounts } from './earlier-holds.ts';
import type { SummarizedHold } from './holds.ts';
import { shortKey } from './keys.ts';
import type { Summary } from './summary.ts';

/**
 * Events have no deadlines, so only a token can show that a hold continues.
 * @param name the only lock to read
 */
export async function summaryFromEvents(
  file: string,
  cluster: ClusterIdentity,
  name: Text | undefined,
): Promise<Summary | undefined> {
  const recording = ofCluster(await readRecording(file, () => true, name), cluster);
  if (recording.recorders.length === 0) return undefined;
  const { holds } = recordedLock(recording);
  const earlier = new EarlierHoldCounts();
  for (const { lock, seenAt, sawGrant, end } of holds) {
    if (!sawGrant || end === undefined || end.afterGap || end.by === 'rewritten') continue;
    if (end.how !== 'lease-may-have-ended')
      earlier.add(lock, Date.parse(end.at) - Date.parse(seenAt), Date.parse(end.at));
  }
  const open = groupBy(
    holds.filter(({ end }) => end === undefined),
    ({ lock }) => shortKey(lock),
  );
  return {
    cluster,
    savedMs: Math.max(...recording.recorders.map(({ lastAt }) => Date.parse(lastAt))),
    maxAgeMs: 0,
    holds: [...open].map(([key, ofLock]) => [key, ofLock.map(toHold)]),
    earlier: earlier.entries(),
  };
}

function toHold({ owner, fence, seenAt, watchedUntil }: RecordedHold): SummarizedHold {
  return {
    owner: shortKey(owner),
    token: fence?.toString(),
    sinceMs: Date.parse(seenAt),
    readMs: Date.parse(watchedUntil),
    sawStart: false,
    silentMs: 0,
  };
}
