/** Parses the `job` of an entry in a conventions file. */
import { z } from 'zod';
import { didYouMean } from '../../../../base/domain/nearest.ts';
import { parseText, stringToText } from '../../../../base/domain/text.ts';
import { entriesOf } from '../../../../base/platform/files/shapes.ts';
import { templateShape, type FileEntry } from '../../../../locks/conventions/custom/entry.ts';
import type { Template } from '../../../../locks/conventions/custom/template.ts';
import { builtInJobs, customJobs, ownerPlaceholder } from './custom.ts';
import type { JobDeclaration } from './declaration.ts';

const state = z.enum(['queued', 'scheduled', 'running', 'finished']);
const field = z.string().min(1).max(200).optional();

const queueShape = z.strictObject({
  key: templateShape,
  type: z.enum(['list', 'zset', 'set', 'hash']),
  'taken-from': z.enum(['head', 'tail']).optional(),
  state,
});

export const jobShape = z.strictObject({
  framework: z.string().min(1).max(60).optional(),
  fields: z
    .strictObject({
      id: field,
      class: field,
      arguments: field,
      host: field,
      status: field,
      ended: field,
    })
    .optional(),
  queues: z.array(queueShape).max(20).optional(),
  record: z
    .strictObject({
      key: templateShape,
      type: z.enum(['string', 'hash']),
      states: z.record(z.string(), state),
    })
    .optional(),
});

type Job = z.output<typeof jobShape>;

export function parseJob(
  entry: FileEntry,
  lock: { readonly name: string; readonly key: Template },
  value: unknown,
): JobDeclaration | undefined {
  if (typeof value === 'string') return builtIn(entry, value, lock.key);
  // Files of 0.9.0 can have this key, which had no effect.
  const keys = entriesOf(value)?.filter(([key]) => key !== 'complete-if-exists');
  const job = entry.check(jobShape, keys === undefined ? value : Object.fromEntries(keys), ['job']);
  if (job === undefined) return undefined;
  const { queues = [], record, fields = {} } = job;
  checkQueues(entry, job, lock.key);
  checkRecord(entry, job, lock.key);
  return customJobs(lock.key, {
    framework: stringToText(job.framework ?? lock.name),
    fields,
    queues: queues.map((queue) => ({ ...queue, takenFrom: queue['taken-from'] ?? 'tail' })),
    record,
    states: new Map(Object.entries(record?.states ?? {})),
  });
}

function builtIn(entry: FileEntry, name: string, lockKey: Template): JobDeclaration | undefined {
  const names = [...builtInJobs.keys()];
  const job = builtInJobs.get(name);
  const example = parseText(lockKey.source.replace(/<[a-z\d-]+>/g, '0'.repeat(32)));
  if (job === undefined) {
    const hint = didYouMean(name, names) ?? `use ${names.join(', ')}, or describe the queues`;
    entry.report(['job'], `"${name}" is not a built-in job framework`, hint);
  } else if (job.scopeOf(example) === undefined) {
    const message = `the key pattern is not that of a ${job.framework} lock, so its queue is not known`;
    entry.report(['job'], message, '`fencepost conventions` shows the built-in key patterns');
  }
  return job;
}

function checkQueues(entry: FileEntry, { queues = [], record }: Job, lockKey: Template): void {
  if (queues.length === 0 && record === undefined)
    entry.report(['job'], '"job" does not say where jobs are stored', 'add "queues" or "record"');
  for (const [at, { key, type, 'taken-from': takenFrom }] of queues.entries()) {
    checkPlaceholders(entry, key, lockKey.captures, ['queues', at, 'key']);
    const path = ['job', 'queues', at];
    if (type === 'list' && takenFrom === undefined) {
      const hint = 'add taken-from: head if workers use LPOP, or tail if they use RPOP';
      entry.report(path, 'a list requires "taken-from"', hint);
    } else if (type !== 'list' && takenFrom !== undefined) {
      entry.report([...path, 'taken-from'], '"taken-from" applies only to a list', 'remove it');
    }
  }
}

function checkRecord(entry: FileEntry, { record, fields }: Job, lockKey: Template): void {
  if (record === undefined) return;
  checkPlaceholders(entry, record.key, [...lockKey.captures, ownerPlaceholder], ['record', 'key']);
  if (!record.key.captures.includes(ownerPlaceholder)) {
    const hint = `use <${ownerPlaceholder}> for the job's ID, as in job:<${ownerPlaceholder}>`;
    entry.report(['job', 'record', 'key'], 'the key of a record must name one job', hint);
  }
  if (fields?.status === undefined) {
    const message = '"record" requires fields.status, the field whose values "states" lists';
    entry.report(['job', 'record'], message, 'add fields: { status: NAME }');
  }
}

function checkPlaceholders(
  entry: FileEntry,
  template: Template,
  known: readonly string[],
  path: readonly PropertyKey[],
): void {
  for (const name of template.captures) {
    if (known.includes(name)) continue;
    const hint = known.length === 0 ? 'remove it' : `known: <${known.join('>, <')}>`;
    entry.report(['job', ...path], `the placeholder <${name}> is not defined here`, hint);
  }
}
