/**
 * Redisson's FasterMultiLock: one hash for a group of values. Each locked value has three fields:
 * `<hash>` → owner, `<hash>:<owner>:expire_time` and `<hash>:<owner>:lock_count`. Values expire
 * separately, and the key expires with the last one.
 * @see redisson/redisson@66863978 RedissonFasterMultiLock
 */
import type { Holder } from '../../../locks/model/holder.ts';
import { known, unknown, valueOf } from '../../../base/domain/known.ts';
import type { LockNote } from '../../../locks/model/lock.ts';
import { type Text, parseText } from '../../../base/domain/text.ts';
import type { Decoded } from '../../../locks/conventions/convention.ts';
import { redissonWatchdog } from '../../../locks/conventions/renewal.ts';
import { subscribedWaiters } from './members.ts';
import { bareRelease, ttlLease, hasRunOut } from './parts.ts';
import { parseHoldCount, prefixed } from './redisson-names.ts';
import { heldForUnknown } from './string-lock.ts';
import type { RedisConvention, RedisGrant, RedisRecord } from './types.ts';

const channelOf = (name: Text): Text => prefixed('redisson_lock__channel', name);

export const redissonFasterMultiLock: RedisConvention = {
  id: 'redisson-faster-multilock',
  title: 'Redisson faster multilock',
  renewal: redissonWatchdog,
  recognises: '<name>, hash with …:expire_time and …:lock_count',
  wakes: 'PUBLISH redisson_lock__channel:{<name>} 0',
  system: 'redis',
  types: ['hash'],
  matches: (record) => (valuesOf(record).length > 0 || sampleMatches(record) ? 'high' : undefined),
  siblings: ({ key }) => [{ key: channelOf(key), what: 'channel' }],
  decode,
  grantOf,
  release: ({ key }) => ({
    ...bareRelease,
    publish: [{ channel: channelOf(key), message: '0', sharded: true }],
    warnings: [
      'the release frees every item that this holder has locked in the Redisson multilock',
    ],
    hold: { as: 'nothing', reason: '--hold cannot take over a multilock atomically' },
  }),
};

/** A sample of a large hash rarely contains all three fields of one value. */
function sampleMatches({ tooBig, fields }: RedisRecord): boolean {
  if (tooBig === undefined || fields === undefined) return false;
  return [...fields.keys()].some((name) => /:.+:(?:expire_time|lock_count)$/.test(name));
}

interface LockedValue {
  /** Redisson's hash of the value. */
  readonly hash: Text;
  readonly owner: Text;
  readonly expireField: Text;
  readonly countField: Text;
}

function valuesOf({ fields = new Map() }: Pick<RedisRecord, 'fields'>): LockedValue[] {
  const values: LockedValue[] = [];
  for (const [hash, owner] of fields) {
    const expireField = parseText(`${hash}:${owner}:expire_time`);
    const countField = parseText(`${hash}:${owner}:lock_count`);
    if (fields.has(expireField) && fields.has(countField)) {
      values.push({ hash, owner, expireField, countField });
    }
  }
  return values;
}

function decode(record: RedisRecord): Decoded {
  const holders = valuesOf(record).map((one) => toHolder(record, one));
  return {
    state: record.ttlMs === undefined ? 'no-ttl' : 'held',
    mode: 'exclusive',
    holders: known(holders),
    waiters: subscribedWaiters(record, channelOf(record.key)),
    fence: { kind: 'none' },
    heldForMs: heldForUnknown,
    helpers: [],
    notes: expiredNotes(holders),
    weakOwner: false,
  };
}

function expiredNotes(holders: readonly Holder[]): LockNote[] {
  const expired = holders.filter(({ lease }) => hasRunOut(lease));
  return [...new Set(expired.map(({ owner }) => owner))].map((owner) => ({
    code: 'holder-expired',
    severity: 'warn',
    text: `the lease of ${owner} has expired; its entry remains, but blocks no client`,
  }));
}

function toHolder(record: RedisRecord, one: LockedValue): Holder {
  const endsAt = Number(record.fields?.get(one.expireField));
  const now = valueOf(record.serverTimeMs);
  return {
    owner: one.owner,
    place: unknown('the Redisson client ID is random and contains no host name'),
    holds: parseHoldCount(record.fields?.get(one.countField)) ?? 1,
    record: one.hash,
    lease:
      now === undefined || !Number.isFinite(endsAt)
        ? { kind: 'unknown', reason: 'the expiry time of this holder cannot be determined' }
        : ttlLease(Math.max(0, endsAt - now)),
  };
}

/** Covers all values of one owner. Expiry times are not compared, because renewals change them. */
function grantOf(record: RedisRecord, holder: Text | undefined): RedisGrant | undefined {
  const all = valuesOf(record);
  const owners = new Set(all.map(({ owner }) => owner));
  const owner = holder ?? (owners.size === 1 ? all[0]?.owner : undefined);
  const mine = all.filter((one) => one.owner === owner).sort((a, b) => (a.hash < b.hash ? -1 : 1));
  if (mine.length === 0) return undefined;
  return {
    key: record.key,
    type: 'hash',
    want: mine.flatMap((one) => [one.hash, one.owner]),
    exact: false,
    part: {
      remove: mine.flatMap((one) => [one.hash, one.expireField, one.countField]),
      idle: [],
    },
  };
}
