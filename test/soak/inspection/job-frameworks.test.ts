/** Looks up the jobs of real frameworks: under steady load with one lost job, and in set-ups that hide a live one. */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { hasJobEnded, isJobLive, type LockJob } from '../../../src/locks/model/job.ts';
import { lookUpJobs } from '../../../src/on-call/jobs/look-up-jobs.ts';
import { open } from '../../contract/on-call/release/outcomes/operator.ts';
import { collect, everyLock, forever } from '../../contract/locks/backend/subject.ts';
import {
  clientFile,
  nodeClient,
  useClients,
  type ClientCommand,
} from '../../contract/locks/real-clients/client-program.ts';
import { cache, install, run } from '../../contract/locks/release-contract/drivers.ts';
import { statesOf } from '../../contract/systems/redis/backend/jobs/job-stage.ts';
import { useRedis } from '../../contract/systems/redis/restricted/server.ts';
import { fencepost } from '../../helpers/fencepost.ts';
import { redisPort } from '../../helpers/redis.ts';

const server = useRedis();
const start = useClients();
const minLookups = 1000;
const pypi = ['celery==5.7.0', 'celery-once==3.0.1', 'celery-singleton==0.3.1', 'redis==8.2.1'];

const program = (name: string): string => clientFile(`job-frameworks/${name}`);

const celery = (library: string) => async (port: string) => ({
  file: 'python3',
  args: [program('celery_load.py'), port, library],
  env: { PYTHONPATH: await install('python3', ['-m', 'pip', 'install', '--target'], pypi) },
});

interface Framework {
  readonly name: string;
  readonly command: (port: string) => ClientCommand | Promise<ClientCommand>;
  readonly className: string;
  /** The states that its live jobs are found in. */
  readonly live: readonly string[];
  /** The state of the job that it has lost. */
  readonly lost: string;
  /** The values of `SET_UP` in which a live job has no record here, or one that states an end. */
  readonly setUps?: readonly string[];
}

const everyState = ['queued', 'running', 'scheduled'];

const frameworks: readonly Framework[] = [
  {
    name: 'Sidekiq',
    command: (port) => ({
      file: 'sidekiq',
      args: ['-r', program('sidekiq.rb'), '-c', '15'],
      env: { REDIS_URL: `redis://127.0.0.1:${port}` },
    }),
    setUps: ['pool', 'inline'],
    className: 'Sync',
    live: everyState,
    lost: 'missing',
  },
  {
    name: 'BullMQ',
    command: (port) => nodeClient('job-frameworks/bullmq.mjs', [port]),
    className: 'sync',
    live: everyState,
    lost: 'missing',
  },
  {
    name: 'asynq',
    async command(port) {
      const file = join(cache, 'asynq-load');
      await run('go', ['build', '-buildvcs=false', '-o', file], program('asynq'));
      return { file, args: [port] };
    },
    setUps: ['group', 'timeout'],
    className: 'account:sync',
    live: everyState,
    lost: 'finished',
  },
  {
    name: 'Laravel',
    command: (port) => ({ file: 'php', args: [program('laravel.php'), port] }),
    setUps: ['onConnection', 'afterResponse'],
    className: 'Sync',
    live: everyState,
    lost: 'missing',
  },
  {
    name: 'celery-singleton',
    command: celery('singleton'),
    className: 'shop.sync',
    live: ['queued', 'scheduled'],
    lost: 'unproven',
    setUps: ['revoked'],
  },
  {
    name: 'celery-once',
    command: celery('once'),
    className: 'shop.sync',
    live: ['queued', 'scheduled'],
    lost: 'missing',
  },
];

test.each(frameworks)(
  '$name: no live job is called finished',
  async ({ command, className, live, lost }) => {
    const lostName = await start(await command(String(redisPort(server.lab)))).says('lost ');
    const backend = await open(server.lab.target);
    const others: LockJob[] = [];
    let lostJob: LockJob | undefined;
    while (others.length < minLookups) {
      await sleep(200);
      const locks = await collect(backend.list(everyLock, forever).locks);
      const jobs = await lookUpJobs(backend, locks, forever);
      const lostAt = locks.findIndex(({ ref }) => ref.name === lostName);
      lostJob = jobs[lostAt];
      others.push(...jobs.flatMap((job, at) => (at === lostAt ? [] : (job ?? []))));
    }
    const found = others.filter(isJobLive);
    expect(others.filter(hasJobEnded)).toEqual([]);
    expect(statesOf([lostJob])).toEqual([lost]);
    expect(new Set(statesOf(found))).toEqual(new Set(live));
    expect(found.length).toBeGreaterThan(others.length / 2);
    for (const job of found) {
      expect(job.className).toBe(className);
      expect(job.shortArguments).toMatch(/\d$/);
    }
  },
  600_000,
);

test.each(
  frameworks.flatMap(({ setUps = [], ...rest }) => setUps.map((setUp) => ({ ...rest, setUp }))),
)(
  '$name with $setUp: live work is not stuck, and its release asks about the holder',
  async ({ command, setUp }) => {
    const client = await command(String(redisPort(server.lab)));
    if (setUp === 'revoked') start({ ...client, env: { ...client.env, SET_UP: 'idle' } });
    const name = await start({ ...client, env: { ...client.env, SET_UP: setUp } }).says('live ');
    const json = async (...args: readonly string[]): Promise<unknown> =>
      JSON.parse((await fencepost([...args, '-o', 'json', '--target', server.lab.target])).stdout);
    const { job, expectGrant } = (await json('show', name)) as { job: object; expectGrant: string };
    expect(job).toMatchObject({ state: 'unknown' });
    const listing = await json('ls', '--stuck');
    expect(listing).toHaveProperty('summary.stuck.proven', 0);
    expect(listing).toHaveProperty('summary.stuck.ranking.0.name', name);
    const consent = ['--expect', expectGrant, '--confirm', name, '--reason', 'drill', '--execute'];
    expect(await json('release', name, ...consent)).toMatchObject({
      executed: false,
      refusedBy: expect.arrayContaining(['owner-connection']) as unknown,
    });
  },
  600_000,
);
