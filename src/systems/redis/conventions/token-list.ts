/**
 * The semaphore of the Ruby and Python packages redis-semaphore. Free tokens are in the list
 * `<name>:AVAILABLE`, on which waiters block. The hash `<name>:GRABBED` has the time at which each
 * other token was taken. The tokens are created once, with `<name>:EXISTS`.
 * @see redis-semaphore 0.2.2 (PyPI) redis_semaphore/__init__.py
 */
import { known, unknown, valueOf } from '../../../base/domain/known.ts';
import { parseText, type Text } from '../../../base/domain/text.ts';
import { shellQuote } from '../../../base/domain/shell-quote.ts';
import { warning } from '../../../locks/model/diagnosis.ts';
import { bareRelease, entryOf, noRelease, withoutHolder } from './parts.ts';
import { heldForUnknown } from './string-lock.ts';
import type { RedisConvention, RedisRecord, RedisSibling } from './types.ts';

const suffix = ':GRABBED';
export const existsSuffix = ':EXISTS';
const epochSeconds = /^\d{10}(?:\.\d+)?$/;

type Grab = readonly [token: Text, since: Text];

/** Each holder gets the same tokens in turn, so the time is part of the owner. */
const ownerOf = ([token, since]: Grab): Text => parseText(`${token}@${since}`);
const grabsOf = ({ fields }: RedisRecord): readonly Grab[] => [...(fields ?? [])];

const blocked = unknown('waiters block on a list, and Redis does not report which');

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
  siblings: ({ key }) => [{ key: availableKey(key), what: 'key' }],
  decode(record) {
    const grabs = grabsOf(record);
    const sinceMs = 1000 * grabs.reduce((min, [, since]) => Math.min(min, Number(since)), Infinity);
    const heldMs = Math.round((valueOf(record.serverTimeMs) ?? NaN) - sinceMs);
    const place = unknown('a token contains no host name');
    return {
      state: record.ttlMs === undefined ? 'no-ttl' : 'held',
      mode: 'semaphore',
      holders: known(grabs.map((grab) => ({ owner: ownerOf(grab), place, holds: 1 }))),
      waiters: record.siblings.has(availableKey(record.key))
        ? { kind: 'exact', list: [] }
        : blocked,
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

/** A client that dies between taking a token and recording it leaves no holder to release. */
export const emptyTokenList: RedisConvention = {
  id: 'token-list-empty',
  title: 'redis-semaphore without tokens',
  renewal: 'never',
  recognises: '<name>:EXISTS without <name>:AVAILABLE and <name>:GRABBED; cannot be released',
  system: 'redis',
  isReplaceable: true,
  types: ['string'],
  isAmbiguous: isExistsKey,
  isListedBySiblings: true,
  siblings: ({ key }) =>
    [':AVAILABLE', suffix, ':VERSION'].map((part) => ({ key: keyBeside(key, part), what: 'key' })),
  matches(record) {
    const { key, value, siblings, unread } = record;
    if (!isExistsKey(record) || unread !== undefined || record.hasSiblings !== true)
      return undefined;
    if (siblings.has(availableKey(key)) || siblings.has(keyBeside(key, suffix))) return undefined;
    // Python stores `ok`. Ruby stores 1, as any flag does, and a version.
    const isRuby = siblings.has(keyBeside(key, ':VERSION')) || key.startsWith('SEMAPHORE:');
    return value === 'ok' || isRuby ? 'high' : undefined;
  },
  decode({ key }) {
    const repair = {
      how: 'if no client is working under it, return its first token in redis-cli (a semaphore of N has the tokens 0 to N-1)',
      command: `RPUSH ${shellQuote(availableKey(key))} 0`,
    };
    const note = warning('no-permits', 'empty semaphore: no token is free, and none is held');
    const decoded = withoutHolder('no client holds a token', { ...note, repair });
    return { ...decoded, mode: 'semaphore', waiters: blocked };
  },
  signalListOf: (key) => (key.endsWith(existsSuffix) ? availableKey(key) : undefined),
  release: () => ({ ...noRelease, forbidden: 'the semaphore has no holder to release' }),
};

function isExistsKey({ key, value }: RedisSibling): boolean {
  return (value === 'ok' || value === '1') && key.endsWith(existsSuffix);
}

function availableKey(key: Text): Text {
  return keyBeside(key, ':AVAILABLE');
}

function keyBeside(key: Text, part: string): Text {
  return parseText(key.replace(/:(?:GRABBED|EXISTS)$/, '') + part);
}
