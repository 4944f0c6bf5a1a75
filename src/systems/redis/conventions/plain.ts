/**
 * The home-made lock: one string, `SET name owner NX PX ttl`, released by compare-and-delete. Any
 * string fits, so it never claims one by itself: the name or the caller does.
 */
import { stringLock } from './string-lock.ts';
import type { RedisConvention } from './types.ts';

export const plainRedis: RedisConvention = {
  ...stringLock({
    id: 'plain',
    title: 'plain string',
    recognises: 'a string key with a lock-like name or a random value',
    matches: () => 'low',
    warnings: ['the lock may reappear if the client library recreates the key when it renews'],
  }),
  // Also one whose value is too big to be fetched.
  matches: ({ type }) => (type === 'string' ? 'low' : undefined),
};
