/**
 * String locks (string-lock.ts) recognized by token format and sometimes by key name. Libraries
 * that share a token format are all reported as candidates.
 */
import type { Confidence } from '../../../locks/model/lock.ts';
import type { Text } from '../../../base/domain/text.ts';
import { celeryOnceJobs } from './jobs/celery.ts';
import { notifyingSpring, springIntegration } from './spring-integration.ts';
import { oneOfSeveral, recreates, stringLock, type StringLayout } from './string-lock.ts';
import { machineOf } from '../../../locks/conventions/time-uuid.ts';
import {
  beginsWithToken,
  tokenShape,
  type TokenShape,
} from '../../../locks/conventions/token-shapes.ts';
import { everyHalf, usuallyAfter } from '../../../locks/conventions/renewal.ts';
import type { RedisConvention } from './types.ts';

/** Matches a token of this shape in a key that has `prefix` and a nonempty name. */
function shaped(shape: TokenShape, sure: Confidence, prefix = ''): StringLayout['matches'] {
  return (value, key) =>
    tokenShape(value) === shape && key.startsWith(prefix) && key.length > prefix.length
      ? sure
      : undefined;
}

/** @see samcook/RedLock.net@dcfe373 RedLock.cs */
const redlockNet = stringLock({
  id: 'redlock-net',
  title: 'RedLock.net',
  renewal: everyHalf,
  recognises: 'redlock:<name> → uuid',
  matches: shaped('uuid', 'medium', 'redlock:'),
  warnings: [recreates, oneOfSeveral],
});

/** @see brainix/pottery@e2f4042 redlock.py */
const pottery = stringLock({
  id: 'pottery',
  title: 'pottery Redlock',
  renewal: 'unknown',
  recognises: 'redlock:<name> → uuid',
  matches: shaped('uuid', 'medium', 'redlock:'),
  warnings: [oneOfSeveral],
});

/** @see marcoCasamento/Hangfire.Redis.StackExchange@da8e39a RedisLock.cs */
const hangfire = stringLock({
  id: 'hangfire',
  title: 'Hangfire lock',
  renewal: usuallyAfter(1 / 2),
  recognises: '{hangfire}:<name> → uuid',
  matches: shaped('uuid', 'high', '{hangfire}:'),
  shared: "is shared by all threads of the holder's process",
});

/** A UUID identifies no library. This convention wins, and the next three are candidates. */
const uuidString = stringLock({
  id: 'uuid-string',
  title: 'uuid string lock',
  renewal: 'unknown',
  recognises: '<name> → uuid, from any library',
  matches: shaped('uuid', 'low'),
  warnings: ['the client library is unknown; it may recreate the deleted key when it renews'],
});

/** @see leandromoreira/redlock-rb@f176e57 lib/redlock/client.rb */
const redlockRb = stringLock({
  id: 'redlock-rb',
  title: 'redlock-rb lock',
  renewal: 'unknown',
  recognises: '<name> → uuid',
  matches: shaped('uuid', 'low'),
  warnings: [recreates, oneOfSeveral],
});

/** @see joanvila/aioredlock@685d1b5 aioredlock/redis.py */
const aioredlock = stringLock({
  id: 'aioredlock',
  title: 'aioredlock lock',
  // Only without a lock_timeout.
  renewal: { afterFraction: 0.6, mayBeFixedLease: true },
  recognises: '<name> → uuid',
  matches: shaped('uuid', 'low'),
  warnings: [recreates, oneOfSeveral],
});

/** redis-py generates its token on acquire: a time-based UUID, or a random one in current versions. */
const isRedisPyToken = (value: Text): boolean =>
  tokenShape(value) === 'uuid1-hex' ||
  (tokenShape(value) === 'hex-32' && /^.{12}4.{3}[89ab]/.test(value));

/** The token is made before the client waits, so its time is not that of the grant. */
const timeToken = { place: machineOf } as const satisfies Partial<StringLayout>;

/**
 * The double colon comes from joining `redbeat:` and `:lock`.
 * @see sibson/redbeat@a7fd9e9 schedulers.py
 */
const redbeat = stringLock({
  id: 'redbeat',
  title: 'redbeat scheduler lock',
  // It extends at every tick, and the lease is a separate setting.
  renewal: 'unknown',
  recognises: 'redbeat::lock → uuid in hex',
  matches: (value, key) =>
    key.endsWith('::lock') && isRedisPyToken(value)
      ? key === 'redbeat::lock'
        ? 'high'
        : 'medium'
      : undefined,
  ...timeToken,
});

/** @see cameronmaske/celery-once@4f68b6b celery_once/backends/redis.py */
const celeryOnce = stringLock({
  id: 'celery-once',
  title: 'celery-once lock',
  renewal: 'never',
  recognises: 'qo_<task> → uuid in hex',
  matches: (value, key) => (key.startsWith('qo_') && isRedisPyToken(value) ? 'medium' : undefined),
  ...timeToken,
  warnings: [
    'celery-once releases without checking the owner, so the old task may delete the next holder’s lock',
  ],
});

/** @see redis/redis-py@34817ce redis/lock.py */
const redisPy = stringLock({
  id: 'redis-py',
  title: 'redis-py lock',
  renewal: 'unknown',
  // The lease often covers a whole job, because the library does not renew.
  shapeOnly: { confidence: 'medium', maxTtlMs: 86_400_000 },
  recognises: '<name> → uuid in hex',
  matches(value) {
    if (!isRedisPyToken(value)) return undefined;
    // Sessions and request IDs are random UUIDs too.
    return tokenShape(value) === 'uuid1-hex' ? 'medium' : 'low';
  },
  ...timeToken,
});

/** One lock may be several keys with one value. @see mike-marcacci/node-redlock@afe5cf9 src/index.ts */
const nodeRedlock = stringLock({
  id: 'node-redlock',
  title: 'node-redlock lock',
  // `using` extends 500 ms before expiry.
  renewal: usuallyAfter(1),
  recognises: '<name> → 32 hex digits',
  matches: shaped('hex-32', 'low'),
  warnings: [
    oneOfSeveral,
    'a node-redlock lock can span several keys with the same value; only this key is released',
  ],
});

/** @see go-redsync/redsync@5560bd2 mutex.go */
const redsync = stringLock({
  id: 'redsync',
  title: 'redsync mutex',
  renewal: 'unknown',
  shapeOnly: { confidence: 'medium' },
  recognises: '<name> → 24 base64 characters that end in ==',
  matches: shaped('base64-16', 'medium'),
  warnings: [
    'if the client is redsync with WithSetNXOnExtend, a renewal recreates the deleted key',
    oneOfSeveral,
  ],
});

/**
 * A 22-character token followed by arbitrary metadata.
 * @see bsm/redislock@76760bd redislock.go
 */
const bsmRedislock = stringLock({
  id: 'bsm-redislock',
  title: 'bsm/redislock lock',
  renewal: 'unknown',
  shapeOnly: { confidence: 'medium' },
  recognises: '<name> → 22 url-safe base64 characters and optional metadata',
  matches(value) {
    if (!beginsWithToken(value)) return undefined;
    // A suffix in the token alphabet may be part of a longer token rather than metadata.
    return value.length === 22 || /[^A-Za-z0-9_.+/=-]/.test(value) ? 'medium' : 'low';
  },
  tokenLength: 22,
});

/** `Math.random()` in base 36. Hex is excluded: it is usually a container id. @see @verrou/core 0.5.2 */
const verrou = stringLock({
  id: 'verrou',
  title: 'Verrou lock',
  renewal: 'unknown',
  recognises: '<name> → 10 to 13 lower-case letters and digits',
  matches: (value) =>
    /^[\da-z]{10,13}$/.test(value) && /\d[a-z]/.test(value) && /[g-z]/.test(value)
      ? 'low'
      : undefined,
  fits: (value) => /^[\da-z]{8,13}$/.test(value),
});

/** With equal confidence, the earlier convention wins. */
export const redisTokenLocks: readonly RedisConvention[] = [
  hangfire,
  redlockNet,
  pottery,
  redbeat,
  { ...celeryOnce, job: celeryOnceJobs },
  redisPy,
  redsync,
  nodeRedlock,
  notifyingSpring(uuidString),
  springIntegration,
  redlockRb,
  aioredlock,
  bsmRedislock,
  verrou,
];
