/** Finds the keys at which a lock can be stored, and decodes their holders with the conventions. */
import { known, unknown, type Known } from '../../../base/domain/known.ts';
import type { Text } from '../../../base/domain/text.ts';
import type { Fence } from '../../../locks/model/fence.ts';
import type { Holder } from '../../../locks/model/holder.ts';
import type { LockRef } from '../../../locks/model/lock.ts';
import { validTime } from '../../../locks/server-log/server-log.ts';
import { isCounterOf } from '../backend/counters.ts';
import { candidateKeys } from '../backend/inspect.ts';
import { plainRedis } from '../conventions/plain.ts';
import { recognize, type RedisConventions } from '../conventions/recognize.ts';
import type { RedisConvention, RedisRecord, RedisSibling } from '../conventions/types.ts';
import { toSibling, type Database, type StoredKey } from './keyspace.ts';
import type { WatchedPlace } from './watched-keys.ts';

export interface LockPlace extends WatchedPlace {
  /** Set if the caller named the convention, or only one stores locks here. */
  readonly convention: RedisConvention | undefined;
  /** The keys that conventions read together with this one. */
  readonly siblings: readonly Text[];
  /** The key is the name that the caller gave, so it is a lock in any format. */
  readonly isNamed: boolean;
}

export interface StoredHolder {
  /** Equal for one grant while it lasts. */
  readonly id: string;
  readonly owner: Known<Text>;
  readonly mode: Holder['mode'];
  /** The expiry of this holder's own field or member, which takes precedence over that of the key. */
  readonly expiresAtMs: number | undefined;
}

export interface LoggedLock {
  readonly convention: RedisConvention | undefined;
  readonly holders: readonly StoredHolder[];
  readonly fence: Fence;
  /** The token is the value of a separate counter, which may have moved on since the grant. */
  readonly isFenceApart: boolean;
}

/** @throws {UsageError} `unknown-convention` */
export function placesOf(ref: LockRef, conventions: RedisConventions): readonly LockPlace[] {
  const forced = ref.convention === undefined ? undefined : conventions.byId(ref.convention);
  const usable = forced === undefined ? conventions.all : [forced];
  const fields = usable.flatMap((convention) =>
    (convention.fieldLocks?.hashesOf(ref.name) ?? []).map((key) => ({
      key,
      field: ref.name,
      convention,
      siblings: [],
      isNamed: false,
    })),
  );
  const keys = candidateKeys(ref, conventions).map((key) => {
    const requests = usable.flatMap((one) => one.siblings({ key, type: 'none', ttlMs: undefined }));
    const siblings = requests.filter(({ what }) => what === 'key').map((one) => one.key);
    return { key, convention: forced, siblings: [...new Set(siblings)], isNamed: key === ref.name };
  });
  return [...fields, ...keys];
}

const free: LoggedLock = {
  convention: undefined,
  holders: [],
  fence: { kind: 'none' },
  isFenceApart: false,
};

/** @param current the convention of the present holders. It does not change under them. */
export function readStoredLock(
  place: LockPlace,
  database: Database,
  conventions: RedisConventions,
  current: RedisConvention | undefined,
): LoggedLock {
  const stored = database.get(place.key);
  const record = recordAt(place, database);
  if (stored === undefined || record === undefined) return free;
  const convention = [place.convention, current].find((one) => one?.types.includes(record.type));
  const found = convention ?? conventionOf(record, place, database, conventions);
  if (found === 'bookkeeping') return free;
  if (found === undefined) {
    const owner = unknown('the key has no known lock format');
    return place.isNamed ? { ...free, holders: [ownerless(owner)] } : free;
  }
  const { holders, fence } = found.decode(record);
  return {
    convention: found,
    holders:
      holders.kind === 'unknown'
        ? [ownerless(holders)]
        : holders.value.map((holder) => toStored(holder, place, stored)),
    fence,
    isFenceApart:
      fence.kind !== 'none' &&
      found.decode({ ...record, siblings: new Map() }).fence.kind !== 'token',
  };
}

/** With the epoch as the server's time, no holder has expired, and each TTL is an expiry time. */
function recordAt(
  { key, field, siblings }: Pick<LockPlace, 'key' | 'field' | 'siblings'>,
  database: Database,
): RedisRecord | undefined {
  const stored = database.get(key);
  if (stored === undefined) return undefined;
  const present = new Map<Text, RedisSibling>();
  for (const sibling of siblings) {
    const one = database.get(sibling);
    if (one !== undefined) present.set(sibling, toSibling(sibling, one));
  }
  return {
    system: 'redis',
    siblings: present,
    hasSiblings: true,
    serverTimeMs: known(0),
    ...toSibling(key, stored),
    ...(field !== undefined && { field }),
  };
}

function conventionOf(
  record: RedisRecord,
  { isNamed }: LockPlace,
  database: Database,
  conventions: RedisConventions,
): RedisConvention | 'bookkeeping' | undefined {
  if (record.type === 'other') return undefined;
  if (isBookkeeping(record, database, conventions)) return 'bookkeeping';
  if (database.get(record.key)?.isCounted === true) return undefined;
  // Recognition asks whether a TTL is as short as a lease, and the log does not have its length.
  const { ttlMs } = record;
  const atExpiry =
    ttlMs === undefined ? record : { ...record, ttlMs: 0, serverTimeMs: known(ttlMs) };
  const convention = recognize(atExpiry, conventions.isLockName, conventions)?.convention;
  return convention ?? (isNamed && record.type === 'string' ? plainRedis : undefined);
}

/** Some libraries store a counter or a job ID under the name of a lock that is at another key. */
function isBookkeeping(
  record: RedisRecord,
  database: Database,
  conventions: RedisConventions,
): boolean {
  if (conventions.all.some((one) => one.isBookkeeping?.(record) === true)) return true;
  const others = new Map<Text, RedisRecord>();
  for (const convention of conventions.all) {
    const key = convention.isCounter === undefined ? undefined : convention.keyOf?.(record.key);
    const other = key && recordAt({ key, siblings: [record.key] }, database);
    if (other) others.set(other.key, other);
  }
  return others.size > 0 && isCounterOf(record, others, conventions);
}

function ownerless(owner: Known<Text>): StoredHolder {
  return { id: '', owner, mode: undefined, expiresAtMs: undefined };
}

function toStored(
  { owner, record, mode, lease }: Holder,
  { field }: WatchedPlace,
  { type, fieldExpiries }: StoredKey,
): StoredHolder {
  const scoreMs = type === 'zset' && lease?.kind === 'ttl' ? validTime(lease.ttlMs) : undefined;
  return {
    id: `${mode ?? ''} ${record ?? owner}`,
    owner: known(owner),
    mode,
    expiresAtMs: scoreMs ?? fieldExpiries?.get(field ?? owner),
  };
}
