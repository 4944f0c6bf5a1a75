/** Keeps content that was not read from being decoded as empty. */
import type { Decoded } from '../../../locks/conventions/convention.ts';
import { TargetError } from '../../../base/domain/errors.ts';
import { partial, unknown, valueOf } from '../../../base/domain/known.ts';
import { isPartial } from './large-records.ts';
import type { RedisConvention, RedisRecord } from '../conventions/types.ts';

/** Why the record may have holders that were not read. Undefined if all were read. */
export function unreadHolders(
  record: RedisRecord,
  convention: RedisConvention,
): string | undefined {
  if (record.tooBig !== undefined || isPartial(record)) {
    const size = record.tooBig ?? record.memberCount ?? 0;
    return `${record.key} has ${size} ${record.type === 'string' ? 'bytes' : 'entries'} and was not read in full`;
  }
  // Some conventions spread their holders over several keys that have the same lock name.
  return unreadKeys(record, (key) => key === record.key || convention.nameOf?.(key) !== undefined);
}

function unreadKeys(
  { unread }: RedisRecord,
  matters: (key: RedisRecord['key']) => boolean,
): string | undefined {
  if (unread === undefined) return undefined;
  const [first, ...others] = [...unread].filter(([key]) => matters(key));
  if (first === undefined) return undefined;
  const more = others.length === 0 ? '' : ` and ${others.length} more`;
  return `${first[0]}${more} could not be read: ${first[1]}`;
}

/** @throws {TargetError} `record-unread` if a grant that the record lacks may still exist */
export function requireGrantRead(record: RedisRecord, convention: RedisConvention): RedisRecord {
  const reason = convention.grantOf === undefined ? undefined : unreadHolders(record, convention);
  if (reason === undefined) return record;
  throw new TargetError(reason, {
    code: 'record-unread',
    hint: 'check that all nodes are up and that this account can read every key of the lock',
    definite: true,
  });
}

/** Decodes a record, and marks what depends on unread content as partial or unknown. */
export function decodeRead(record: RedisRecord, convention: RedisConvention): Decoded {
  const decoded = withUnreadKeys(convention.decode(record), record);
  const reason = unreadHolders(record, convention);
  if (reason === undefined || decoded.holders.kind === 'unknown') return decoded;
  const holders = valueOf(decoded.holders) ?? [];
  const held = decoded.state === 'held' || decoded.state === 'no-ttl';
  return {
    ...decoded,
    state: held ? decoded.state : 'unknown',
    holders: holders.length === 0 ? unknown(reason) : partial(holders, reason),
  };
}

function withUnreadKeys(decoded: Decoded, record: RedisRecord): Decoded {
  const reason = unreadKeys(record, () => true);
  if (reason === undefined) return decoded;
  return {
    ...decoded,
    waiters: { kind: 'unknown', reason },
    fence: decoded.fence.kind === 'token' ? decoded.fence : { kind: 'unknown', reason },
    notes: [...decoded.notes, { code: 'part-unreadable', severity: 'info', text: reason }],
  };
}
