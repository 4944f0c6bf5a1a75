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
    recognises: 'a string with a lock’s name, or a random value',
    matches: () => 'low',
    warnings: ['a library whose renewal sets the key again may bring the lock back'],
  }),
  // Also one whose value is too big to be fetched.
  matches: ({ type }) => (type === 'string' ? 'low' : undefined),
};
