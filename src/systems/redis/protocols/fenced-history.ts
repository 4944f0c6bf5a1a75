/** Reads the stream in which the fenced Redis protocols record grants and releases in order. */
import { fencedEntryTypes, fencedHistoryLength, fencedKeys } from '../conventions/fenced-layout.ts';
import type { OwnerToken } from '../../../locks/model/holder.ts';
import type { ObservedEnd, ObservedGrant } from '../../../chaos/protocol/protocol.ts';
import type { LockTrack } from './lock-track.ts';
import { items, type RedisValue } from '../client/replies.ts';
import type { RedisSender } from '../client/outcomes.ts';
import { parseStreamEntry } from '../backend/stream-entry.ts';
import { observed } from '../lock-reader.ts';

/** One entry of the stream. */
export interface HistoryEntry {
  readonly order: bigint;
  readonly type: string;
  readonly owner: OwnerToken;
  readonly fence: bigint | undefined;
}

/** Every entry that the stream still has, oldest first. @throws {TargetError} `observation-failed` */
export async function readFencedHistory(
  connection: Pick<RedisSender, 'send'>,
  lock: string,
): Promise<readonly HistoryEntry[]> {
  const key = fencedKeys(lock).history;
  const value = await observed(
    connection.send('XRANGE', key, '-', '+', 'COUNT', 2 * fencedHistoryLength),
    `history of lock ${lock}`,
  );
  return items(value).flatMap(toEntry);
}

export function grantsIn(entries: readonly HistoryEntry[]): readonly ObservedGrant[] {
  return entries
    .filter((entry) => entry.type === fencedEntryTypes.grant)
    .map(({ owner, fence, order }) => ({ owner, fence, order }));
}

/** Determines how the grant of `owner` ended from the stream, falling back to polls. */
export function endIn(
  entries: readonly HistoryEntry[],
  owner: OwnerToken,
  track: Pick<LockTrack, 'end'>,
): ObservedEnd {
  const from = entries.findLastIndex(
    (entry) => entry.type === fencedEntryTypes.grant && entry.owner === owner,
  );
  const after = from === -1 ? [] : entries.slice(from + 1);
  const next = after.findIndex((entry) => entry.type === fencedEntryTypes.grant);
  const ending = (next === -1 ? after : after.slice(0, next))[0];
  if (ending === undefined) {
    const { cause, witness } = track.end(owner);
    return { owner, cause, order: undefined, witness: `no release entry; ${witness}` };
  }
  const own = ending.type === fencedEntryTypes.release && ending.owner === owner;
  return {
    owner,
    cause: own ? 'released' : 'removed-early',
    order: ending.order,
    witness: own
      ? 'release entry of this owner in the history stream'
      : `${ending.type} entry of ${ending.owner} in the history stream`,
  };
}

function toEntry(value: RedisValue): readonly HistoryEntry[] {
  const { id, type, owner, fence } = parseStreamEntry(value);
  if (type === '' || owner === undefined) return [];
  return [{ order: streamOrder(id), type, owner, fence }];
}

/** Converts a stream ID `ms-n` to an ordered 63-bit number. Assumes n < 2^20. */
function streamOrder(id: string): bigint {
  const [ms = '0', sequence = '0'] = id.split('-');
  return (BigInt(ms) << 20n) | BigInt(sequence);
}
