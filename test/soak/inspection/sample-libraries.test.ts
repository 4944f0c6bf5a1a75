/** A sample, and the release after it, with the real clients of libraries whose waiters poll. */
import { on } from 'node:events';
import { Redis } from 'ioredis';
import { expect, test } from 'vitest';
import { retryingClients } from '../../../src/locks/model/requests.ts';
import { startJvmForTest } from '../../contract/locks/real-clients/jvm.ts';
import { useCommands } from '../../contract/locks/real-clients/commands.ts';
import { drivers } from '../../contract/locks/release-contract/drivers.ts';
import { subjects } from '../../contract/locks/release-contract/subjects.ts';
import { operatorOf } from '../../contract/systems/sql/command-line.ts';
import { redisDo, redisPort } from '../../helpers/redis.ts';
import { useLab } from '../../helpers/servers.ts';

const lab = useLab({ system: 'redis' });
const commands = useCommands(lab);
const leaseMs = 300_000;
const polling = [
  'python redis-py',
  'python pottery',
  'python aioredlock',
  'python celery-once',
  'python redbeat',
  'python huey',
  'python huey-expire',
  'node redlock',
  'node mutex',
  'node semaphore',
  'node verrou',
  'go redsync',
  'go redislock',
  'php laravel',
  'php symfony-write',
  'redisson spin',
  'spring shedlock',
  'spring spin',
].flatMap((id) => subjects.redis.find(({ driver, kind }) => `${driver} ${kind}` === id) ?? []);

/** A client may need seconds before its first attempt. Returns once the server has received one. */
async function startWaiting(word: string, acquire: () => Promise<unknown>) {
  const monitor = await new Redis(redisPort(lab), { lazyConnect: true }).monitor();
  const requests = on(monitor, 'monitor') as AsyncIterable<[string, string[]]>;
  const acquired = acquire();
  for await (const [, words] of requests) if (words.join().includes(word)) break;
  monitor.disconnect();
  return { acquired };
}

test.each(polling)('$driver $kind', async ({ driver, kind, key = '*', name = '*', flags = [] }) => {
  await redisDo(lab, ['FLUSHALL']);
  const command = await drivers[driver](lab.lab);
  const [holder, waiter] = [await startJvmForTest(command), await startJvmForTest(command)];
  for (const word of ['joblocka', 'joblockb', 'joblockc'])
    await holder.acquire(kind, key.replaceAll('*', word), leaseMs);
  holder.signal('SIGSTOP');
  const { acquired } = await startWaiting('joblockb', () =>
    waiter.acquire(kind, key.replaceAll('*', 'joblockb'), leaseMs),
  );
  const stuck = name.replaceAll('*', 'joblockb');

  const { summary } = await operatorOf(lab.target).ls('--sample=2s', '--observe=off');
  const [first, ...twins] = summary.stuck?.ranking ?? [];
  expect(first).toMatchObject({ name: stuck, waiters: { demand: { seen: 'requests' } } });
  expect(twins.flatMap(({ requests }) => retryingClients(requests))).toEqual([]);

  const sampled = ['--sample=1500ms', '--override=not-many=a test run'];
  expect(await commands.forceRelease(stuck, ...flags, ...sampled)).toMatchObject({
    code: 0,
    verification: { work: { state: 'resumed' } },
  });
  await acquired;
});
