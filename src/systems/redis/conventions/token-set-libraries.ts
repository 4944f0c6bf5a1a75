/**
 * Libraries that store their holders in a sorted set. Rate limiters and session indexes have the
 * same shape, so each match needs further evidence: a marker, the key name or the TTL.
 */
import { valueOf } from '../../../base/domain/known.ts';
import { parseText, type Text } from '../../../base/domain/text.ts';
import { hasLockWord, namesData } from '../../../locks/conventions/lock-names.ts';
import { looksLikeOwner } from '../../../locks/conventions/owner-shape.ts';
import { everyThird, usuallyAfter } from '../../../locks/conventions/renewal.ts';
import { tokenShape } from '../../../locks/conventions/token-shapes.ts';
import { handlePlace, isHandle } from './distributed-lock-mutex.ts';
import { expiresAt } from './string-lock.ts';
import { tokenSet, type TokenSetLibrary } from './token-set.ts';
import type { RedisConvention, RedisRecord } from './types.ts';

/** A larger set is treated as data, and a listing does not read it. */
const maxHolders = 10_000;
const writeMarker = parseText('__write__');
const semaphoreName = /semaphore|(?<![a-z])sema?(?![a-z])/i;

/** Whether every member that was read is a token with an epoch time in one of these units. */
function hasTimedTokens(
  { members = [], memberCount = 0 }: RedisRecord,
  isToken: (member: Text) => boolean,
  unitsPerSecond: readonly number[],
): boolean {
  if (members.length === 0 || memberCount > maxHolders) return false;
  return members.every(
    ({ member, score = 0 }) =>
      unitsPerSecond.some((unit) => score >= 1e9 * unit && score < 1e10 * unit) && isToken(member),
  );
}

const isSymfonyToken = (member: Text): boolean => tokenShape(member) === 'base64-32';
const withoutPermitNumber = (member: Text): Text =>
  parseText(member.replace(/(?<=^[\da-f-]{36})_\d+$/, ''));

/** Symfony makes the key expire with its last reader. A sample may not include that member. */
function mayHaveReaders(record: RedisRecord): boolean {
  const { key, ttlMs, members = [], memberCount = 0 } = record;
  if (ttlMs === undefined) return false;
  if (members.length < memberCount) return true;
  if (valueOf(record.serverTimeMs) === undefined) return hasLockWord(key);
  return expiresAt(record, members.at(-1)?.score ?? 0) && (hasLockWord(key) || !namesData(key));
}

const fits = (record: RedisRecord): boolean =>
  hasTimedTokens(record, looksLikeOwner, [1, 1e3, 1e6, 1e9]);

const libraries: readonly TokenSetLibrary[] = [
  // madelson/DistributedLock@3da3eaf RedisSemaphorePrimitive.cs
  {
    id: 'distributed-lock-semaphore',
    title: 'DistributedLock semaphore',
    recognises: '<name>, sorted set of <machine>_<pid>_<32 hex>',
    renewal: everyThird,
    score: 'expiry-ms',
    place: handlePlace,
    matches: ({ members: [first] = [] }) =>
      first !== undefined && isHandle(first.member) ? 'high' : undefined,
  },
  // symfony/lock 5.4.53 Store/RedisStore.php
  {
    id: 'symfony-lock',
    title: 'Symfony lock',
    renewal: 'unknown',
    recognises: '<name>, sorted set of 44 base64 characters; __write__ for a writer',
    score: 'expiry-ms',
    writeMarker,
    matches(record) {
      if (record.members?.some(({ member }) => member === writeMarker) === true)
        return hasTimedTokens(record, () => true, [1000]) ? 'high' : undefined;
      return hasTimedTokens(record, isSymfonyToken, [1000]) && mayHaveReaders(record)
        ? 'medium'
        : undefined;
    },
  },
  // symfony/semaphore 5.4.53 Store/RedisStore.php
  {
    id: 'symfony-semaphore',
    title: 'Symfony semaphore',
    renewal: 'unknown',
    recognises: '{<name>}:time, sorted set of 44 base64 characters',
    score: 'expiry-seconds',
    companionOf: (key) => parseText(`${key.replace(/:time$/, '')}:weight`),
    matches: (record) =>
      record.key.endsWith('}:time') && hasTimedTokens(record, isSymfonyToken, [1])
        ? 'high'
        : undefined,
  },
  // redis-semaphore 5.8.0 lib/semaphore, lib/multiSemaphore
  {
    id: 'redis-semaphore',
    title: 'redis-semaphore permits',
    renewal: usuallyAfter(0.8),
    recognises: 'semaphore:<name>, sorted set of <uuid> or <uuid>_<n>',
    score: 'activity',
    ownerOf: withoutPermitNumber,
    matches: (record) =>
      record.key.includes('semaphore:') &&
      record.ttlMs !== undefined &&
      hasTimedTokens(record, (member) => tokenShape(withoutPermitNumber(member)) === 'uuid', [1000])
        ? 'high'
        : undefined,
  },
  {
    id: 'token-set',
    title: 'sorted set of tokens',
    renewal: 'unknown',
    recognises: 'a sorted set of tokens and times, named like a lock or semaphore',
    score: 'activity',
    shapeOnly: { confidence: 'medium', maxTtlMs: -1, names: semaphoreName },
    matches: (record) =>
      (record.ttlMs !== undefined || semaphoreName.test(record.key)) && fits(record)
        ? 'medium'
        : undefined,
  },
];

export const redisTokenSets: readonly RedisConvention[] = libraries.map((library) => ({
  ...tokenSet(library),
  fits,
}));
