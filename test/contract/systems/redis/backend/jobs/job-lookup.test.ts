/** The job lookup on one server, and the jobs that must not be called missing. */
import { describe, expect, onTestFinished, test } from 'vitest';
import { useRedis } from '../../restricted/server.ts';
import { describeJobLookup } from './job-lookup.contract.ts';
import { bullmqJob, laravelJob, sidekiqHeartbeat, sidekiqJob, type Seed } from './job-seeds.ts';
import { statesOf, useJobStage } from './job-stage.ts';

const server = useRedis();
describeJobLookup('Redis', server.lab);

const filler = (count: number): string[] =>
  Array.from({ length: count }, (_, at) => `{"class":"Mail","job":"mail","jid":"${at}"}`);

describe('a job is not missing', () => {
  const stage = useJobStage(server.lab);

  test('if the next heartbeat reports it', async () => {
    const [running, lost] = [sidekiqJob(1), sidekiqJob(2)];
    await stage.seed(...running.lock, ...lost.lock, ...sidekiqHeartbeat());
    const onWait = () => void stage.seed(...sidekiqHeartbeat(running.payload));
    expect(statesOf(await stage.jobsOf([running, lost], { onWait }))).toEqual([
      'running',
      'missing',
    ]);
  });

  test('if it has released its lock since the listing', async () => {
    const jobs = [sidekiqJob(1), bullmqJob(2)] as const;
    await stage.seed(...jobs[0].lock, ...jobs[1].lock);
    const meanwhile = () => stage.seed(['DEL', `${jobs[0].name}:LOCKED`], ['SET', jobs[1].name, 3]);
    expect(statesOf(await stage.jobsOf(jobs, { meanwhile }))).toEqual(['unknown', 'unknown']);
  });

  test('if it is enqueued a moment after its lock', async () => {
    const job = sidekiqJob(1, { ageS: 0 });
    await stage.seed(...job.lock);
    let passes = 0;
    const url = await server.proxy(async ([command, key]) => {
      if (command === 'SSCAN' && key === 'queues' && ++passes === 2)
        await stage.seed(['LPUSH', 'queue:default', job.payload]);
      return undefined;
    });
    expect(statesOf(await stage.jobsOf([job], { url }))).toEqual(['queued']);
  });

  test('if its lock lasts until it expires', async () => {
    const jobs = [sidekiqJob(1), sidekiqJob(2), sidekiqJob(3)] as const;
    await stage.seed(
      ...jobs.flatMap(({ name, lock }): Seed[] => [...lock, ['EXPIRE', `${name}:LOCKED`, 600]]),
      ['ZREM', 'uniquejobs:digests', jobs[0].name],
      ['ZADD', 'uniquejobs:digests', Date.now() / 1000 + 600_000, jobs[1].name],
    );
    expect(statesOf(await stage.jobsOf(jobs))).toEqual(['unknown', 'unknown', 'missing']);
  });

  test.each<{ problem: string; seed: Seed }>([
    {
      problem: 'an entry that is not JSON',
      seed: ['LPUSH', 'queue:default', Buffer.from([0x78, 0x9c, 0xff])],
    },
    { problem: 'another type', seed: ['SET', 'schedule', 'other data'] },
  ])('if a queue has $problem', async ({ seed }) => {
    const job = sidekiqJob(1);
    await stage.seed(...job.lock, seed);
    expect(statesOf(await stage.jobsOf([job]))).toEqual(['unknown']);
  });

  test('if the connection is lost', async () => {
    const job = sidekiqJob(1);
    await stage.seed(...job.lock);
    const url = await server.proxy(([command]) =>
      command === 'LRANGE' ? 'disconnect' : undefined,
    );
    expect(statesOf(await stage.jobsOf([job], { url }))).toEqual(['unknown']);
  });

  test('if it is in a queue of its namespace that is not listed', async () => {
    const job = sidekiqJob(1, { namespace: 'shop:' });
    await stage.seed(...job.lock, ['LPUSH', 'shop:queue:cleared', job.payload]);
    expect(await stage.jobsOf([job])).toMatchObject([{ foundIn: 'shop:queue:cleared' }]);
  });

  test('if another holder of its lock is alive', async () => {
    const [lost, queued] = [sidekiqJob(1), sidekiqJob(1)];
    await stage.seed(...lost.lock, ...queued.lock, ['LPUSH', 'queue:default', queued.payload]);
    expect(await stage.jobsOf([lost])).toMatchObject([{ state: 'queued', id: queued.owner }]);
  });

  test('if workers take other jobs between the pages', async () => {
    const jobs = Array.from({ length: 300 }, (_, id) => laravelJob(100 + id, 12));
    const queue = 'shop_database_queues:default';
    await stage.seed(...jobs.flatMap(({ lock }) => lock), [
      'RPUSH',
      queue,
      ...filler(1000),
      ...jobs.map(({ payload }) => payload),
    ]);
    let pages = 0;
    const url = await server.proxy(async ([command]) => {
      if (command !== 'LRANGE') return undefined;
      pages += 1;
      await server.raw.lpop(queue, 100);
      return undefined;
    });
    expect(new Set(statesOf(await stage.jobsOf(jobs, { url })))).toEqual(new Set(['queued']));
    expect(pages).toBeLessThan(5);
  });

  test('if it keeps moving between long queues', async () => {
    const job = sidekiqJob(1);
    await stage.seed(
      ...job.lock,
      ['LPUSH', 'queue:default', ...filler(3000), job.payload],
      ['ZADD', 'retry', ...filler(3000).flatMap((one) => [2e9, one])],
    );
    const move = `if redis.call('ZREM', 'retry', ARGV[1]) == 1 then redis.call('LPUSH', 'queue:default', ARGV[1])
      else redis.call('LREM', 'queue:default', 1, ARGV[1]) redis.call('ZADD', 'retry', 1, ARGV[1]) end`;
    const timer = setInterval(() => void server.raw.eval(move, 0, job.payload), 1);
    onTestFinished(() => {
      clearInterval(timer);
    });
    for (let round = 0; round < 10; round += 1)
      expect(['queued', 'scheduled']).toContain(statesOf(await stage.jobsOf([job]))[0]);
  });
});

describe('the search', () => {
  const stage = useJobStage(server.lab);

  test('sends no request for other locks', async () => {
    await stage.seed(['SET', 'lock:report', 'worker-3f9c2a77']);
    let commands: string[] = [];
    const url = await server.proxy(([command = '']) => void commands.push(command));
    const meanwhile = () => Promise.resolve((commands = []));
    expect(await stage.jobsOf([{ name: 'lock:report' }], { url, meanwhile })).toEqual([undefined]);
    expect(commands).toEqual([]);
  });

  test('names a worker that has not reported', async () => {
    const job = sidekiqJob(1);
    await stage.seed(...job.lock, ...sidekiqHeartbeat());
    const [found] = await stage.jobsOf([job], { maxWaitMs: 0 });
    expect(found).toMatchObject({ isMissing: true });
    expect(found).toHaveProperty('reason', expect.stringContaining('web-1'));
  });

  test('reads fewer entries at once if they are large', async () => {
    const job = sidekiqJob(1);
    const large = JSON.stringify({ class: 'Upload', args: ['x'.repeat(50_000)] });
    await stage.seed(...job.lock, [
      'LPUSH',
      'queue:default',
      job.payload,
      ...Array<string>(200).fill(large),
    ]);
    const sizes: number[] = [];
    const url = await server.proxy(([command, , start, stop]) => {
      if (command === 'LRANGE') sizes.push(Number(stop) - Number(start) + 1);
      return undefined;
    });
    expect(statesOf(await stage.jobsOf([job], { url }))).toEqual(['queued']);
    expect(Math.max(...sizes)).toBeLessThanOrEqual(32);
  });
});

describe('a job that does not name its lock', () => {
  const stage = useJobStage(server.lab);

  test('explains a lock only if it fits no other', async () => {
    const [own, other] = [laravelJob(9, 8), laravelJob(7, 8)];
    const payload = own.payload.replace('s:5:\\"tries\\";i:3', 's:4:\\"days\\";i:7');
    await stage.seed(...own.lock, ['RPUSH', 'shop_database_queues:default', payload]);
    expect(statesOf(await stage.jobsOf([own]))).toEqual(['queued']);
    await stage.seed(...other.lock);
    expect(statesOf(await stage.jobsOf([own, other]))).toEqual(['unknown', 'unknown']);
    expect(statesOf(await stage.jobsOf([other]))).toEqual(['unknown']);
    await stage.seed(['RPUSH', 'shop_database_queues:default', other.payload]);
    expect(statesOf(await stage.jobsOf([other]))).toEqual(['queued']);
  });
});
