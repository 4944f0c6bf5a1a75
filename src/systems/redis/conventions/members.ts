/**
 * Semaphore holders stored in a sorted set, with expiry times as scores. An expired member is not a
 * holder, but remains until the next acquire removes it.
 */
import type { Holder, OwnerPlace, Waiters } from '../../../locks/model/holder.ts';
import { known, valueOf, type Known } from '../../../base/domain/known.ts';
import type { Lease } from '../../../locks/model/lease.ts';
import type { LockNote } from '../../../locks/model/lock.ts';
import { stringToText, textToBytes, type Text } from '../../../base/domain/text.ts';
import type { Decoded } from '../../../locks/conventions/convention.ts';
import { ttlLease, hasRunOut, entryOf } from './parts.ts';
import type { RedisGrant, RedisLeftover, RedisRecord, RedisSibling } from './types.ts';

export interface ScoredHolders {
  readonly holders: readonly Holder[];
  /** The number of expired members. */
  readonly expired: number;
  /** There are more members than were read. */
  readonly capped: boolean;
}

/** The score that Redisson writes for a member that never expires. */
const neverScore = 922_337_203_685_477;

/** Returns the unexpired holders, with leases measured by the server's clock. */
export function scoredHolders(
  record: RedisRecord,
  placeOf: (member: Text) => Known<OwnerPlace>,
): ScoredHolders {
  const members = record.members ?? [];
  const now = valueOf(record.serverTimeMs);
  const all = members.map(({ member, score }): Holder => {
    const owner = shownMember(member);
    return {
      owner,
      place: placeOf(member),
      holds: 1,
      lease: leaseUntil(score, now),
      ...(owner === member ? {} : { record: member }),
    };
  });
  const holders = all.filter(({ lease }) => !hasRunOut(lease));
  return {
    holders,
    expired: all.length - holders.length,
    capped: (record.memberCount ?? members.length) > members.length,
  };
}

/** Converts to `Decoded.holders`. */
export function knownHolders({ holders, capped }: ScoredHolders): Decoded['holders'] {
  return capped
    ? {
        kind: 'partial',
        value: holders,
        reason: 'the lock has too many holders to read all of them',
      }
    : known(holders);
}

function leaseUntil(score: number | undefined, now: number | undefined): Lease {
  if (score === undefined || score >= neverScore) return { kind: 'never' };
  if (now === undefined) return { kind: 'unknown', reason: 'the server’s clock was not read' };
  return ttlLease(Math.max(0, Math.round(score - now)));
}

/** The lease that ends last; undefined without holders. */
export function longestLease(holders: readonly Holder[]): Lease | undefined {
  const leases = holders.flatMap(({ lease }) => lease ?? []);
  const endless = leases.find((lease) => lease.kind !== 'ttl');
  if (endless !== undefined) return endless;
  let longest: (Lease & { kind: 'ttl' }) | undefined;
  for (const lease of leases) {
    if (lease.kind === 'ttl' && lease.ttlMs >= (longest?.ttlMs ?? 0)) longest = lease;
  }
  return longest;
}

/** The grant for releasing only the member of `holder`. */
export function memberGrant(
  { key, type, members = [] }: RedisSibling,
  holder: Text | undefined,
): RedisGrant | undefined {
  if (type !== 'zset' && type !== 'set') return undefined;
  const found = entryOf(members, holder, ({ member }) => shownMember(member));
  if (found === undefined) return undefined;
  const want = [found.member];
  return { key, type, want, exact: false, part: { remove: want, idle: [] } };
}

/** Formats a 16-byte binary ID as hex. Other members are unchanged. */
export function shownMember(member: Text): Text {
  if (!member.includes('\\')) return member;
  const bytes = textToBytes(member);
  return bytes.length === 16 ? stringToText(Buffer.from(bytes).toString('hex')) : member;
}

/** A note about expired members, if any. */
export function expiredNote(expired: number): readonly LockNote[] {
  if (expired === 0) return [];
  const text =
    expired === 1
      ? '1 expired holder is still in the record; the next acquire removes it'
      : `${expired} expired holders are still in the record; the next acquire removes them`;
  return [
    {
      code: 'expired-members',
      severity: 'info',
      text,
    },
  ];
}

/** Members that have expired by the server's clock. */
export function expiredMembers(record: RedisRecord): readonly RedisLeftover[] {
  const now = valueOf(record.serverTimeMs);
  if (now === undefined) return [];
  return (record.members ?? []).flatMap(({ member, score }) =>
    score === undefined || score >= neverScore || score > now
      ? []
      : [{ times: record.key, member, dueMs: score }],
  );
}

/** The number of subscribers of a channel, or 0 if unknown. */
export function subscribersOf({ siblings }: RedisRecord, channel: Text): number {
  const subscribers = siblings.get(channel)?.subscribers;
  return (subscribers && valueOf(subscribers)) ?? 0;
}

/** The number of subscribers waiting for a lock that has no record, or 0 if unknown. */
export function orphansOn(record: RedisRecord, channel: Text): number {
  return record.type === 'none' ? subscribersOf(record, channel) : 0;
}

/** Subscribers of a channel as waiters. The threads of one client share a subscription. */
export function subscribedWaiters(record: RedisRecord, channel: Text, caveat = ''): Waiters {
  const subscribers = record.siblings.get(channel)?.subscribers;
  if (subscribers === undefined) {
    return { kind: 'unknown', reason: "the subscribers of the lock's channel were not counted" };
  }
  return subscribers.kind === 'unknown'
    ? subscribers
    : {
        kind: 'count',
        count: subscribers.value,
        source: `subscribers of ${channel}; a count of clients, not threads${caveat}`,
      };
}
