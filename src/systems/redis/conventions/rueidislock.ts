/**
 * rueidislock stores one random value in several keys `rueidislock:<i>:<name>` on one server. The
 * holder owns a majority of them. Waiters use key tracking, so a deletion notifies them.
 * @see redis/rueidis@256d25a rueidislock/lock.go
 */
import type { Lease } from '../../../locks/model/lease.ts';
import { known, unknown } from '../../../base/domain/known.ts';
import { parseText, type Text } from '../../../base/domain/text.ts';
import type { Decoded } from '../../../locks/conventions/convention.ts';
import { bareRelease, ttlLease } from './parts.ts';
import { heldForUnknown } from './string-lock.ts';
import { everyHalf } from '../../../locks/conventions/renewal.ts';
import type { RedisConvention, RedisGrant, RedisRecord, RedisSibling } from './types.ts';

const shape = /^(rueidislock):(\d+):(.+)$/s;
/** The number of keys to read, enough for a majority of five. */
const max = 9;
/** The library's default: two of three. */
const fewest = 3;

export const rueidislock: RedisConvention = {
  id: 'rueidislock',
  title: 'rueidislock',
  renewal: everyHalf,
  recognises: '<prefix>:<n>:<name>, with the same value in a majority of the keys',
  system: 'redis',
  types: ['string', 'none'],
  matches: (record) =>
    record.key.startsWith('rueidislock:') && shape.test(record.key) && copiesOf(record).length > 0
      ? 'high'
      : undefined,
  siblings: ({ key }) =>
    Array.from({ length: max }, (_, index) => ({
      key: copyKey(key, index),
      what: 'key' as const,
    })).filter((one) => one.key !== key),
  helperOf(key) {
    const index = key.startsWith('rueidislock:') ? shape.exec(key)?.[2] : undefined;
    return index === undefined || index === '0' ? undefined : copyKey(key, 0);
  },
  // The first copy may be missing while others exist.
  outlives: () => true,
  keyOf: (name) => parseText(`rueidislock:0:${name}`),
  keysMatching: (pattern) => [parseText(`rueidislock:*:${pattern}`)],
  nameOf: (key) => {
    const name = shape.exec(key)?.[3];
    return name === undefined ? undefined : parseText(name);
  },
  decode,
  grantOf(record, holder) {
    const [first] = winner(record).copies;
    if (first?.value === undefined || (holder !== undefined && holder !== first.value)) {
      return undefined;
    }
    return {
      key: first.key,
      type: 'string',
      want: [first.value],
      exact: true,
    } satisfies RedisGrant;
  },
  release(record) {
    const [, ...others] = winner(record).copies;
    return {
      ...bareRelease,
      tidy: others.flatMap(({ key, value: argument }) =>
        argument === undefined ? [] : [{ command: 'DELIF' as const, key, argument }],
      ),
      hold: {
        as: 'nothing',
        reason: '--hold cannot atomically take over a lock with several keys',
      },
    };
  },
};

function copyKey(key: Text, index: number): Text {
  return parseText(key.replace(shape, `$1:${index}:$3`));
}

/** The existing copies, in key order. */
function copiesOf(record: RedisRecord): RedisSibling[] {
  return [record, ...record.siblings.values()]
    .filter((one) => one.value !== undefined)
    .sort((a, b) => (a.key < b.key ? -1 : 1));
}

interface Votes {
  /** The copies with the most common value. */
  readonly copies: readonly RedisSibling[];
  readonly present: number;
  readonly majority: number;
}

function winner(record: RedisRecord): Votes {
  const all = copiesOf(record);
  const highest = Math.max(0, ...all.map((one) => Number(shape.exec(one.key)?.[2] ?? 0)));
  let copies: readonly RedisSibling[] = [];
  for (const { value } of all) {
    const same = all.filter((one) => one.value === value);
    if (same.length > copies.length) copies = same;
  }
  const majority = Math.floor(Math.max(fewest, highest + 1) / 2) + 1;
  return { copies, present: all.length, majority };
}

function decode(record: RedisRecord): Decoded {
  const votes = winner(record);
  const { copies, majority, present } = votes;
  const owner = copies[0]?.value;
  const has = copies.length >= majority;
  return {
    state:
      present === 0
        ? 'free'
        : has
          ? heldState(votes)
          : present > copies.length
            ? 'split'
            : 'partial',
    mode: 'exclusive',
    holders: known(
      owner === undefined
        ? []
        : [
            {
              owner,
              place: unknown('the owner value is random and contains no host name'),
              holds: 1,
            },
          ],
    ),
    waiters: {
      kind: 'unknown',
      reason: 'waiters use client-side key tracking, which Redis does not report per key',
    },
    fence: { kind: 'none' },
    heldForMs: heldForUnknown,
    ...(owner === undefined ? {} : { lease: leaseOf(votes) }),
    helpers: copiesOf(record)
      .map((one) => one.key)
      .filter((key) => key !== record.key),
    notes: has || present === 0 ? [] : [minorityNote(votes)],
    weakOwner: false,
  };
}

function heldState(votes: Votes): Decoded['state'] {
  return leaseOf(votes).kind === 'never' ? 'no-ttl' : 'held';
}

/** The lease ends when fewer than a majority of the copies remain. */
function leaseOf({ copies, majority }: Votes): Lease {
  const left = copies.map(({ ttlMs }) => ttlMs ?? Infinity).sort((a, b) => b - a);
  const ttlMs = left[Math.min(majority, left.length) - 1] ?? 0;
  return ttlLease(ttlMs === Infinity ? undefined : ttlMs);
}

function minorityNote({ copies, majority }: Votes): Decoded['notes'][number] {
  return {
    code: 'no-majority',
    severity: 'warn',
    text: `no owner holds a majority of this lock's keys: the leading owner has ${copies.length}, and ${majority} are required`,
  };
}
