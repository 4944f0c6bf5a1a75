/** A shared lock that is a set of process names, such as Pulp's. Lists of workers look alike. */
import { known } from '../../../base/domain/known.ts';
import { hasLockWord } from '../../../locks/conventions/lock-names.ts';
import { isProcessName, placeInValue } from '../../../locks/conventions/owner-shape.ts';
import { memberGrant } from './members.ts';
import { bareRelease, pollingWaiters } from './parts.ts';
import { heldForUnknown, weakNote } from './string-lock.ts';
import type { RedisConvention, RedisRecord } from './types.ts';

function fits({ members = [] }: RedisRecord): boolean {
  return members.length > 0 && members.every(({ member }) => isProcessName(member));
}

export const ownerSet: RedisConvention = {
  id: 'owner-set',
  title: 'set of owners',
  renewal: 'unknown',
  recognises: 'a set of process names, named like a lock',
  system: 'redis',
  isReplaceable: true,
  types: ['set'],
  matches: (record) => (hasLockWord(record.key) && fits(record) ? 'low' : undefined),
  fits,
  siblings: () => [],
  decode: ({ members = [], ttlMs }) => ({
    state: ttlMs === undefined ? 'no-ttl' : 'held',
    mode: 'shared',
    holders: known(
      members.map(({ member: owner }) => ({ owner, place: placeInValue(owner), holds: 1 })),
    ),
    waiters: pollingWaiters,
    fence: { kind: 'none' },
    heldForMs: heldForUnknown,
    helpers: [],
    notes: [weakNote('is a process name')],
    weakOwner: true,
  }),
  grantOf: memberGrant,
  release: () => ({
    ...bareRelease,
    hold: { as: 'nothing', reason: '--hold cannot atomically take over a member of a set' },
  }),
};
