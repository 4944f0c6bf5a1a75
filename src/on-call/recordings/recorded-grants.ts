/** Merges recorded grants with the grant history on the server. */
import { formatDuration } from '../../base/domain/duration.ts';
import { groupBy } from '../../base/domain/group-by.ts';
import type { FenceRecord, SeenGrant } from '../../locks/model/fence.ts';
import { known, unknown, valueOf } from '../../base/domain/known.ts';
import { changeSentence } from '../watch/change-words.ts';
import type { LowestTtl, RecordedAnomaly, RecordedHold, RecordedLock } from './recorded-holds.ts';

export const recordingSource = 'recording';

/**
 * Merges the server's records with the recording, in time order. Both are already in that order.
 * Tokens do not give the order, because they fall when a server loses data.
 */
export function withRecorded(
  server: readonly FenceRecord[],
  { holds, anomalies }: RecordedLock,
): readonly FenceRecord[] {
  const places = server.map((record) => ({ record }));
  const byToken = groupBy(places, ({ record: { fence } }) =>
    fence.kind === 'token' ? fence.token : undefined,
  );
  const current = places.filter(({ record }) => record.ended.how === 'holding');
  const byOwner = groupBy(current, ({ record }) => valueOf(record.owner));
  const anomaliesOf = groupBy(anomalies, ({ fence }) => fence);
  const forgotten: FenceRecord[] = [];
  // Newest first: if an owner received the same token twice, the server knows the later grant.
  for (const hold of holds.toReversed()) {
    const token = hold.fence ?? -1n;
    const found = [...(byToken.get(token) ?? []), ...(byOwner.get(hold.owner) ?? [])].findLast(
      ({ record }) => record.seen === undefined && isGrant(record, hold),
    );
    const flags = flagsOf(hold, anomaliesOf.get(token) ?? []);
    if (found === undefined) forgotten.push(recordOf(hold, flags));
    else found.record = completed(found.record, hold, flags);
  }
  const records = places.map(({ record }) => record);
  return inTimeOrder(records, forgotten);
}

/** A server forgets its oldest grants or all of them, so its undated records are taken as later. */
function inTimeOrder(server: FenceRecord[], newestFirst: readonly FenceRecord[]): FenceRecord[] {
  const merged: FenceRecord[] = [];
  for (const record of newestFirst) {
    const place = server.findLastIndex((one) => startMs(one) <= startMs(record)) + 1;
    for (const later of server.splice(place).reverse()) merged.push(later);
    merged.push(record);
  }
  return server.concat(merged.reverse());
}

/** Formats `3s of 30s before a renewal at …`, with a note if the renewal was late. */
export function lowestSentence({ ttlMs, fullMs, at, late }: LowestTtl): string {
  const share = `${formatDuration(ttlMs)} of ${formatDuration(fullMs)}`;
  return `${share} before a renewal at ${at}${late ? ', under a third of the lease' : ''}`;
}

function flagsOf(hold: RecordedHold, anomalies: readonly RecordedAnomaly[]): readonly string[] {
  const fences = anomalies
    .filter(({ owner }) => (owner ?? hold.owner) === hold.owner)
    .map((one) => changeSentence({ ...one, atMs: 0 }));
  const late = hold.lowest?.late === true ? [`renewed late: ${lowestSentence(hold.lowest)}`] : [];
  const missed = hold.afterMissed === true ? ['a holder before this one may have been missed'] : [];
  return [...fences, ...late, ...missed];
}

function isGrant(record: FenceRecord, hold: RecordedHold): boolean {
  if (record.ended.how === 'holding' && hold.end !== undefined) return false;
  const owner = valueOf(record.owner);
  const isCurrent = record.ended.how === 'holding';
  if (record.fence.kind !== 'token' || hold.fence === undefined)
    return isCurrent && owner === hold.owner;
  // The holder of a server's own token may have changed its value.
  const mayDiffer = isCurrent && ['create-revision', 'czxid'].includes(record.fence.source);
  return record.fence.token === hold.fence && (mayDiffer || (owner ?? hold.owner) === hold.owner);
}

/** Prefers the recorder's clock, which also timed the holds. NaN if the time is unknown. */
function startMs({ seen, grantedAt }: FenceRecord): number {
  return Date.parse(seen?.at ?? valueOf(grantedAt) ?? '');
}

function completed(record: FenceRecord, hold: RecordedHold, flags: readonly string[]): FenceRecord {
  const vague = record.ended.how === 'unknown' || record.ended.how === 'lease-ended-or-deleted';
  return {
    ...record,
    owner: record.owner.kind === 'unknown' ? known(hold.owner) : record.owner,
    seen: seenOf(hold),
    ended: vague && hold.end !== undefined ? endOf(hold) : record.ended,
    source: `${record.source}, ${recordingSource}`,
    ...(flags.length === 0 ? {} : { flags }),
  };
}

function recordOf(hold: RecordedHold, flags: readonly string[]): FenceRecord {
  return {
    // The recording stores the token but not its source.
    fence:
      hold.fence === undefined
        ? { kind: 'none' }
        : { kind: 'token', token: hold.fence, source: 'record' },
    owner: known(hold.owner),
    grantedAt: unknown('the recording shows when the lock was polled, not when it was acquired'),
    seen: seenOf(hold),
    ended: endOf(hold),
    source: recordingSource,
    ...(flags.length === 0 ? {} : { flags }),
  };
}

function seenOf({ seenAt, sawGrant, end, watchedUntil }: RecordedHold): SeenGrant {
  return {
    at: seenAt,
    afterGrant: sawGrant,
    until: end?.at ?? watchedUntil,
    ended: end !== undefined,
    endedInGap: end?.afterGap === true,
  };
}

function endOf({ end, watchedUntil }: RecordedHold): FenceRecord['ended'] {
  if (end === undefined) {
    return { how: 'unknown', reason: `still held at the last poll, ${watchedUntil}` };
  }
  if (end.by === 'retaken') return { how: 'replaced', at: end.at };
  if (end.by === 'rewritten') {
    return { how: 'unknown', reason: 'taken again, reentered or renewed by the same owner' };
  }
  if (end.expired === true) return { how: 'expired', at: end.at };
  switch (end.how) {
    case 'before-its-lease':
      return { how: 'released-or-deleted', at: end.at };
    case 'lease-may-have-ended':
      return { how: 'lease-ended-or-deleted', at: end.at };
    case 'unknown':
      return { how: 'unknown', reason: `ended at or before ${end.at}, cause unknown` };
  }
}
