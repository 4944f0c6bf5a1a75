/** `ls --stuck` and `show` for locks that belong to background jobs. */
import { beforeEach, expect, test } from 'vitest';
import {
  asynqTask,
  celeryTask,
  type Seed,
} from '../contract/systems/redis/backend/jobs/job-seeds.ts';
import { fencepost } from '../helpers/fencepost.ts';
import { useReleaseStage } from './release-stage.ts';

const stage = useReleaseStage();
let [ended, queued] = [asynqTask(1), asynqTask(2)];

// The same owner with a new TTL would be a renewal.
beforeEach(() => {
  [ended, queued] = [asynqTask(1), asynqTask(2)];
});

async function run(...args: readonly string[]) {
  const seeds: readonly Seed[] = [
    ...ended.lock,
    ended.record('archived'),
    ...queued.lock,
    queued.record('pending'),
  ];
  for (const [command, ...rest] of seeds) await stage.raw.call(command, rest);
  return fencepost([...args, '--observe', 'off', '--target', stage.lab.target]);
}

test('the table has the lock of a finished job, and only counts that of a queued one', async () => {
  const { stdout, stderr } = await run('ls', '--stuck');
  expect(stdout.trimEnd().split('\n').slice(1)).toEqual([
    expect.stringMatching(/email:send\(.*STUCK/),
  ]);
  expect(stderr).toContain(`fencepost release '${ended.name}'`);
  expect(stderr).toContain('1 other lock: 1 has a live job');
});

test('a job that is not found ranks its lock first, and does not make it stuck', async () => {
  const missing = asynqTask(3);
  for (const [command, ...rest] of missing.lock) await stage.raw.call(command, rest);
  await stage.raw.set('lock:report', 'worker-3f9c2a77');
  const rows = (await run('ls', '--stuck')).stdout.trimEnd().split('\n').slice(1);
  expect(rows).toEqual([
    expect.stringContaining('STUCK'),
    expect.stringMatching(/^asynq(?!.*STUCK).*not found here/),
    expect.stringContaining('lock:report'),
  ]);
});

test('a finished job that may be an earlier run makes its lock suspect', async () => {
  const { name, lock, result } = celeryTask(1, 'singleton');
  for (const [command, ...rest] of [result('SUCCESS', 0), ...lock])
    await stage.raw.call(command, rest);
  expect(JSON.parse((await run('ls', '--stuck', '-o', 'json')).stdout)).toMatchObject({
    locks: [
      { name: ended.name },
      { name, diagnosis: { cause: 'job-may-have-ended', verdict: 'suspect' } },
    ],
  });
});

test('JSON has both', async () => {
  expect(JSON.parse((await run('ls', '--stuck', '-o', 'json')).stdout)).toMatchObject({
    locks: [{ name: ended.name, job: { state: 'finished' }, diagnosis: { cause: 'job-ended' } }],
    summary: {
      stuck: {
        confirmed: 1,
        explained: { 'live-job': 1 },
        ranking: [{ verdict: 'stuck' }, { job: { state: 'queued' }, explained: 'live-job' }],
      },
    },
  });
});

test('show begins with the job, which decides the liveness', async () => {
  expect((await run('show', ended.name)).stdout.split('\n')[1]).toMatch(/^ {2}job .*finished/);
  expect(JSON.parse((await run('show', queued.name, '-o', 'json')).stdout)).toMatchObject({
    job: { state: 'queued', class: 'email:send' },
    liveness: { verdict: 'likely-alive' },
  });
});

test('show does not ask the operator whether the holder of a finished job has stopped', async () => {
  expect((await run('show', ended.name)).stdout).toMatch(/fencepost release .* --reason "…"/);
});
