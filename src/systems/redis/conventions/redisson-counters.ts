/**
 * Redisson's RSemaphore and RCountDownLatch store an integer that looks like any other counter.
 * They match only if the user selects the convention, or if their channel has subscribers.
 * @see redisson/redisson@66863978 RedissonSemaphore, RedissonCountDownLatch
 */
import { known, unknown } from '../../../base/domain/known.ts';
import type { LockNote } from '../../../locks/model/lock.ts';
import { parseText, type Text } from '../../../base/domain/text.ts';
import type { Decoded } from '../../../locks/conventions/convention.ts';
import { orphansOn, subscribedWaiters, subscribersOf } from './members.ts';
import { noRelease, orphanNote } from './parts.ts';
import { nameAfterPrefix, prefixed } from './redisson-names.ts';
import { heldForUnknown, weakNote } from './string-lock.ts';
import type { RedisConvention, RedisRecord, RedisSibling } from './types.ts';

const semaphoreChannel = (name: Text): Text => prefixed('redisson_sc', name);
export const semaphoreOfChannel = (channel: Text): Text | undefined =>
  nameAfterPrefix('redisson_sc', channel);
/** Unlike `prefixed`, always adds braces. */
const latchChannel = (name: Text): Text => parseText(`redisson_countdownlatch__channel__{${name}}`);

export const redissonSemaphore: RedisConvention = {
  id: 'redisson-semaphore',
  title: 'Redisson semaphore',
  renewal: 'unknown',
  recognises: 'an integer value; requires waiters or --convention, and cannot be released',
  system: 'redis',
  types: ['string', 'none'],
  isAmbiguous: isCounter,
  fits: (record) => record.type === 'none' || isCounter(record),
  matches: (record) => sureOfWaiters(record, semaphoreChannel),
  siblings: ({ key }) => [{ key: semaphoreChannel(key), what: 'channel' }],
  decode(record) {
    const free = countIn(record);
    const channel = semaphoreChannel(record.key);
    return {
      ...counter(record, channel),
      mode: 'semaphore',
      state:
        record.type === 'none' ? absentState(record, channel) : free === 0 ? 'held' : 'unknown',
      holders: unknown('Redisson stores only the number of free permits, not their holders'),
      notes: semaphoreNotes(record, free),
      weakOwner: false,
    };
  },
  release: () => ({
    ...noRelease,
    forbidden: 'this semaphore does not record its holders, so there is no grant to release',
  }),
};

export const redissonLatch: RedisConvention = {
  id: 'redisson-latch',
  title: 'Redisson count-down latch',
  renewal: 'unknown',
  recognises: 'an integer value; requires waiters or --convention',
  wakes: 'PUBLISH redisson_countdownlatch__channel__{<name>} 0',
  system: 'redis',
  types: ['string', 'none'],
  isAmbiguous: isCounter,
  fits: (record) => record.type === 'none' || isCounter(record),
  matches: (record) => sureOfWaiters(record, latchChannel),
  siblings: ({ key }) => [{ key: latchChannel(key), what: 'channel' }],
  decode(record) {
    const left = countIn(record);
    const channel = latchChannel(record.key);
    if (record.type === 'none') {
      return {
        ...counter(record, channel),
        mode: 'latch',
        state: absentState(record, channel),
        holders: known([]),
        notes: orphanNotes(
          record,
          channel,
          `the latch is open; to notify the waiters, run PUBLISH ${channel} 0`,
        ),
        weakOwner: false,
      };
    }
    return {
      ...counter(record, channel),
      mode: 'latch',
      state: record.ttlMs === undefined ? 'no-ttl' : 'held',
      holders: unknown(`a latch has no holder: it opens after ${left ?? '?'} more count-downs`),
      notes: [weakNote('is a count')],
      weakOwner: true,
    };
  },
  release: ({ key }) => ({
    ...noRelease,
    publish: [{ channel: latchChannel(key), message: '0', sharded: true }],
    warnings: [
      'the release opens the latch: all waiters continue, even if the work they wait for is unfinished',
    ],
  }),
  leftovers: (record) =>
    orphansOn(record, latchChannel(record.key)) > 0
      ? { entries: [], wake: { channel: latchChannel(record.key), message: '0' } }
      : undefined,
};

function sureOfWaiters(record: RedisRecord, channelOf: (name: Text) => Text): 'high' | undefined {
  // A listing calls this for every string, before any sibling is read.
  if (record.siblings.size === 0 || !(record.type === 'none' || isCounter(record)))
    return undefined;
  return subscribersOf(record, channelOf(record.key)) > 0 ? 'high' : undefined;
}

function absentState(record: RedisRecord, channel: Text): Decoded['state'] {
  return orphansOn(record, channel) > 0 ? 'orphan-waiters' : 'free';
}

function orphanNotes(record: RedisRecord, channel: Text, remedy: string): LockNote[] {
  return orphansOn(record, channel) === 0
    ? []
    : [orphanNote(`clients are still waiting, and ${remedy}`)];
}

/** A crashed holder never returns its permit, so the note explains how to add one. */
function semaphoreNotes(record: RedisRecord, free: number | undefined): LockNote[] {
  const { key, type } = record;
  const channel = semaphoreChannel(key);
  const add = `to add a permit, run INCRBY ${key} 1 and PUBLISH ${channel} 1`;
  if (type === 'none') return orphanNotes(record, channel, `there are no permits; ${add}`);
  const count =
    free === undefined ? 'the semaphore key does not contain a number' : `free permits: ${free}`;
  const text = free === 0 ? `${count}; a crashed holder never returns its permit; ${add}` : count;
  return [{ code: 'permits', severity: 'info', text }];
}

function isCounter(record: RedisSibling): boolean {
  return countIn(record) !== undefined;
}

function countIn({ value }: RedisSibling): number | undefined {
  return value !== undefined && /^\d{1,9}$/.test(value) ? Number(value) : undefined;
}

function counter(
  record: RedisRecord,
  channel: Text,
): Pick<Decoded, 'waiters' | 'fence' | 'heldForMs' | 'helpers'> {
  return {
    waiters: subscribedWaiters(record, channel),
    fence: { kind: 'none' },
    heldForMs: heldForUnknown,
    helpers: [],
  };
}
