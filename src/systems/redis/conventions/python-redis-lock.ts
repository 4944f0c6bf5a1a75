/**
 * python-redis-lock: a string `lock:<name>`. Waiters block in BLPOP on `lock-signal:<name>`, and a
 * release pushes one element to that list. A signal list alone is not a held lock.
 * @see ionelmc/python-redis-lock@e448f12 src/redis_lock/__init__.py
 */
import type { Confidence } from '../../../locks/model/lock.ts';
import { parseText, type Text } from '../../../base/domain/text.ts';
import type { Decoded } from '../../../locks/conventions/convention.ts';
import { looksLikeData } from '../../../locks/conventions/owner-shape.ts';
import { stringLock } from './string-lock.ts';
import { tokenShape } from '../../../locks/conventions/token-shapes.ts';
import type { RedisConvention, RedisRecord, RedisSibling } from './types.ts';

const prefix = 'lock:';
const signalPrefix = 'lock-signal:';

const base = stringLock({
  id: 'python-redis-lock',
  title: 'python-redis-lock',
  recognises: 'lock:<name> → 24 base64 characters',
  // Only with auto_renewal.
  renewal: { afterFraction: 2 / 3, mayBeFixedLease: true },
  wakes: 'LPUSH lock-signal:<name> 1',
  waiters: { hidden: 'waiters block in BLPOP, and Redis does not report on which list' },
  matches(value, key) {
    if (!key.startsWith(prefix)) return undefined;
    if (tokenShape(value) === 'base64-18') return 'high';
    // The application may choose its own ID.
    return looksLikeData(value) ? undefined : 'low';
  },
});

export const pythonRedisLock: RedisConvention = {
  ...base,
  types: ['string', 'none'],
  matches: (record): Confidence | undefined =>
    record.type === 'none'
      ? signalOf(record) === undefined
        ? undefined
        : 'high'
      : base.matches(record),
  siblings: ({ key }) => [{ key: signalKey(key), what: 'key' }],
  signalListOf: (key) => (key.startsWith(prefix) ? signalKey(key) : undefined),
  helperOf: (key) =>
    key.startsWith(signalPrefix)
      ? parseText(`${prefix}${key.slice(signalPrefix.length)}`)
      : undefined,
  decode(record): Decoded {
    return {
      ...base.decode(record),
      helpers: signalOf(record) === undefined ? [] : [signalKey(record.key)],
    };
  },
  release: (record, decoded) => ({
    ...base.release(record, decoded),
    push: [{ key: signalKey(record.key), value: '1', ttlMs: 1000 }],
    warnings: ['a holder that uses auto-renewal detects the release only at its next renewal'],
  }),
};

function signalKey(key: Text): Text {
  const name = key.startsWith(prefix) ? key.slice(prefix.length) : key;
  return parseText(`${signalPrefix}${name}`);
}

function signalOf({ key, siblings }: RedisRecord): RedisSibling | undefined {
  const signal = siblings.get(signalKey(key));
  return signal?.type === 'list' ? signal : undefined;
}
