/**
 * Huey's task locks: the field `<app>.lock.<name>` of the hash that also holds all task results.
 * RedisExpireHuey stores the same name as a string under `huey.r.<app>.`. The value is a pickled
 * constant or, since Huey 3.6, a pickled UUID.
 * @see huey 3.5.5 and 3.6.1 api.py (TaskLock), storage.py
 */
import { parseText, type Text } from '../../../base/domain/text.ts';
import { bareRelease } from './parts.ts';
import { stringLock, type StringLayout } from './string-lock.ts';
import type { RedisConvention, RedisGrant, RedisRecord } from './types.ts';

const hashPrefix = 'huey.results.';
const infix = '.lock.';

const layout: StringLayout = {
  id: 'huey',
  title: 'Huey task lock',
  renewal: 'never',
  recognises: 'the field <app>.lock.<name> of the hash huey.results.<app>',
  matches: (_value, key) => (key.startsWith('huey.r.') && key.includes(infix) ? 'high' : undefined),
  fits: () => false,
  owner: tokenIn,
  waiters: { hidden: 'a task that finds the lock taken fails, and its retries leave no record' },
};
const base = stringLock(layout);
const withConstant = stringLock({ ...layout, shared: 'is the same for every task' });

export const huey: RedisConvention = {
  ...base,
  isReplaceable: true,
  types: ['hash', 'string'],
  fieldLocks: { isHash: (key) => key.startsWith(hashPrefix), hashesOf, glob: `*${infix}*` },
  matches: (record) => (record.field === undefined ? base.matches(record) : 'high'),
  // A second glob slows the scan, so it is added only for a pattern that is spelled like a name.
  keysMatching: (pattern) => (pattern.includes('.') ? [parseText(`${hashPrefix}*`)] : []),
  decode(record) {
    const value = valueOf(record);
    if (value === undefined) return base.decode(record);
    return (tokenIn(value) === undefined ? withConstant : base).decode({ ...record, value });
  },
  grantOf,
  release: () => ({
    ...bareRelease,
    warnings: [
      'Huey releases without checking the owner, so a task that is still running deletes the next holder’s lock',
    ],
    hold: {
      as: 'nothing',
      reason: '--hold cannot take over this lock, because Huey’s values are pickled',
    },
  }),
};

function tokenIn(value: Text): Text | undefined {
  const [token] = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/.exec(value) ?? [];
  return token === undefined ? undefined : parseText(token);
}

/** The characters that Huey removes from the application's name depend on its version and options. */
function hashesOf(name: Text): readonly Text[] {
  const end = name.indexOf(infix);
  if (end < 1) return [];
  const app = name.slice(0, end);
  const spellings = [app.replace(/\W/g, ''), app.replace(/[^a-z\d]/g, ''), app];
  return [...new Set(spellings)].map((one) => parseText(hashPrefix + one));
}

function valueOf({ field, fields, value }: RedisRecord): Text | undefined {
  return field === undefined ? value : fields?.get(field);
}

function grantOf(record: RedisRecord): RedisGrant | undefined {
  const { key, field } = record;
  const value = valueOf(record);
  if (value === undefined) return undefined;
  return field === undefined
    ? { key, type: 'string', want: [value], exact: true }
    : {
        key,
        type: 'hash',
        want: [field, value],
        exact: false,
        part: { remove: [field], idle: [] },
      };
}
