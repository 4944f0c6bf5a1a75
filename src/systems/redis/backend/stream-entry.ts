/** Parses the history stream of a fenced lock, for the backend and for the protocol observers. */
import type { Text } from '../../../base/domain/text.ts';
import { badReply } from '../client/errors.ts';
import { fieldsOf, items, type RedisValue } from '../client/replies.ts';
import { fencedEntryFields } from '../conventions/fenced-layout.ts';
import { parseToken } from '../conventions/parts.ts';

export interface StreamEntry {
  readonly id: string;
  readonly type: string;
  readonly owner: Text | undefined;
  readonly fence: bigint | undefined;
  readonly at: string | undefined;
}

/** Parses one element of an XRANGE reply. @throws {TargetError} `bad-reply` */
export function parseStreamEntry(value: RedisValue): StreamEntry {
  const [id, flat] = items(value);
  if (typeof id !== 'string' || typeof flat !== 'object') throw badReply('XRANGE');
  const fields = fieldsOf(flat);
  return {
    id,
    type: fields.get(fencedEntryFields.type) ?? '',
    owner: fields.get(fencedEntryFields.owner),
    fence: parseToken(fields.get(fencedEntryFields.fence)),
    at: isoTime(fields.get(fencedEntryFields.at)),
  };
}

function isoTime(epochMs: string | undefined): string | undefined {
  return epochMs !== undefined && /^\d{1,15}$/.test(epochMs)
    ? new Date(Number(epochMs)).toISOString()
    : undefined;
}
