/**
 * A job that has ended keeps the ID that the application gave it, and so keeps every later job with
 * that ID out of the queue. Most such IDs are never used again, so they are not listed as locks.
 * @see hibiken/asynq v0.26.0 internal/rdb/rdb.go (enqueueCmd); taskforcesh/bullmq addStandardJob
 */
import { stringToText } from '../../../base/domain/text.ts';
import { shellQuote } from '../../../base/domain/shell-quote.ts';
import { tokenShape } from '../../../locks/conventions/token-shapes.ts';
import type { LockNote } from '../../../locks/model/lock.ts';
import { noRelease, withoutHolder } from './parts.ts';
import type { RedisConvention, RedisSibling } from './types.ts';

interface EndedJob {
  readonly id: string;
  readonly hasFailed: boolean;
  readonly note: Pick<LockNote, 'text' | 'repair'>;
}

type Field = (name: string) => string | undefined;

function takenId(
  description: Pick<RedisConvention, 'id' | 'title' | 'recognises'>,
  read: (key: string, field: Field) => EndedJob | undefined,
): RedisConvention {
  const jobOf = ({ key, fields }: RedisSibling): EndedJob | undefined =>
    read(key, (name) => fields?.get(stringToText(name)));
  // A job that completed is kept on purpose, and a random ID is not chosen twice.
  const isSuspect = (job: EndedJob): boolean =>
    job.hasFailed && tokenShape(stringToText(job.id)) === undefined;
  const noteOf = (record: RedisSibling): LockNote => {
    const job = jobOf(record);
    const severity = job !== undefined && isSuspect(job) ? 'warn' : 'info';
    return { code: 'id-taken', severity, text: 'the job has not ended', ...job?.note };
  };
  const blocksWork = (record: RedisSibling): LockNote | undefined =>
    noteOf(record).severity === 'warn' ? noteOf(record) : undefined;
  return {
    ...description,
    system: 'redis',
    renewal: 'never',
    isReplaceable: true,
    types: ['hash'],
    matches: (record) => (jobOf(record) === undefined ? undefined : 'low'),
    isBookkeeping: (record) => jobOf(record) !== undefined && blocksWork(record) === undefined,
    blocksWork,
    siblings: () => [],
    decode: (record) => withoutHolder('the job has ended', noteOf(record)),
    // The hash has the job's payload, which no plan or capture may contain.
    grantOf: () => undefined,
    release: () => noRelease,
  };
}

const asynqTaskId = takenId(
  {
    id: 'asynq-task-id',
    title: 'asynq task ID',
    recognises: 'asynq:{<queue>}:t:<id>, archived or completed; cannot be released',
  },
  (key, field) => {
    const [, queue = '', id] = /^asynq:\{(.+?)\}:t:(.+)$/.exec(key) ?? [];
    const state = id === undefined ? undefined : field('state');
    if (id === undefined || (state !== 'archived' && state !== 'completed')) return undefined;
    const text = `task ID taken: enqueuing it again fails while this ${state} task exists`;
    const repair = {
      how: "to free the ID, delete the task with asynq's tool, and give it this server's --uri",
      command: `asynq task delete --queue=${shellQuote(queue)} --id=${shellQuote(id)}`,
    };
    return { id, hasFailed: state === 'archived', note: { text, repair } };
  },
);

const bullmqJobId = takenId(
  {
    id: 'bullmq-job-id',
    title: 'BullMQ job ID',
    recognises: '<prefix>:<queue>:<custom id>, failed or completed; cannot be released',
  },
  (key, field) => {
    if (field('finishedOn') === undefined || field('opts') === undefined) return undefined;
    // BullMQ numbers its own jobs, and puts a time into the ID of a repeated one.
    const [, queue, id] = /^[^:]+:([^:]+):(?!\d+$|repeat:)(.+)$/.exec(key) ?? [];
    if (id === undefined) return undefined;
    const hasFailed = field('returnvalue') === undefined;
    const text = `job ID taken: adding it again does nothing while this ${hasFailed ? 'failed' : 'completed'} job exists`;
    const repair = {
      how: `to free the ID, remove the job with the application's Queue for ${queue}`,
      command: `await queue.remove(${JSON.stringify(id)})`,
    };
    return { id, hasFailed, note: { text, repair } };
  },
);

export const takenIds: readonly RedisConvention[] = [asynqTaskId, bullmqJobId];
