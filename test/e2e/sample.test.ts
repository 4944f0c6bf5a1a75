/** `--sample` on one Redis server. The soak group `inspection` has its limits and the other servers. */
import { expect, test } from 'vitest';
import { namedClient, repeat } from '../contract/on-call/sampled-clients.ts';
import { operatorOf } from '../contract/systems/sql/command-line.ts';
import { redisPort } from '../helpers/redis.ts';
import { nextToken, token, useReleaseStage } from './release-stage.ts';

const stage = useReleaseStage();
const client = (name: string) => namedClient(redisPort(stage.lab), name);

test('a key that clients fail to take ranks first, whatever its format, and no value is shown', async () => {
  const [worker, web] = [client('worker'), client('web')];
  await stage.raw.set('lock:twin', token);
  await stage.raw.set('b7', '{"since": 5, "hunter2": [1, 2]}');
  await repeat(() => worker.setnx('b7', 'hunter2'));
  await repeat(() => web.set('profile:7', '{"password": "hunter2"}', 'EX', 60));
  const { summary, ...rest } = await operatorOf(stage.lab.target).ls(
    '--sample=400ms',
    '--observe=off',
  );
  expect(summary.stuck?.ranking).toMatchObject([
    { name: 'b7', requests: { clients: [{ name: 'worker', role: 'attempts' }] } },
    { name: 'lock:twin', requests: { clients: [] } },
  ]);
  expect(JSON.stringify([summary, rest])).not.toMatch(/hunter2|profile/);
});

test('a release names the waiter that has taken the lock', async () => {
  const worker = client('worker');
  await stage.raw.set('lock:job', token);
  await repeat(() => worker.set('lock:job', nextToken, 'NX'));
  const { code, stdout } = await stage.release(
    ...['lock:job', ...(await stage.consent('lock:job')), '--holder-stopped=the pod is gone'],
    ...['--sample=300ms', '--verify=300ms', '--output=json'],
  );
  expect(code).toBe(0);
  expect(JSON.parse(stdout)).toMatchObject({
    outcome: 'taken-over-by',
    verification: {
      work: { state: 'resumed', text: expect.stringContaining('(worker)') as unknown },
    },
  });
});
