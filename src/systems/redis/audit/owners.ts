/** Checks of lock records: owner tokens, fencing tokens and leftover queues. */
import { valueOf } from '../../../base/domain/known.ts';
import { isFencedElsewhere } from '../../../locks/audit/lock-group.ts';
import { judgeLocks, sampleReads } from '../../../locks/audit/locks.ts';
import type { RedisCheck } from './facts.ts';

export const tokens: RedisCheck = {
  id: 'R07',
  title: 'unique owner tokens',
  severity: 'high',
  reads: [sampleReads],
  why: "if all holders write the same value, a release can delete the next holder's lock",
  fix: 'write a new random value at each acquire, and delete by a script that compares it',
  judge: ({ locks }) =>
    judgeLocks(locks, 'a random value in every lock', ({ notes }) => {
      const weak = notes.find(({ code }) => code === 'weak-owner');
      return weak === undefined ? undefined : (weak.text.split(':')[0] ?? weak.text);
    }),
};

export const ownersNamed: RedisCheck = {
  id: 'R08',
  title: 'identifiable holders',
  severity: 'low',
  reads: [sampleReads],
  why: 'without a host in the value, you cannot find the process that holds a stuck lock',
  fix: 'add the host and process to the random value, as in "web-3@10.0.3.7:8f14e45f…"',
  judge: ({ locks }) =>
    judgeLocks(locks, 'a host or process in every value', ({ holders }) =>
      (valueOf(holders) ?? []).some(({ place }) => place.kind === 'unknown')
        ? 'its value contains no host'
        : undefined,
    ),
};

export const fenced: RedisCheck = {
  id: 'R17',
  title: 'fencing tokens',
  severity: 'high',
  reads: [sampleReads],
  why: 'without a fencing token, the resource cannot reject writes from a holder whose lease has expired',
  fix: 'issue a token with each grant (INCR in the acquire script), and make the resource reject smaller tokens',
  weights: { efficiency: 'low' },
  judge: ({ locks }, { groups = [] }) =>
    judgeLocks(locks, 'a fencing token for every lock', ({ ref, fence }) =>
      fence.kind === 'none' && !isFencedElsewhere(ref.name, groups) ? 'no fence' : undefined,
    ),
};

export const leftovers: RedisCheck = {
  id: 'R19',
  title: 'queues without a lock',
  severity: 'med',
  reads: [sampleReads],
  why: 'new clients wait behind dead queue entries, so the lock is never granted',
  fix: 'run `fencepost show NAME` to see the remaining entries, and `fencepost clean NAME` to remove them',
  judge: ({ locks }) =>
    judgeLocks(locks, 'no queue without a lock', ({ state }) =>
      state === 'orphan-waiters' ? 'waiters, but no lock' : undefined,
    ),
};
