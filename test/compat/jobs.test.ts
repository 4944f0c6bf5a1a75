/** Conventions that declare a job, and the JSON that describes the job of a lock, as in 0.9.0. */
import { Redis } from 'ioredis';
import { afterAll, beforeAll, test } from 'vitest';
import { expectJson } from './baseline.ts';
import { Workspace } from './workspace.ts';

const workspace = new Workspace();
const queuedId = '7f3a9c1e-55e2-417d-9f31-c0aa6e1c2d34';
const finishedId = '2b8d4e6f-0a1b-4c5d-8e9f-a0b1c2d3e4f5';
const values = /\.(?:job\.(?:state|framework|id|class)|convention|verdict|refusedBy\[\])$/;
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

test.each([
  ['job-ls', 'ls --stuck', 0],
  ['job-show', 'show acme:shop:unique:import', 0],
  ['job-release-refused', 'release acme:shop:unique:report', 5],
])('%s: %s', async (name, command, code) => {
  const options = `--conventions job-conventions.yaml --observe 100ms --target ${target} -o json`;
  expectJson(name, await workspace.run(`${command} ${options}`), code, values);
});
