/**
 * The lock of an active BullMQ job: a string `<prefix>:<queue>:<job>:lock`. The job's hash
 * identifies the worker. A job without its lock is considered stalled and is reassigned.
 * @see taskforcesh/bullmq@352d3c7 src/commands, src/classes/worker.ts
 */
import type { LockNote } from '../../../locks/model/lock.ts';
import { parseText, stringToText, type Text } from '../../../base/domain/text.ts';
import type { Decoded } from '../../../locks/conventions/convention.ts';
import { stringLock } from './string-lock.ts';
import { everyHalf } from '../../../locks/conventions/renewal.ts';
import type { RedisConvention, RedisRecord } from './types.ts';

const jobLock = /^[^:]+:.+:[^:]+:lock$/;
/** `<worker uuid>:<count>`. */
const token = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}:\d+$/;
const processedBy = stringToText('pb');

const base = stringLock({
  id: 'bullmq',
  title: 'BullMQ job lock',
  renewal: everyHalf,
  recognises: '<prefix>:<queue>:<job>:lock → <uuid>:<n>',
  matches(value, key) {
    if (!key.endsWith(':lock') || !jobLock.test(key)) return undefined;
    if (key.startsWith('bull:')) return 'high';
    return token.test(value) ? 'medium' : undefined;
  },
  waiters: { hidden: 'workers wait for jobs, and not for this lock' },
  warnings: [
    'after the release, BullMQ treats the job as stalled and restarts it, possibly while the current worker is still running it',
  ],
  hold: {
    as: 'nothing',
    reason: 'BullMQ treats a job as stalled if its lock is replaced; pause the queue instead',
  },
});

export const bullmq: RedisConvention = {
  ...base,
  siblings: ({ key }) => [{ key: jobKey(key), what: 'key' }],
  decode(record): Decoded {
    const decoded = base.decode(record);
    return { ...decoded, notes: [...decoded.notes, ...workerNotes(record)] };
  },
};

function jobKey(key: Text): Text {
  return parseText(key.replace(/:lock$/, ''));
}

function workerNotes({ key, siblings }: RedisRecord): LockNote[] {
  const worker = siblings.get(jobKey(key))?.fields?.get(processedBy);
  return worker === undefined
    ? []
    : [{ code: 'worker', severity: 'info', text: `the job's worker is ${worker}` }];
}
