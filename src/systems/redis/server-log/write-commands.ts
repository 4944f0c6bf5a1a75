/**
 * Applies logged commands to the watched keys. A server logs only commands that changed something,
 * and turns relative expiry times into absolute ones, so most conditions need no check.
 */
import { stringToText, type Text } from '../../../base/domain/text.ts';
import { validTime } from '../../../locks/server-log/server-log.ts';
import type { LoggedCommand } from './aof-reader.ts';
import { pairsIn, scoreOf, type Database, type Keyspace } from './keyspace.ts';
import type { WatchedPlace } from './watched-keys.ts';

type Write = (database: Database, key: Text, rest: readonly Text[]) => void;

const empty = stringToText('');

const setString: Write = (database, key, [value = empty, ...options]) => {
  database.set(key, {
    type: 'string',
    value,
    expiresAtMs: hasOption(options, 'KEEPTTL') ? database.get(key)?.expiresAtMs : expiryIn(options),
  });
};

const setStrings: Write = (database, first, rest) => {
  for (const [key, value] of pairsIn([first, ...rest])) setString(database, key, [value]);
};

const setFields: Write = (database, key, rest) => {
  database.edit(key, 'hash', (fields) => {
    for (const [field, value] of pairsIn(rest)) fields.set(field, value);
  });
};

const removeItems: Write = (database, key, names) => {
  database.edit(key, 'hash', (items) => {
    for (const name of names) items.delete(name);
  });
  for (const name of names) database.get(key)?.fieldExpiries?.delete(name);
};

const remove: Write = (database, key, others) => {
  for (const one of [key, ...others]) database.set(one, undefined);
};

const rename: Write = (database, key, [to = empty]) => {
  const stored = database.get(key) ?? { type: 'other' };
  database.set(key, undefined);
  database.set(to, stored);
};

const writes: ReadonlyMap<string, Write> = new Map(
  Object.entries<Write>({
    SET: setString,
    SETNX: setString,
    GETSET: setString,
    MSET: setStrings,
    MSETNX: setStrings,
    INCR: (database, key) => {
      add(database, { key }, '1');
    },
    DECR: (database, key) => {
      add(database, { key }, '-1');
    },
    INCRBY: (database, key, [step = '']) => {
      add(database, { key }, step);
    },
    DECRBY: (database, key, [step = '']) => {
      add(database, { key }, `-${step}`.replace('--', ''));
    },
    HINCRBY: (database, key, [field, step = '']) => {
      add(database, { key, field }, step);
    },
    DEL: remove,
    UNLINK: remove,
    RENAME: rename,
    RENAMENX: rename,
    PEXPIREAT: (database, key, [ms]) => {
      expire(database, key, validTime(Number(ms)));
    },
    EXPIREAT: (database, key, [seconds]) => {
      expire(database, key, validTime(Number(seconds) * 1000));
    },
    PERSIST: (database, key) => {
      expire(database, key, undefined);
    },
    HSET: setFields,
    HSETNX: setFields,
    HMSET: setFields,
    HSETEX(database, key, rest) {
      const [options, pairs] = aroundFields(rest);
      setFields(database, key, pairs);
      const fields = pairsIn(pairs).map(([field]) => field);
      if (!hasOption(options, 'KEEPTTL')) expireFields(database, key, fields, expiryIn(options));
    },
    HPEXPIREAT: (database, key, rest) => {
      expireFields(database, key, aroundFields(rest)[1], validTime(Number(rest[0])));
    },
    HPERSIST: (database, key, rest) => {
      expireFields(database, key, aroundFields(rest)[1], undefined);
    },
    HDEL: removeItems,
    SREM: removeItems,
    ZREM: removeItems,
    SADD(database, key, names) {
      database.edit(key, 'set', (members) => {
        for (const name of names) members.set(name, empty);
      });
    },
    ZADD: addScored,
    ZINCRBY: (database, key, rest) => {
      addScored(database, key, [stringToText('INCR'), ...rest]);
    },
    ZREMRANGEBYSCORE(database, key, [min = '', max = '']) {
      database.edit(key, 'zset', (members) => {
        for (const [member, score] of members)
          if (isWithin(scoreOf(score), min, max)) members.delete(member);
      });
    },
  }),
);

/** Commands that write another key than their first argument. */
const writesAnyArgument = /^(?:EVAL|FCALL|COPY|MSETEX|SMOVE|B?LMOVE|B?RPOPLPUSH|BITOP)/;

/** @returns the keys that the command may have changed in a way that is not followed */
export function applyCommand(keyspace: Keyspace, { name, words }: LoggedCommand): readonly Text[] {
  const [key = empty, ...rest] = words;
  const write = writes.get(name);
  if (write !== undefined) write(keyspace.database(), key, rest);
  if (write !== undefined || applyGlobal(keyspace, name, key, rest)) return [];
  if (writesAnyArgument.test(name)) return words;
  const database = keyspace.database();
  database.set(key, { type: 'other', expiresAtMs: database.get(key)?.expiresAtMs });
  return [key];
}

/** Returns false for a command that concerns only the selected database's keys. */
function applyGlobal(
  keyspace: Keyspace,
  name: string,
  first: Text,
  [second]: readonly Text[],
): boolean {
  if (name === 'SELECT') keyspace.selected = Number(first);
  else if (name === 'FLUSHDB') keyspace.database().flush();
  else if (name === 'FLUSHALL') for (const one of keyspace.databases.values()) one.flush();
  else if (name === 'SWAPDB')
    keyspace.database(Number(first)).swap(keyspace.database(Number(second)));
  else if (name === 'MOVE') {
    keyspace.database(Number(second)).set(first, keyspace.database().get(first));
    keyspace.database().set(first, undefined);
  } else return false;
  return true;
}

/** The counter that a command raises, if any. */
export function counterOf({
  name,
  words: [key, second, third],
}: LoggedCommand): WatchedPlace | undefined {
  if (key === undefined) return undefined;
  if (name === 'INCR' || (name === 'INCRBY' && Number(second) > 0)) return { key };
  return name === 'HINCRBY' && Number(third) > 0 ? { key, field: second } : undefined;
}

function add(database: Database, place: WatchedPlace, step: string): void {
  const { key, field } = place;
  const stored = database.get(key);
  const before = database.valueAt(place) ?? (stored?.type === 'other' ? '' : '0');
  const isKnown = [before, step].every((text) => /^-?\d{1,19}$/.test(text));
  const value = isKnown ? stringToText(String(BigInt(before) + BigInt(step))) : undefined;
  const expiresAtMs = stored?.expiresAtMs;
  if (value === undefined) database.set(key, { type: 'other', expiresAtMs });
  else if (field !== undefined) setFields(database, key, [field, value]);
  else if (stored === undefined && !database.isWhole) database.set(key, { type: 'other' });
  else database.set(key, { type: 'string', value, expiresAtMs, isCounted: true });
}

function expire(database: Database, key: Text, atMs: number | undefined): void {
  const stored = database.get(key);
  if (stored === undefined) return;
  stored.expiresAtMs = atMs;
  database.set(key, stored);
}

function expireFields(
  database: Database,
  key: Text,
  fields: readonly Text[],
  atMs: number | undefined,
): void {
  const stored = database.get(key);
  for (const field of fields)
    if (stored?.items?.has(field) === true) (stored.fieldExpiries ??= new Map()).set(field, atMs);
  database.set(key, stored);
}

/** Splits `OPTIONS… FIELDS COUNT WORDS…`. */
function aroundFields(rest: readonly Text[]): readonly [readonly Text[], readonly Text[]] {
  const at = rest.findIndex((word) => word.toUpperCase() === 'FIELDS');
  return [rest.slice(0, at), rest.slice(at + 2)];
}

function hasOption(options: readonly Text[], name: string): boolean {
  return options.some((word) => word.toUpperCase() === name);
}

function expiryIn(options: readonly Text[]): number | undefined {
  const at = options.findIndex((word) => /^[EP]XAT$/i.test(word));
  const unitMs = options[at]?.toUpperCase() === 'EXAT' ? 1000 : 1;
  return at === -1 ? undefined : validTime(Number(options[at + 1]) * unitMs);
}

/** One ZADD can change some of its members and not others, so its conditions are checked. */
function addScored(database: Database, key: Text, rest: readonly Text[]): void {
  const count = rest.findIndex((word) => !/^(?:NX|XX|GT|LT|CH|INCR)$/i.test(word));
  const has = (name: string): boolean => hasOption(rest.slice(0, count), name);
  const isRefused = (before: number | undefined, score: number): boolean =>
    before === undefined
      ? has('XX')
      : has('NX') || (has('GT') && score <= before) || (has('LT') && score >= before);
  database.edit(key, 'zset', (members) => {
    for (const [given, member] of pairsIn(rest.slice(count))) {
      const before = members.has(member) ? scoreOf(members.get(member) ?? '') : undefined;
      const score = scoreOf(given) + (has('INCR') ? (before ?? 0) : 0);
      if (!isRefused(before, score)) members.set(member, stringToText(String(score)));
    }
  });
}

/** A bound that begins with `(` is exclusive. */
function isWithin(score: number, min: string, max: string): boolean {
  const isAbove = min.startsWith('(') ? score > scoreOf(min.slice(1)) : score >= scoreOf(min);
  const isBelow = max.startsWith('(') ? score < scoreOf(max.slice(1)) : score <= scoreOf(max);
  return isAbove && isBelow;
}
