/**
 * DistributedLock (.NET) names its nodes `lock-`, `read-`, `write-` and `semaphore-`. The names
 * have no GUID, so custom recipes can look the same.
 * @see madelson/DistributedLock@3da3eaf DistributedLock.ZooKeeper
 */
import { unknown } from '../../../base/domain/known.ts';
import { sequenceSuffix } from './sequence.ts';
import type { Decoded } from '../../../locks/conventions/convention.ts';
import { queueConvention } from './layout.ts';
import { capacityNote } from './permits.ts';
import { orderContenders, queueNotes, queueState, toHolder, toWaiter, fenceOf } from './queue.ts';
import type { ZooKeeperConvention, ZooKeeperRecord } from './types.ts';

export const distributedLockMutex = queueConvention({
  id: 'distributed-lock-mutex',
  title: 'DistributedLock (.NET) mutex',
  recognises: 'lock-<seq>',
  child: new RegExp(`^lock-${sequenceSuffix}`),
  confidence: 'medium',
  uniqueNames: false,
});

export const distributedLockReadWrite = queueConvention({
  id: 'distributed-lock-read-write',
  title: 'DistributedLock (.NET) reader-writer lock',
  recognises: 'read-<seq>, write-<seq>',
  child: new RegExp(`^(?<kind>read|write)-${sequenceSuffix}`),
  kinds: { read: 'read', write: 'write' },
  confidence: 'medium',
  uniqueNames: false,
});

const places = queueConvention({
  id: 'distributed-lock-semaphore',
  title: 'DistributedLock (.NET) semaphore',
  recognises: "semaphore-<seq>; a holder's znode contains ACQUIRED",
  child: new RegExp(`^semaphore-${sequenceSuffix}`),
  confidence: 'medium',
  uniqueNames: false,
});

/** Holders mark their nodes. An unmarked node is a waiter regardless of its position. */
export const distributedLockSemaphore: ZooKeeperConvention = {
  ...places,
  needsData: (names) => places.matches(names) !== undefined,
  decode,
};

const acquired = 'ACQUIRED';

function decode(record: ZooKeeperRecord): Decoded {
  const ordered = orderContenders(record, (name) => places.contender(name));
  const holding = ordered.filter(({ node }) => node.data === acquired);
  const waiting = ordered.filter(({ node }) => node.data !== acquired);
  return {
    state: holding.length === 0 && waiting.length > 0 ? 'orphan-waiters' : queueState(holding),
    mode: 'semaphore',
    holders: {
      kind: 'known',
      // All holders write the same marker, so the node name serves as the owner.
      value: holding.map((one) => ({ ...toHolder(one), owner: one.node.name })),
    },
    waiters: { kind: 'exact', list: waiting.map((one, index) => toWaiter(one, index + 1)) },
    fence: fenceOf(holding),
    heldForMs: unknown('ZooKeeper does not record when a permit was taken'),
    helpers: [],
    notes: [
      capacityNote(holding.length, 'the total number of permits is not stored on the server'),
      ...queueNotes(ordered),
    ],
    weakOwner: false,
  };
}
