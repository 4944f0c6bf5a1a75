/** A conventions file of 0.9.0 that declares a job still finds that job. */
import { Redis } from 'ioredis';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Workspace } from './workspace.ts';

const workspace = new Workspace();
const queuedId = '7f3a9c1e-55e2-417d-9f31-c0aa6e1c2d34';
const finishedId = '2b8d4e6f-0a1b-4c5d-8e9f-a0b1c2d3e4f5';
let target: string;

beforeAll(async () => {
  ({ target } = await workspace.labUp('redis'));
  const redis = new Redis(target);
  try {
    await redis.set('acme:shop:unique:report', queuedId);
    await redis.lpush(
      'acme:shop:queue:default',
      JSON.stringify({ meta: { id: queuedId }, type: 'Report', args: [1] }),
    );
    await redis.set('acme:shop:unique:import', finishedId);
    await redis.hset(`acme:shop:job:${finishedId}`, {
      type: 'Import',
      args: '[2]',
      host: 'web-1',
      status: 'done',
    });
  } finally {
    redis.disconnect();
  }
});
afterAll(() => workspace.close());

const json = (command: string, code: number): Promise<unknown> =>
  workspace.json(
    `${command} --conventions job-conventions.yaml --observe 100ms --target ${target}`,
    code,
  );

test('the record of a job is found', async () => {
  expect(await json('show acme:shop:unique:import', 0)).toMatchObject({
    recognition: { convention: 'acme-unique' },
    job: { framework: 'Acme', class: 'Import', id: finishedId },
  });
});

test('a queued job prevents the release of its lock', async () => {
  expect(await json('release acme:shop:unique:report', 5)).toMatchObject({
    job: { framework: 'Acme', class: 'Report', id: queuedId, state: 'queued' },
    refusedBy: expect.arrayContaining(['no-live-job']) as unknown,
  });
});
