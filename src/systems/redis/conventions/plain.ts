/**
 * A generic lock: `SET name owner NX PX ttl`, released by compare-and-delete. Any string matches,
 * so the match alone never classifies a key as a lock.
 */
import { notifyingSpring } from './spring-integration.ts';
import { mayReappear, stringLock } from './string-lock.ts';
import type { RedisConvention } from './types.ts';

const anyString = stringLock({
  id: 'plain',
  title: 'plain string',
  renewal: 'unknown',
  recognises: 'a string key with a lock-like name or a random value',
  matches: () => 'low',
  warnings: [mayReappear],
});

const mayCount =
  'the value is a number, so it may be a count of holders. The release would then free all their places, but not remove them or their jobs from other keys';

export const plainRedis: RedisConvention = notifyingSpring({
  ...anyString,
  release(record, decoded) {
    const release = anyString.release(record, decoded);
    const mayBeCounter = record.ttlMs === undefined && /^-?\d{1,3}$/.test(record.value ?? '');
    return mayBeCounter ? { ...release, warnings: [...release.warnings, mayCount] } : release;
  },
  // Also matches a value that is too large to fetch.
  matches: ({ type }) => (type === 'string' ? 'low' : undefined),
});
