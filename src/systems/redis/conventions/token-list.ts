/**
 * The semaphore of the Ruby and Python packages redis-semaphore. Free tokens are in the list
 * `<name>:AVAILABLE`, on which waiters block. The hash `<name>:GRABBED` has the time at which each
 * other token was taken.
 * @see redis-semaphore 0.2.2 (PyPI) redis_semaphore/__init__.py
 */
import { known, unknown, valueOf } from '../../../base/domain/known.ts';
import { parseText, type Text } from '../../../base/domain/text.ts';
import { bareRelease, entryOf } from './parts.ts';
import { heldForUnknown } from './string-lock.ts';
import type { RedisConvention, RedisRecord } from './types.ts';

const suffix = ':GRABBED';
const epochSeconds = /^\d{10}(?:\.\d+)?$/;

type Grab = readonly [token: Text, since: Text];

/** Each holder gets the same tokens in turn, so the time is part of the owner. */
const ownerOf = ([token, since]: Grab): Text => parseText(`${token}@${since}`);
const grabsOf = ({ fields }: RedisRecord): readonly Grab[] => [...(fields ?? [])];

export const tokenList: RedisConvention = {
  id: 'token-list',
  title: 'redis-semaphore (Ruby, Python)',
  renewal: 'unknown',
  recognises: '<name>:GRABBED, hash of tokens and times',
  wakes: 'LPUSH <name>:AVAILABLE and the token',
  system: 'redis',
  isReplaceable: true,
  types: ['hash'],
  matches(record) {
    const grabs = record.key.endsWith(suffix) ? grabsOf(record) : [];
    return grabs.length > 0 && grabs.every(([, since]) => epochSeconds.test(since))
      ? 'high'
      : undefined;
  },
  siblings: () => [],
  decode(record) {
    const grabs = grabsOf(record);
    const sinceMs = 1000 * Math.min(...grabs.map(([, since]) => Number(since)));
    const heldMs = Math.round((valueOf(record.serverTimeMs) ?? NaN) - sinceMs);
    const place = unknown('a token contains no host name');
    return {
      state: record.ttlMs === undefined ? 'no-ttl' : 'held',
      mode: 'semaphore',
      holders: known(grabs.map((grab) => ({ owner: ownerOf(grab), place, holds: 1 }))),
      waiters: {
        kind: 'unknown',
        reason: 'waiters block on a list, and Redis does not report which',
      },
      fence: { kind: 'none' },
      heldForMs: heldMs >= 0 ? known(heldMs) : heldForUnknown,
      helpers: [],
      notes: [],
      weakOwner: false,
    };
  },
  signalListOf: (key) => (key.endsWith(suffix) ? availableKey(key) : undefined),
  grantOf(record, holder) {
    const want = entryOf(grabsOf(record), holder, ownerOf);
    const { key } = record;
    return want && { key, type: 'hash', want, exact: false, part: { remove: [want[0]], idle: [] } };
  },
  release(record, _decoded, holder) {
    const [argument] = entryOf(grabsOf(record), holder, ownerOf) ?? [];
    const key = availableKey(record.key);
    return {
      ...bareRelease,
      tidy: argument === undefined ? [] : [{ command: 'LPUSH', key, argument }],
      warnings: [
        'a holder that is still running returns its token again, which admits one client too many',
      ],
      hold: { as: 'nothing', reason: '--hold cannot take over a semaphore permit atomically' },
    };
  },
};

function availableKey(key: Text): Text {
  return parseText(`${key.slice(0, -suffix.length)}:AVAILABLE`);
}
