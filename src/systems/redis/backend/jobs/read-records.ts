/** Reads the keys that belong to single jobs, and checks that their locks are still held. */
import { unknown, valueOf } from '../../../../base/domain/known.ts';
import type { Text } from '../../../../base/domain/text.ts';
import { textToBuffer } from '../../../../base/platform/text-buffer.ts';
import { announced } from '../../client/own-reads.ts';
import type { Command } from '../../client/connection.ts';
import { asArray, asBuffer, asNumber, asText } from '../../client/replies.ts';
import type { JobReading, JobRecord } from '../../conventions/jobs/declaration.ts';
import { toGap, type JobReader } from './job-reader.ts';
import { noteReading, type SoughtJob } from './sought-job.ts';

/** A job's commands stay in one request, so that they see the same moment. */
const jobsPerRequest = 30;
/** A result can be large, and only its start is needed. */
const maxStringBytes = 16_384;

/** @param checksLock a job that ends normally leaves no record either, but it releases its lock */
export async function readRecords(
  reader: JobReader,
  jobs: readonly SoughtJob[],
  checksLock: boolean,
): Promise<void> {
  for (let at = 0; at < jobs.length; at += jobsPerRequest) {
    const batch = jobs.slice(at, at + jobsPerRequest).map((job) => {
      return { job, records: job.convention.job?.recordsOf?.(job.holder) ?? [] };
    });
    const commands = batch.flatMap(({ job, records }) => [
      ...records.flatMap(commandsOf),
      ...(checksLock ? [lockCommand(job)] : []),
    ]);
    const locks = checksLock ? batch.map(({ job }) => lockKey(job)) : [];
    const replies = await announced(locks, () => reader.sendAll(commands));
    for (const { job, records } of batch) {
      for (const record of records) note(job, record, replies.splice(0, commandsOf(record).length));
      if (checksLock) noteLock(job, replies.shift());
    }
  }
}

function commandsOf(record: JobRecord): Command[] {
  const key = textToBuffer(record.key);
  if (record.type === 'zset') return [['ZSCORE', key, textToBuffer(record.member)]];
  const read: Command =
    record.type === 'hash'
      ? ['HMGET', key, ...record.fields]
      : ['GETRANGE', key, 0, maxStringBytes];
  return [read, ['EXISTS', key]];
}

function note(job: SoughtJob, record: JobRecord, replies: readonly unknown[]): void {
  const failure = replies.find((reply) => reply instanceof Error);
  if (failure !== undefined) job.gap ??= toGap(failure, record.key);
  const reading = failure === undefined ? readingOf(record, replies) : undefined;
  if (reading !== undefined) noteReading(job, reading, record.key);
}

function readingOf(record: JobRecord, [reply, exists]: readonly unknown[]): JobReading | undefined {
  if (record.type === 'zset')
    return record.read(reply === null ? undefined : asNumber(reply, 'ZSCORE'));
  if (exists === 0) return undefined;
  if (record.type === 'string') return record.read(asBuffer(reply, 'GETRANGE'));
  return record.read(
    asArray(reply, 'HMGET').map((one) => (Buffer.isBuffer(one) ? one : undefined)),
  );
}

function lockKey({ convention, holder: { name } }: SoughtJob): Text {
  return convention.keyOf?.(name) ?? name;
}

function lockCommand(job: SoughtJob): Command {
  return [job.convention.types.includes('hash') ? 'HGETALL' : 'GET', textToBuffer(lockKey(job))];
}

function noteLock(job: SoughtJob, reply: unknown): void {
  if (reply instanceof Error) job.gap ??= toGap(reply, lockKey(job));
  else if (!ownersIn(job, reply).includes(job.holder.owner))
    job.gap = { reason: 'the lock was released or changed hands during the search' };
}

function ownersIn(job: SoughtJob, reply: unknown): readonly Text[] {
  if (reply === null) return [];
  const content = Array.isArray(reply)
    ? ({ type: 'hash', fields: new Map(pairsIn(reply)) } as const)
    : ({ type: 'string', value: asText(reply, 'GET') } as const);
  const { holders } = job.convention.decode({
    ...content,
    system: 'redis',
    key: lockKey(job),
    ttlMs: undefined,
    siblings: new Map(),
    serverTimeMs: unknown('only the owner is read'),
  });
  return (valueOf(holders) ?? []).map(({ owner }) => owner);
}

function pairsIn(flat: readonly unknown[]): (readonly [Text, Text])[] {
  return flat.flatMap((name, at) =>
    at % 2 === 0 ? [[asText(name, 'HGETALL'), asText(flat[at + 1], 'HGETALL')] as const] : [],
  );
}
