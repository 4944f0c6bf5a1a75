/** Determines a record's convention, and whether it counts as a lock. */
import type { Confidence, Marker } from '../../../locks/model/lock.ts';
import type { Text } from '../../../base/domain/text.ts';
import type { ConventionSet } from '../../../locks/conventions/convention-set.ts';
import {
  hasLockWord,
  namesAccount,
  namesActivity,
  namesData,
  namesWork,
  type LockNameTest,
} from '../../../locks/conventions/lock-names.ts';
import {
  hasTokenField,
  looksLikeData,
  looksLikeOwner,
  weakness,
} from '../../../locks/conventions/owner-shape.ts';
import { plainRedis } from './plain.ts';
import { operatorHoldPrefix } from '../../../locks/model/release.ts';
import {
  surestClaim,
  type Claim,
  type ConventionMatch,
} from '../../../locks/conventions/recognition.ts';
import type { RedisConvention, RedisRecord, RedisType } from './types.ts';
import { expiresAt } from './string-lock.ts';

export type RedisConventions = ConventionSet<RedisConvention>;

export type RecognizedKey = ConventionMatch<RedisConvention>;
type RedisClaim = Claim<RedisConvention>;

/**
 * Returns the best matching convention. A plain string matches by its name (`isLockName`) or, with
 * low confidence, by a value that looks like a random token.
 */
export function recognize(
  record: RedisRecord,
  isLockName: LockNameTest,
  conventions: RedisConventions,
): RecognizedKey | undefined {
  const own = surestClaim(claimsOf(record, isLockName, conventions.custom), isCandidate);
  return own === undefined
    ? surestClaim(claimsOf(record, isLockName, conventions.builtIn), isCandidate)
    : { ...own, candidates: [] };
}

function claimsOf(
  record: RedisRecord,
  isLockName: LockNameTest,
  conventions: readonly RedisConvention[],
): readonly RedisClaim[] {
  const claims: RedisClaim[] = [];
  for (const convention of ofType(conventions, record.type)) {
    const confidence =
      convention === plainRedis
        ? plainConfidence(record, isLockName)
        : confidenceOf(convention, record, isLockName);
    if (confidence !== undefined) claims.push({ convention, confidence });
  }
  return claims;
}

function confidenceOf(
  convention: RedisConvention,
  record: RedisRecord,
  isLockName: LockNameTest,
): Confidence | undefined {
  const confidence = convention.matches(record);
  const { shapeOnly } = convention;
  if (confidence === undefined || confidence !== shapeOnly?.confidence) return confidence;
  return isLockName(record.key) ||
    shapeOnly.names?.test(record.key) === true ||
    expiresLikeLease(record, shapeOnly.maxTtlMs)
    ? confidence
    : 'low';
}

function expiresLikeLease({ key, ttlMs }: RedisRecord, maxTtlMs = 3_600_000): boolean {
  return ttlMs !== undefined && ttlMs <= maxTtlMs && !namesData(key);
}

/** An ambiguous name needs a lease-like TTL or a value that could identify a holder. */
function isNamedLock(record: RedisRecord, isLockName: LockNameTest): boolean {
  const { key, value } = record;
  if (isLockName(key) || (isLockName === hasLockWord && marksActivity(record))) return true;
  if (value === undefined || !isLockName(key, true)) return false;
  return looksLikeOwner(value) || (record.ttlMs ?? Infinity) <= unnamedOwnerMaxTtlMs;
}

/** A key that says "in progress" keeps other workers away. Without a TTL, a 1 may be a count. */
function marksActivity({ key, value, ttlMs }: RedisRecord): boolean {
  if (value === undefined || !namesActivity(key)) return false;
  return value === '1'
    ? ttlMs !== undefined
    : /^(?:true|1\d{9}[\d.]*)$/i.test(value) || looksLikeOwner(value);
}

/** Leader leases are short. Account lockouts and cache entries usually last longer. */
const unnamedOwnerMaxTtlMs = 120_000;

type ByType = Partial<Record<RedisType, readonly RedisConvention[]>>;
const indexes = new WeakMap<readonly RedisConvention[], ByType>();

/** The conventions for a Redis type. Cached, because a listing needs them for every key. */
function ofType(
  conventions: readonly RedisConvention[],
  type: RedisType,
): readonly RedisConvention[] {
  let index = indexes.get(conventions);
  if (index === undefined) indexes.set(conventions, (index = {}));
  return (index[type] ??= conventions.filter(({ types }) => types.includes(type)));
}

/**
 * Claims with the same confidence are candidates. If the plain convention wins, all other claims
 * are. It is a candidate itself only at low confidence.
 */
function isCandidate(other: RedisClaim, best: RedisClaim): boolean {
  if (best.convention === plainRedis) return true;
  if (other.convention === plainRedis) return best.confidence === 'low';
  return other.confidence === best.confidence;
}

function plainConfidence(record: RedisRecord, isLockName: LockNameTest): Confidence | undefined {
  const { key, value } = record;
  // An operator's hold is a lock, regardless of its name.
  if (value?.startsWith(operatorHoldPrefix) === true) return 'high';
  if (isLockName(key)) return clearNameConfidence(record, isLockName);
  if (value === undefined) return undefined;
  if (!isNamedLock(record, isLockName))
    return !value.startsWith('{') && weakness(value) === undefined ? 'low' : undefined;
  return record.ttlMs !== undefined && looksLikeOwner(value) && isUsedAsLock(record)
    ? 'medium'
    : 'low';
}

/** The user's own pattern is evidence. The word "lock" is not. */
function clearNameConfidence(record: RedisRecord, isLockName: LockNameTest): Confidence {
  const isDeclared = isLockName !== hasLockWord;
  return hasLockValue(record, isDeclared) && (isDeclared || isUsedAsLock(record))
    ? 'medium'
    : 'low';
}

/**
 * Documents and numbers are data, unless they carry an owner token or the key's own expiry. The
 * token counts only if the key has a TTL or matches the user's own pattern.
 */
function hasLockValue(record: RedisRecord, isDeclared: boolean): boolean {
  const { value } = record;
  if (value === undefined) return false;
  if (!looksLikeData(value)) return true;
  if (hasTokenField(value) && (isDeclared || record.ttlMs !== undefined)) return true;
  return expiresAt(record, Number(value)) || expiresAt(record, Number(value) * 1000);
}

/** Tells a lock from a flag with a reason, such as `user:8:lock` → `fraud-review`. */
function isUsedAsLock({ key, value, ttlMs = Infinity }: RedisRecord): boolean {
  if (value === undefined) return false;
  if (weakness(value) === undefined && !prose.test(value)) return true;
  if (namesAccount(key)) return false;
  if (ttlMs <= unnamedOwnerMaxTtlMs || namesWork(key)) return true;
  if (prose.test(value)) return false;
  return looksLikeOwner(value) || (ttlMs !== Infinity && placeholder.test(value));
}

const prose = /^[a-z]+ [a-z]+[ :,]/i;
/** What clients store if they need no owner: a constant, or the time of the expiry. */
const placeholder = /^(?:true|locked?|[\d.]+)$/i;

/** What a string holds, if a lock could hold the same. */
export function markerContent({ value, ttlMs }: RedisRecord): Marker['holds'] | undefined {
  if (value === undefined) return undefined;
  // Caches and rate limiters are full of flags and times that expire.
  if (ttlMs !== undefined)
    return ttlMs > unnamedOwnerMaxTtlMs && looksLikeOwner(value) ? 'owner' : undefined;
  if (/^(?:1|true|yes|lock(?:ed)?|busy|running|processing)$/i.test(value)) return 'flag';
  if (/^(?:[12]\d{9}(?:\d{3}|\.\d+)?|2\d{3}-\d\d-\d\d[T ][\d:.Z +-]+)$/.test(value)) return 'time';
  return looksLikeOwner(value) ? 'owner' : undefined;
}

/** Whether a listing shows the record without `--all`. */
export function isLock(
  record: RedisRecord,
  recognized: RecognizedKey | undefined,
  isLockName: LockNameTest,
): recognized is RecognizedKey {
  return (
    recognized !== undefined && (recognized.confidence !== 'low' || isNamedLock(record, isLockName))
  );
}

/** If the key is an auxiliary key, returns its lock's key and convention. */
export function ownerOfHelper(
  key: Text,
  conventions: Pick<RedisConventions, 'every'>,
): { readonly lock: Text; readonly convention: RedisConvention } | undefined {
  for (const convention of conventions.every) {
    const lock = convention.helperOf?.(key);
    if (lock !== undefined) return { lock, convention };
  }
  return undefined;
}
