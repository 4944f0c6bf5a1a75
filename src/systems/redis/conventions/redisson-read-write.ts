/**
 * Redisson's RReadWriteLock: one hash with the fields `mode`, `<owner>` for each reader and
 * `<owner>:write` for the writer. Each read hold has a separate key whose TTL is its lease.
 * @see redisson/redisson@66863978 RedissonReadLock, RedissonWriteLock
 */
import type { Holder } from '../../../locks/model/holder.ts';
import type { Lease } from '../../../locks/model/lease.ts';
import { known, unknown } from '../../../base/domain/known.ts';
import type { LockNote } from '../../../locks/model/lock.ts';
import { parseText, stringToText, type Text } from '../../../base/domain/text.ts';
import type { Decoded } from '../../../locks/conventions/convention.ts';
import { orphansOn, subscribedWaiters } from './members.ts';
import { bareRelease, ttlLease, hasRunOut, orphanNote, entryOf } from './parts.ts';
import { parseHoldCount, prefixed, suffixed } from './redisson-names.ts';
import { redissonWatchdog } from '../../../locks/conventions/renewal.ts';
import { heldForUnknown } from './string-lock.ts';
import type {
  RedisConvention,
  RedisGrant,
  RedisRecord,
  RedisRelease,
  RedisSibling,
  RedisTidy,
} from './types.ts';

const channelPrefix = 'redisson_rwlock';
const modeField = stringToText('mode');
const writeSuffix = ':write';
/** The maximum number of timeout keys read per reader. */
const maxHolds = 100;

export const redissonReadWrite: RedisConvention = {
  id: 'redisson-read-write',
  title: 'Redisson read/write lock',
  renewal: redissonWatchdog,
  recognises: '<name>, hash with a "mode" field',
  wakes: 'PUBLISH redisson_rwlock:{<name>} 1',
  system: 'redis',
  types: ['hash', 'none'],
  matches(record) {
    if (isOrphaned(record)) return 'high';
    const mode = record.fields?.get(modeField);
    if (mode !== 'read' && mode !== 'write') return undefined;
    return holdersOf(record).length > 0 ? 'high' : undefined;
  },
  siblings: (record) => [
    ...holdersOf(record)
      .flatMap((holder) => timeoutKeys(record.key, holder))
      .map((key) => ({ key, what: 'key' as const })),
    { key: channelOf(record.key), what: 'channel' },
  ],
  helperOf(key) {
    if (!key.includes(':rwlock_timeout:')) return undefined;
    const match = /^(.*):[^:]+:\d+:rwlock_timeout:\d+$/.exec(key);
    if (match?.[1] === undefined) return undefined;
    return parseText(/^\{([^{]+)\}$/.exec(match[1])?.[1] ?? match[1]);
  },
  decode,
  grantOf,
  release,
  leftovers: (record) =>
    isOrphaned(record)
      ? { entries: [], wake: { channel: channelOf(record.key), message: '1' } }
      : undefined,
};

function channelOf(name: Text): Text {
  return prefixed(channelPrefix, name);
}

/** Whether the lock is free but its channel has subscribers. */
function isOrphaned(record: RedisRecord): boolean {
  return orphansOn(record, channelOf(record.key)) > 0;
}

interface Hold {
  readonly owner: Text;
  readonly holds: number;
  readonly mode: 'read' | 'write';
}

function holdersOf(record: RedisSibling): Hold[] {
  const list: Hold[] = [];
  for (const [name, count] of record.fields ?? []) {
    const holds = parseHoldCount(count);
    if (name === modeField || holds === undefined || !name.includes(':')) continue;
    const writes = name.endsWith(writeSuffix);
    const owner = writes ? parseText(name.slice(0, -writeSuffix.length)) : name;
    list.push({
      owner,
      holds,
      mode: writes ? 'write' : 'read',
    });
  }
  return list;
}

function timeoutKeys(name: Text, holder: Hold): Text[] {
  if (holder.mode === 'write') return [];
  return Array.from({ length: Math.min(holder.holds, maxHolds) }, (_, index) =>
    suffixed(name, `${holder.owner}:rwlock_timeout:${index + 1}`),
  );
}

function decode(record: RedisRecord): Decoded {
  const holders = holdersOf(record);
  // Redisson 3 does not renew the read hold of a writer.
  const writer = holders.find(({ mode }) => mode === 'write')?.owner;
  const expired = holders.filter((one) => one.owner !== writer && hasRunOut(leaseOf(record, one)));
  const remedy = `the lock is free but has waiters; to notify them, run PUBLISH ${channelOf(record.key)} 1`;
  return {
    state: stateOf(record),
    mode: record.fields?.get(modeField) === 'read' ? 'shared' : 'exclusive',
    holders: known(holders.map((one) => toHolder(record, one))),
    waiters: subscribedWaiters(record, channelOf(record.key)),
    fence: { kind: 'none' },
    heldForMs: heldForUnknown,
    helpers: [...record.siblings.values()]
      .filter((one) => one.subscribers === undefined)
      .map((one) => one.key),
    notes: isOrphaned(record) ? [orphanNote(remedy)] : expired.map(expiredNote),
    weakOwner: false,
  };
}

function stateOf(record: RedisRecord): Decoded['state'] {
  if (record.type === 'none') return isOrphaned(record) ? 'orphan-waiters' : 'free';
  return record.ttlMs === undefined ? 'no-ttl' : 'held';
}

function expiredNote(one: Hold): LockNote {
  return {
    code: 'reader-expired',
    severity: 'warn',
    text: `the lease of reader ${one.owner} has expired; its entry remains until the other readers have released the lock`,
  };
}

function toHolder(record: RedisRecord, one: Hold): Holder {
  const lease = leaseOf(record, one);
  return {
    owner: one.owner,
    place: unknown('the Redisson client ID is random and contains no host name'),
    holds: one.holds,
    mode: one.mode,
    ...(lease === undefined ? {} : { lease }),
  };
}

/** The longest lease of a reader's holds. Undefined for a writer, which uses the record's TTL. */
function leaseOf(record: RedisRecord, one: Hold): Lease | undefined {
  if (one.mode === 'write') return undefined;
  const keys = timeoutKeys(record.key, one);
  if (keys.some((key) => record.unread?.has(key) === true)) {
    return { kind: 'unknown', reason: 'the timeout key of this reader could not be read' };
  }
  const left = keys.map((key) => record.siblings.get(key)?.ttlMs ?? 0);
  const ttlMs = Math.max(...left);
  if (ttlMs <= 0 && one.holds > maxHolds)
    return { kind: 'unknown', reason: 'this reader has too many holds to read all their leases' };
  return ttlLease(ttlMs);
}

function ownersOf(record: RedisSibling): readonly Text[] {
  return [...new Set(holdersOf(record).map((one) => one.owner))];
}

/** The grant is the whole record for a sole owner, and otherwise only the owner's fields. */
function grantOf(record: RedisRecord, holder: Text | undefined): RedisGrant | undefined {
  const owners = ownersOf(record);
  const owner = entryOf(owners, holder, (one) => one);
  if (owner === undefined) return undefined;
  const whole = owners.length === 1;
  const pairs = [...(record.fields ?? [])]
    .filter(([name]) => whole || name === owner || name === `${owner}${writeSuffix}`)
    .sort(([a], [b]) => (a < b ? -1 : 1));
  const grant = { key: record.key, type: 'hash', want: pairs.flat(), exact: whole } as const;
  return whole
    ? grant
    : { ...grant, part: { remove: pairs.map(([name]) => name), idle: [modeField] } };
}

function release(record: RedisRecord, _: Decoded, holder?: Text): RedisRelease {
  const all = holdersOf(record);
  const alone = ownersOf(record).length === 1;
  const mine = all.filter((one) => alone || one.owner === holder);
  const alsoDelete = mine
    .flatMap((one) => timeoutKeys(record.key, one))
    .filter((key) => record.siblings.has(key));
  // Old library versions have no reader timeout keys. Do not treat their readers as expired.
  const timed = alsoDelete.length > 0 && all.every((one) => one.mode === 'read');
  return {
    ...bareRelease,
    alsoDelete,
    publish: [
      {
        channel: channelOf(record.key),
        message: '1',
        sharded: true,
        when: 'emptied',
      },
    ],
    tidy: timed && !alone ? [remainingLease(record.key)] : [],
    warnings: alone
      ? []
      : ['the other holders keep the lock; writers wait until all of them have released it'],
    hold: { as: 'nothing', reason: '--hold cannot take over a read/write lock atomically' },
  };
}

/** Limits the lock's TTL to the leases of the remaining readers, as the library does. */
function remainingLease(key: Text): RedisTidy {
  const argument = suffixed(key, '*:rwlock_timeout:');
  return { command: 'OUTLIVE', key, argument, when: 'remaining' };
}
