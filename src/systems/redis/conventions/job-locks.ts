/** Strings that keep a second job out of a queue, and that hold the ID of the first. */
import { stringToText, type Text } from '../../../base/domain/text.ts';
import { tokenShape } from '../../../locks/conventions/token-shapes.ts';
import { asynqJobs, asynqUniqueKey } from './jobs/asynq.ts';
import { bullmqJobs, queueMetaKey } from './jobs/bullmq.ts';
import { celerySingletonJobs } from './jobs/celery.ts';
import { stringLock, type StringLayout } from './string-lock.ts';
import type { RedisConvention, RedisRecord, RedisSibling } from './types.ts';

/** A job ID can be a counter, which looks like data. Each of their keys contains one of these. */
export const jobLockStems: readonly string[] = [':de:', '}:unique:'];

const jobLock = {
  renewal: 'never',
  waiters: { hidden: 'duplicate jobs do not wait: they are dropped' },
  hold: { as: 'nothing', reason: '--hold cannot take over this lock: only a job can hold it' },
} as const satisfies Partial<StringLayout>;

const defaultPrefix = /^\{?bull\}?:[^:]+:de:./;
const jobId = /^[\w:.-]{1,100}$/;
/** BullMQ sets this field of a queue's `meta` hash when it adds the first job. */
const queueSetting = stringToText('opts.maxLenEvents');

const deduplication = stringLock({
  ...jobLock,
  // With the option `extend`, each duplicate resets the TTL.
  renewal: 'unknown',
  id: 'bullmq-deduplication',
  title: 'BullMQ deduplication key',
  recognises: '<prefix>:<queue>:de:<id> → job id',
  matches: (_value, key) => (defaultPrefix.test(key) ? 'high' : undefined),
  fits: (value) => jobId.test(value),
});

const bullmqDeduplication: RedisConvention = {
  ...deduplication,
  job: bullmqJobs,
  matches: (record) => (hasQueue(record) ? 'high' : deduplication.matches(record)),
  isAmbiguous: (record) => queueToCheck(record) !== undefined,
  isListedBySiblings: true,
  siblings(record) {
    const key = queueToCheck(record);
    return key === undefined ? [] : [{ key, what: 'key' }];
  },
  decode(record) {
    const decoded = deduplication.decode(record);
    // BullMQ numbers the jobs of a queue, and rejects a number as a custom ID.
    return /^\d+$/.test(record.value ?? '') ? { ...decoded, notes: [], weakOwner: false } : decoded;
  },
};

/** With another prefix, `de` may be a language, so the key counts only beside its queue. */
function queueToCheck({ key, value }: RedisSibling): Text | undefined {
  const meta = queueMetaKey(key);
  return meta === undefined || defaultPrefix.test(key) || !jobId.test(value ?? '')
    ? undefined
    : meta;
}

function hasQueue(record: RedisRecord): boolean {
  const key = record.siblings.size === 0 ? undefined : queueToCheck(record);
  return key !== undefined && record.siblings.get(key)?.fields?.has(queueSetting) === true;
}

const asynq: RedisConvention = {
  ...stringLock({
    ...jobLock,
    id: 'asynq',
    title: 'asynq unique task',
    recognises: 'asynq:{<queue>}:unique:<type>:<md5> → task id',
    matches: (_value, key) =>
      key.includes('}:unique:') && asynqUniqueKey.test(key) ? 'high' : undefined,
  }),
  job: asynqJobs,
};

const celerySingleton: RedisConvention = {
  ...stringLock({
    ...jobLock,
    id: 'celery-singleton',
    title: 'celery-singleton lock',
    recognises: 'SINGLETONLOCK_<md5> → task id',
    matches(value, key) {
      if (!/^SINGLETONLOCK_[\da-f]{32}$/.test(key)) return undefined;
      return tokenShape(value) === 'uuid' ? 'high' : 'medium';
    },
    warnings: [
      'celery-singleton releases without checking the owner, so the old task may delete the next holder’s lock',
    ],
  }),
  job: celerySingletonJobs,
};

/** An existing conventions file may already use these names. */
export const redisJobLocks: readonly RedisConvention[] = [
  bullmqDeduplication,
  asynq,
  celerySingleton,
].map((convention) => ({ ...convention, isReplaceable: true }));
