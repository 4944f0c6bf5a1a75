/** Decodes a sorted set whose members are owner tokens and whose scores are times. */
import { groupBy } from '../../../base/domain/group-by.ts';
import type { Holder, OwnerPlace } from '../../../locks/model/holder.ts';
import type { Known } from '../../../base/domain/known.ts';
import type { LockMode, LockNote } from '../../../locks/model/lock.ts';
import type { Text } from '../../../base/domain/text.ts';
import type { Decoded } from '../../../locks/conventions/convention.ts';
import { placeInValue, weakness } from '../../../locks/conventions/owner-shape.ts';
import {
  expiredMembers,
  expiredNote,
  knownHolders,
  longestLease,
  scoredHolders,
  shownMember,
  type ScoredHolders,
} from './members.ts';
import { bareRelease, pollingWaiters } from './parts.ts';
import { heldForUnknown, weakNote } from './string-lock.ts';
import type { RedisConvention, RedisGrant, RedisRecord } from './types.ts';

type Description = 'id' | 'title' | 'recognises' | 'renewal' | 'shapeOnly' | 'matches';

export interface TokenSetLibrary extends Pick<RedisConvention, Description> {
  /** `activity`: the score may be the last renewal, so a past score does not end a hold. */
  readonly score: 'expiry-ms' | 'expiry-seconds' | 'activity';
  /** A member that is present while a writer holds the lock. Omitted for semaphores. */
  readonly writeMarker?: Text;
  /** For holders with several members. Default: the member itself. */
  readonly ownerOf?: (member: Text) => Text;
  readonly place?: (member: Text) => Known<OwnerPlace>;
  /** Another sorted set from which a release removes the same members. */
  readonly companionOf?: (key: Text) => Text;
}

export function tokenSet(library: TokenSetLibrary): RedisConvention {
  return {
    ...library,
    system: 'redis',
    types: ['zset'],
    siblings: () => [],
    decode: (record) => decode(library, record),
    grantOf: (record, holder) => grantOf(library, record, holder),
    leftovers(record) {
      const entries = library.score === 'expiry-ms' ? expiredMembers(record) : [];
      return entries.length === 0 ? undefined : { entries };
    },
    release(record, _decoded, holder) {
      const key = library.companionOf?.(record.key);
      const members = grantOf(library, record, holder)?.want ?? [];
      return {
        ...bareRelease,
        tidy:
          key === undefined ? [] : members.map((argument) => ({ command: 'ZREM', key, argument })),
        hold: {
          as: 'nothing',
          reason: '--hold cannot atomically take over a member of a sorted set',
        },
      };
    },
  };
}

/** A marker without a token still blocks the lock, so it counts as the holder. */
function tokensOf(
  { writeMarker }: TokenSetLibrary,
  { members = [] }: RedisRecord,
): NonNullable<RedisRecord['members']> {
  return members.length === 1 ? members : members.filter(({ member }) => member !== writeMarker);
}

function membersByOwner(library: TokenSetLibrary, record: RedisRecord): Map<Text, Text[]> {
  const members = tokensOf(library, record).map(({ member }) => member);
  return groupBy(members, library.ownerOf ?? shownMember);
}

function holdersOf(library: TokenSetLibrary, record: RedisRecord): ScoredHolders {
  const place = library.place ?? placeInValue;
  const capped = (record.memberCount ?? 0) > (record.members?.length ?? 0);
  if (library.score === 'activity') {
    const holders = [...membersByOwner(library, record).keys()].map((owner): Holder => ({
      owner,
      place: place(owner),
      holds: 1,
    }));
    return { holders, expired: 0, capped };
  }
  const unitMs = library.score === 'expiry-seconds' ? 1000 : 1;
  const members = tokensOf(library, record).map(({ member, score = Infinity }) => ({
    member,
    score: score * unitMs,
  }));
  return { ...scoredHolders({ ...record, members }, place), capped };
}

function decode(library: TokenSetLibrary, record: RedisRecord): Decoded {
  const scored = holdersOf(library, record);
  const { holders } = scored;
  const usesKeyTtl = library.score === 'activity';
  const endless = usesKeyTtl ? record.ttlMs === undefined : longestLease(holders)?.kind === 'never';
  const weak = holders.map(({ owner }) => weakness(owner)).find((why) => why !== undefined);
  const withoutHolders = scored.capped ? 'unknown' : 'free';
  return {
    state: holders.length === 0 ? withoutHolders : endless ? 'no-ttl' : 'held',
    mode: modeOf(library, record),
    holders: knownHolders(scored),
    waiters: pollingWaiters,
    fence: { kind: 'none' },
    heldForMs: heldForUnknown,
    helpers: [],
    notes: [
      ...expiredNote(scored.expired),
      ...(weak === undefined ? [] : [weakNote(weak)]),
      ...(usesKeyTtl && !endless && holders.length > 1 ? [sharedTtl] : []),
    ],
    weakOwner: weak !== undefined,
  };
}

const sharedTtl: LockNote = {
  code: 'shared-ttl',
  severity: 'info',
  text: 'all holders share one TTL: a renewal may come from any of them',
};

function modeOf({ writeMarker }: TokenSetLibrary, { members = [] }: RedisRecord): LockMode {
  if (writeMarker === undefined) return 'semaphore';
  return members.some(({ member }) => member === writeMarker) ? 'exclusive' : 'shared';
}

function grantOf(
  library: TokenSetLibrary,
  record: RedisRecord,
  holder: Text | undefined,
): RedisGrant | undefined {
  if (record.type !== 'zset') return undefined;
  const owners = membersByOwner(library, record);
  const [only] = owners.size === 1 ? owners.values() : [];
  const want = (holder === undefined ? only : owners.get(holder))?.sort();
  if (want === undefined) return undefined;
  // The marker is always removed, because a reader may have become the writer since this read.
  const { writeMarker } = library;
  const remove = writeMarker === undefined ? want : [...new Set([...want, writeMarker])];
  return { key: record.key, type: 'zset', want, exact: false, part: { remove, idle: [] } };
}
