/** The `job` of a custom convention. */
import { expect, test } from 'vitest';
import { parseConventions } from '../../../../../../src/cli/config/conventions-schema.ts';
import { catalog } from '../../../../../../src/systems/redis/conventions/catalog.ts';
import { useLab } from '../../../../../helpers/servers.ts';
import type { Seed } from './job-seeds.ts';
import { statesOf, useJobStage } from './job-stage.ts';

const stage = useJobStage(useLab({ system: 'redis' }));

function parse(job: unknown, key = 'acme:<app>:unique:<name>', name = 'acme') {
  const conventions = [{ name, system: 'redis', type: 'string', key, job }];
  const text = JSON.stringify({ version: 1, conventions });
  return parseConventions(text, 'conventions.yaml', new Map([['redis', catalog]]));
}

const locks = [1, 2, 3, 4].map((id) => ({ name: `acme:shop:unique:${id}` }));
const lockSeeds = locks.map(({ name }, at): Seed => ['SET', name, `j${at + 1}`]);

test('queues of documents', async () => {
  const job = {
    fields: { id: 'meta.id', class: 'type', arguments: 'args', host: 'host', ended: 'at' },
    queues: [
      { key: 'acme:<app>:queue:*', type: 'list', 'taken-from': 'head', state: 'queued' },
      { key: 'acme:<app>:running', type: 'hash', state: 'running' },
      { key: 'acme:<app>:done', type: 'set', state: 'finished' },
    ],
  };
  await stage.seed(
    ...lockSeeds,
    ['SET', 'acme:shop:version', 1],
    ['RPUSH', 'acme:shop:queue:mail', '{"meta":{"id":"j1"},"type":"Mail","args":[7]}'],
    ['HSET', 'acme:shop:running', 'slot', '{"meta":{"id":"j2"},"host":"web-3"}'],
    ['RPUSH', 'acme:blog:queue:mail', '{"meta":{"id":"j4"}}'],
  );
  await stage.age(locks);
  await stage.seed(['SADD', 'acme:shop:done', `{"meta":{"id":"j3"},"at":${Date.now() - 100}}`]);
  expect(await stage.jobsOf(locks, { conventions: parse(job) })).toMatchObject([
    { framework: 'acme', state: 'queued', className: 'Mail', shortArguments: '7' },
    { state: 'running', host: 'web-3' },
    { state: 'finished' },
    { state: 'unknown', isMissing: true },
  ]);
});

const endedAt = (): string => new Date(Date.now() - 100).toISOString();

test.each([
  ['hash', (status: string) => ['HSET', 'status', status, 'at', endedAt()]],
  ['string', (status: string) => ['SET', JSON.stringify({ status, at: endedAt() })]],
])('a %s for each job, and a set of IDs', async (type, write) => {
  const conventions = parse({
    fields: { status: 'status', ended: 'at' },
    queues: [{ key: 'acme:later', type: 'zset', state: 'scheduled' }],
    record: { key: 'acme:job:<owner>', type, states: { busy: 'running', done: 'finished' } },
  });
  await stage.seed(...lockSeeds);
  await stage.age(locks);
  const records = ['busy', 'done', 'paused'].map((status, at): Seed => {
    const [command = '', ...args] = write(status);
    return [command, `acme:job:j${at + 1}`, ...args];
  });
  await stage.seed(...records, ['ZADD', 'acme:later', 1, 'j4']);
  const states = async () => statesOf(await stage.jobsOf(locks, { conventions }));
  expect(await states()).toEqual(['running', 'finished', 'unknown', 'scheduled']);
  await stage.seed(...lockSeeds);
  expect(await states()).toEqual(['running', 'unproven', 'unknown', 'scheduled']);
});

test('a built-in framework with another prefix, under the name of a built-in convention', async () => {
  const conventions = parse('bullmq', 'shop:<queue>:de:<id>', 'bullmq-deduplication');
  await stage.seed(['SET', 'shop:mail:de:a', 7], ['HSET', 'shop:mail:7', 'name', 'welcome']);
  expect(await stage.jobsOf([{ name: 'shop:mail:de:a' }], { conventions })).toMatchObject([
    { framework: 'BullMQ', state: 'queued', className: 'welcome' },
  ]);
});

const queue = { key: 'q', type: 'zset', state: 'queued' };
const record = { key: 'job:<owner>', type: 'hash', states: {} };

test.each([
  ['bulmq', 'not a built-in'],
  ['bullmq', 'key pattern'],
  [{}, 'where jobs are stored'],
  [{ queues: [{ ...queue, type: 'list' }] }, 'taken-from'],
  [{ queues: [{ ...queue, 'taken-from': 'head' }] }, 'only to a list'],
  [{ queues: [{ ...queue, key: 'q:<owner>' }] }, '<owner>'],
  [{ record }, 'fields.status'],
  [{ record: { ...record, key: 'job' }, fields: { status: 's' } }, 'one job'],
])('the job %j is rejected', (job, word) => {
  expect(() => parse(job)).toThrow(expect.objectContaining({ code: 'bad-conventions' }));
  expect(() => parse(job)).toThrow(word);
});
