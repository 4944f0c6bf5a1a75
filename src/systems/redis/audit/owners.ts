/** Checks of what the records of locks report: whose they are, what fences them, what is left behind. */
import { valueOf } from '../../../domain/known.ts';
import { isFencedElsewhere } from '../../../audit/lock-group.ts';
import { judgeLocks, sampleReads } from '../../../audit/locks.ts';
import type { RedisCheck } from './facts.ts';

export const tokens: RedisCheck = {
  id: 'R07',
  title: 'one token for each grant',
  severity: 'high',
  reads: [sampleReads],
  why: 'with a value that every holder writes alike, a release can delete the lock of the next one',
  fix: 'write a new random value at each acquire, and delete by a script that compares it',
  judge: ({ locks }) =>
    judgeLocks(locks, 'a random value in every lock', ({ notes }) => {
      const weak = notes.find(({ code }) => code === 'weak-owner');
      return weak === undefined ? undefined : (weak.text.split(':')[0] ?? weak.text);
    }),
};

export const ownersNamed: RedisCheck = {
  id: 'R08',
  title: 'owners that can be found',
  severity: 'low',
  reads: [sampleReads],
  why: 'when a lock is stuck, nobody can say which process has it, and whether that still lives',
  fix: 'write host and process beside the random part, as in "web-3@10.0.3.7:8f14e45f…"',
  judge: ({ locks }) =>
    judgeLocks(locks, 'a host or process in every value', ({ holders }) =>
      (valueOf(holders) ?? []).some(({ place }) => place.kind === 'unknown')
        ? 'its value names no host'
        : undefined,
    ),
};

export const fenced: RedisCheck = {
  id: 'R17',
  title: 'fence of each lock',
  severity: 'high',
  reads: [sampleReads],
  why: 'an owner that was paused beyond its lease writes on, and nothing tells its writes from the next owner’s',
  fix: 'take a number with each grant (INCR in the script that takes the lock), and let the resource refuse smaller ones',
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
  why: 'the next to acquire waits behind members of a queue that are gone: nobody gets the lock',
  fix: '`fencepost show NAME` names the keys that are left and says when they may be removed',
  judge: ({ locks }) =>
    judgeLocks(locks, 'no queue that has lost its lock', ({ state }) =>
      state === 'orphan-waiters' ? 'waiters, but no lock' : undefined,
    ),
};
