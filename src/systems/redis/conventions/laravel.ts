/**
 * Laravel cache locks: 16 alphanumeric characters under the application's cache prefix. A lock
 * acquired for 0 seconds has no TTL. The framework's own locks are recognized by key name.
 * A concurrency limiter has one key per slot.
 * @see laravel/framework@bd71b45 Illuminate/Cache/RedisLock.php, Queue/Middleware/WithoutOverlapping.php,
 * Console/CacheCommandMutex.php, Redis/Limiters/ConcurrencyLimiter.php
 */
import type { Confidence } from '../../../locks/model/lock.ts';
import type { Text } from '../../../base/domain/text.ts';
import type { Decoded } from '../../../locks/conventions/convention.ts';
import { laravelJobs, uniqueJobPrefix } from './jobs/laravel.ts';
import { stringLock } from './string-lock.ts';
import { tokenShape } from '../../../locks/conventions/token-shapes.ts';
import type { RedisConvention } from './types.ts';
import { unwrapString } from '../../../locks/conventions/serialized-string.ts';

const schedule = /framework\/schedule-[0-9a-f]{40}/;
const frameworkLocks: readonly (readonly [name: RegExp, title: string])[] = [
  [new RegExp(uniqueJobPrefix), 'Laravel unique job'],
  [schedule, 'Laravel scheduler mutex'],
  [/laravel-queue-overlap:/, 'Laravel WithoutOverlapping lock'],
  [/framework\/command-/, 'Laravel isolated command'],
];
const cachePrefix = /(?:^|[-_:])cache[-_:]/;
/** Older versions store a scheduler mutex as a cache entry, which has no owner. */
const serializedTrue = 'b:1;';
const slotKey = /\D\d{1,3}$/;

const base = stringLock({
  id: 'laravel',
  title: 'Laravel lock',
  renewal: 'unknown',
  shapeOnly: { confidence: 'medium' },
  recognises: '<cache prefix><name> → 16 letters and digits',
  matches,
  owner: unwrapString,
});

export const laravel: RedisConvention = {
  ...base,
  job: laravelJobs,
  decode(record): Decoded {
    const decoded = base.decode(record);
    const { key, value } = record;
    return {
      ...decoded,
      title: titleOf(key, value),
      mode: isSlot(key, value) ? 'semaphore' : 'exclusive',
      notes: [...decoded.notes, ...(isSlot(key, value) ? [slotNote] : [])],
    };
  },
};

function matches(value: Text, key: Text): Confidence | undefined {
  if (isSlot(key, value)) return 'low';
  if (value === serializedTrue && schedule.test(key)) return 'high';
  if (tokenShape(unwrapString(value)) !== 'alphanumeric-16') return undefined;
  if (frameworkTitle(key) !== undefined) return 'high';
  return cachePrefix.test(key) ? 'medium' : undefined;
}

function isSlot(key: Text, value: Text | undefined): boolean {
  return tokenShape(value) === 'alphanumeric-20' && slotKey.test(key);
}

function frameworkTitle(key: Text): string | undefined {
  return frameworkLocks.find(([name]) => name.test(key))?.[1];
}

function titleOf(key: Text, value: Text | undefined): string {
  const other = isSlot(key, value) ? 'Laravel concurrency limiter slot' : 'Laravel lock';
  return frameworkTitle(key) ?? other;
}

const slotNote = {
  code: 'one-slot',
  severity: 'info',
  text: 'this key is one slot of a concurrency limiter; each slot has a separate key',
} as const;
