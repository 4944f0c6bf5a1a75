/** Merges recorded grants with the grant history on the server. */
import { formatDuration } from '../../base/domain/duration.ts';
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
  const records = [...server];
  const forgotten: RecordedHold[] = [];
  // Newest first: if an owner received the same token twice, the server knows the later grant.
  for (const hold of [...holds].reverse()) {
    const at = records.findLastIndex(
      (record) => record.seen === undefined && isGrant(record, hold),
    );
    const found = records[at];
    if (found === undefined) forgotten.push(hold);
    else records[at] = completed(found, hold, flagsOf(hold, anomalies));
  }
  for (const hold of forgotten.reverse()) {
    // A server forgets its oldest grants or all of them, so its undated records are taken as later.
    const place = records.findLastIndex((record) => isEarlier(record, hold)) + 1;
    records.splice(place, 0, recordOf(hold, flagsOf(hold, anomalies)));
  }
  return records;
}

/** Formats `3s of 30s before a renewal at …`, with a note if the renewal was late. */
export function lowestSentence({ ttlMs, fullMs, at, late }: LowestTtl): string {
  const share = `${formatDuration(ttlMs)} of ${formatDuration(fullMs)}`;
  return `${share} before a renewal at ${at}${late ? ', under a third of the lease' : ''}`;
}

function flagsOf(hold: RecordedHold, anomalies: readonly RecordedAnomaly[]): readonly string[] {
  const fences = anomalies
    .filter(({ fence, owner }) => fence === hold.fence && (owner ?? hold.owner) === hold.owner)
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

function isEarlier(record: FenceRecord, hold: RecordedHold): boolean {
  // Prefer the recorder's clock, which also timed the hold.
  const at = record.seen?.at ?? valueOf(record.grantedAt);
  return at !== undefined && Date.parse(at) <= Date.parse(hold.seenAt);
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
