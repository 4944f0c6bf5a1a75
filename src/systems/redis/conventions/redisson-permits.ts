/**
 * Redisson's RPermitExpirableSemaphore. The string `name` counts free permits. The sorted set
 * `{name}:timeout` stores the random ID and expiry time of each issued permit. The set is the lock
 * record, because only it identifies holders.
 * @see redisson/redisson@66863978 RedissonPermitExpirableSemaphore
 */
import { unknown } from '../../../base/domain/known.ts';
import type { Confidence, LockNote } from '../../../locks/model/lock.ts';
import { parseText, stringToText, textToBytes, type Text } from '../../../base/domain/text.ts';
import type { Decoded } from '../../../locks/conventions/convention.ts';
import {
  expiredMembers,
  expiredNote,
  knownHolders,
  longestLease,
  memberGrant,
  scoredHolders,
  subscribedWaiters,
} from './members.ts';
import { bareRelease, orphanNote } from './parts.ts';
import { prefixed, suffixed } from './redisson-names.ts';
import { heldForUnknown } from './string-lock.ts';
import type { RedisConvention, RedisRecord, RedisRelease } from './types.ts';

const suffix = 'timeout';
const channelPrefix = 'redisson_sc';

export const redissonPermits: RedisConvention = {
  id: 'redisson-permits',
  title: 'Redisson permit semaphore',
  renewal: 'unknown',
  recognises: '{<name>}:timeout, sorted set of permit ids',
  wakes: 'PUBLISH redisson_sc:{<name>} and the new count',
  system: 'redis',
  types: ['zset'],
  matches(record): Confidence | undefined {
    const [first] = record.members ?? [];
    if (first?.score === undefined || nameOf(record.key) === undefined) return undefined;
    const { member } = first;
    if (textToBytes(member).length === 16) return 'high';
    // Applications keep their own deadlines in sorted sets of this name too.
    return /^[0-9a-f]{32}$/.test(member) || /permit|semaphore/i.test(record.key + member)
      ? 'medium'
      : 'low';
  },
  siblings: ({ key }) => {
    const name = nameOf(key) ?? key;
    return [
      { key: name, what: 'key' },
      { key: channelOf(name), what: 'channel' },
    ];
  },
  keysMatching: (pattern) => [suffixed(pattern, suffix)],
  keyOf: (name) => suffixed(name, suffix),
  isCounter: ({ value }) => value !== undefined && /^-?\d{1,10}$/.test(value),
  nameOf,
  decode,
  grantOf: memberGrant,
  release,
  leftovers(record) {
    const entries = expiredMembers(record);
    const name = nameOf(record.key) ?? record.key;
    // Return the permits and publish the new count, as the library's next acquire would.
    return entries.length === 0
      ? undefined
      : { entries, counter: name, wake: { channel: channelOf(name), message: '1' } };
  },
};

/** `name` in `{name}:timeout`, or in `na{me}:timeout`. */
function nameOf(key: Text): Text | undefined {
  const rest = /^(.*\{.*\}.*):timeout$/.exec(key)?.[1];
  if (rest === undefined || rest.startsWith('redisson_')) return undefined;
  return parseText(/^\{([^{}]+)\}$/.exec(rest)?.[1] ?? rest);
}

function channelOf(name: Text): Text {
  return prefixed(channelPrefix, name);
}

function decode(record: RedisRecord): Decoded {
  const name = nameOf(record.key) ?? record.key;
  const scored = scoredHolders(record, () =>
    unknown('a permit ID is random and contains no host name'),
  );
  const lease = longestLease(scored.holders);
  const waiters = subscribedWaiters(record, channelOf(name));
  const orphaned = scored.holders.length === 0 && waiters.kind === 'count' && waiters.count > 0;
  const remedy = `clients are waiting although no permit is held; to notify them, run PUBLISH ${channelOf(name)} 1 (the next acquire reclaims expired permits)`;
  return {
    state:
      scored.holders.length > 0
        ? lease?.kind === 'never'
          ? 'no-ttl'
          : 'held'
        : orphaned
          ? 'orphan-waiters'
          : 'free',
    mode: 'semaphore',
    holders: knownHolders(scored),
    waiters,
    fence: { kind: 'none' },
    heldForMs: heldForUnknown,
    ...(lease === undefined ? {} : { lease }),
    helpers: record.siblings.get(name)?.type === 'string' ? [name] : [],
    notes: [
      ...countNotes(record, name),
      ...expiredNote(scored.expired),
      ...(orphaned ? [orphanNote(remedy)] : []),
    ],
    weakOwner: false,
  };
}

function countNotes({ siblings }: RedisRecord, name: Text): LockNote[] {
  const free = siblings.get(name)?.value;
  if (free !== undefined) {
    return [{ code: 'permits', severity: 'info', text: `free permits: ${free}` }];
  }
  return [
    {
      code: 'count-missing',
      severity: 'warn',
      text: `the counter of free permits (${name}) is missing: no client can acquire a permit until the permits are set again`,
    },
  ];
}

/** Returns the permit to the counter and publishes the new count. */
function release({ key }: RedisRecord): RedisRelease {
  const name = nameOf(key) ?? key;
  return {
    ...bareRelease,
    tidy: [{ command: 'INCRBY', key: name, argument: stringToText('1') }],
    publish: [{ channel: channelOf(name), message: { put: 'count' }, sharded: true }],
    hold: { as: 'nothing', reason: '--hold cannot take over a semaphore permit atomically' },
  };
}
