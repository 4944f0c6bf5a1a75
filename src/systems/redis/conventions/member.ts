/** Any set, sorted set or hash in which each member takes one slot of a limit. Data looks the same. */
import { known, partial } from '../../../base/domain/known.ts';
import { maskOf } from '../../../base/domain/secret-values.ts';
import type { Text } from '../../../base/domain/text.ts';
import { placeInValue } from '../../../locks/conventions/owner-shape.ts';
import { memberGrant, shownMember } from './members.ts';
import { bareRelease, entryOf } from './parts.ts';
import { heldForUnknown, weakNote } from './string-lock.ts';
import type { RedisConvention, RedisRecord } from './types.ts';

function ownersOf({ members = [], fields }: RedisRecord): readonly Text[] {
  return fields === undefined
    ? members.map(({ member }) => shownMember(member))
    : [...fields.keys()];
}

const limitName =
  /concurren|semaphore|in[-_]?(?:progress|flight)|(?<![a-z])(?:running|processing|busy|slots|permits|holders|active[-_:]?(?:job|task|run)s|(?:job|task)s?[-_:]active)(?![a-z])/i;

/** Whether a listing names the record among those that may be locks. */
export function mayLimitWork({ key, type }: RedisRecord): boolean {
  return type !== 'string' && type !== 'stream' && limitName.test(key);
}

export const anyMember: RedisConvention = {
  id: 'member',
  title: 'collection of holders',
  renewal: 'unknown',
  recognises: 'any set, sorted set or hash; only with --convention',
  system: 'redis',
  isReplaceable: true,
  types: ['set', 'zset', 'hash'],
  matches: () => undefined,
  fits: (record) => ownersOf(record).length > 0,
  siblings: () => [],
  decode(record) {
    const holders = ownersOf(record).map((owner) => ({
      owner,
      place: placeInValue(owner),
      holds: 1,
    }));
    const isComplete = holders.length >= (record.tooBig ?? record.memberCount ?? 0);
    return {
      state: record.ttlMs === undefined ? 'no-ttl' : 'held',
      mode: 'semaphore',
      holders: isComplete
        ? known(holders)
        : partial(holders, 'the key is too large to read in full'),
      waiters: {
        kind: 'unknown',
        reason: 'the library is unknown, so its waiters cannot be found',
      },
      fence: { kind: 'none' },
      heldForMs: heldForUnknown,
      helpers: [],
      notes: [weakNote('may be used again when the job is retried')],
      weakOwner: true,
    };
  },
  grantOf(record, holder) {
    if (record.fields === undefined) return memberGrant(record, holder);
    const want = entryOf([...record.fields], holder, ([field]) => field);
    // The plan and the release log would contain the value.
    if (want === undefined || maskOf(...want) !== undefined) return undefined;
    return {
      key: record.key,
      type: 'hash',
      want,
      exact: false,
      part: { remove: [want[0]], idle: [] },
    };
  },
  release: () => ({
    ...bareRelease,
    warnings: [
      'only this member is removed: if it stands for a job, the job is not queued again, and its other keys stay as they are',
      'no waiter is notified: if the library waits on a channel, describe the lock in a conventions file, with `wake`',
    ],
    hold: { as: 'nothing', reason: '--hold cannot atomically take over a member' },
  }),
};
