/** Recordings of short holds by real clients, across failovers, and with a paused recorder. */
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, onTestFinished, test } from 'vitest';
import { slotOf } from '../../../src/systems/redis/client/hash-slot.ts';
import { stringToText } from '../../../src/base/domain/text.ts';
import {
  redissonCommand,
  redissonVersions,
  startJvmForTest,
} from '../../contract/locks/real-clients/jvm.ts';
import { rawRedis } from '../../contract/systems/redis/redis-seeder.ts';
import { holdWithRedisPy, recordedWatch } from '../../helpers/recorded-watch.ts';
import { useLab } from '../../helpers/servers.ts';
import { until } from '../../helpers/until.ts';

type Watch = Awaited<ReturnType<typeof recordedWatch>>;

const [holds, holdMs] = [100, 50];

async function expectRecorded(watch: Watch, name: string, owners: readonly string[]) {
  await watch.stop();
  const { records, recording } = await watch.history(name);
  const seen = records.map(({ owner }) => owner.value);
  process.stderr.write(`${name}: ${seen.length} of ${owners.length} holds\n`);
  expect(owners).toEqual(expect.arrayContaining(seen));
  expect([holds - 1, holds]).toContain(seen.length);
  return recording;
}

function connect(port: number | undefined) {
  const raw = rawRedis(`redis://127.0.0.1:${port ?? 0}`);
  raw.on('error', () => undefined);
  onTestFinished(() => {
    raw.disconnect();
  });
  return raw;
}

describe.each(['redis', 'redis-sentinel', 'redis-cluster'])('%s', (system) => {
  const lab = useLab({ system });

  test('records 99 of 100 holds of 50 ms by redis-py', async () => {
    const watch = await recordedWatch(lab.target, 'jobs:*');
    const owners = await holdWithRedisPy(lab.target, 'jobs:py', holds, holdMs);
    expect(await expectRecorded(watch, 'jobs:py', owners)).toMatchObject({ gaps: [], polled: [] });
  });

  test.each([
    ['lock', 1],
    ['lock', 2],
    ['fenced', 1],
  ])('records 99 of 100 holds of 50 ms by Redisson: %s, %i threads', async (kind, count) => {
    const jvm = await startJvmForTest(await redissonCommand(redissonVersions[0], lab.lab, 30_000));
    const name = `jobs:${kind}-${count}`;
    const watch = await recordedWatch(lab.target, 'jobs:*');
    const owners: string[] = [];
    const threads = Array.from({ length: count }, async () => {
      const thread = jvm.thread();
      for (let done = 0; done < holds / count; done += 1) {
        owners.push(await thread.acquire(kind, name));
        await sleep(holdMs);
        await thread.release();
      }
    });
    await Promise.all(threads);
    await expectRecorded(watch, name, owners);
  });
});

describe.each([
  ['redis-sentinel', 'planned'],
  ['redis-sentinel', 'crash'],
  ['redis-cluster', 'planned'],
  ['redis-cluster', 'crash'],
])('a failover of %s (%s)', (system, cause) => {
  const lab = useLab({ system });
  const name = 'jobs:failover';
  const portOf = (server: string) => lab.lab.servers.find((one) => one.name === server)?.port;

  /** The ports of the lock's primary and of the server that can start a failover. */
  async function ports(): Promise<readonly (number | undefined)[]> {
    if (system === 'redis-sentinel') return [portOf('redis'), portOf('sentinel-1')];
    const [slot, node] = [slotOf(stringToText(name)), connect(lab.lab.servers[0]?.port)];
    return until('the slot has a replica', async () => {
      const range = (await node.cluster('SLOTS')).find(([from, to]) => from <= slot && slot <= to);
      return range?.[3] && [range[2]?.[1], range[3][1]];
    });
  }

  test('is recorded as a gap, and the new primary is tracked', async () => {
    const [primary, other] = await ports();
    const watch = await recordedWatch(lab.target, 'jobs:*');
    if (cause === 'crash') {
      const info = await connect(primary).info('server');
      process.kill(Number(/process_id:(\d+)/.exec(info)?.[1]), 'SIGKILL');
    } else if (system === 'redis-cluster') await connect(other).call('CLUSTER', 'FAILOVER');
    else await connect(other).call('SENTINEL', 'FAILOVER', 'mymaster');
    // Until then, a sentinel can send redis-py to the old primary, which still accepts writes.
    for (const { port } of lab.lab.servers.filter((one) => one.name.startsWith('sentinel'))) {
      const sentinel = connect(port);
      await until('the sentinel lists the new primary', async () => {
        const fields = (await sentinel.call('SENTINEL', 'MASTER', 'mymaster')) as string[];
        return Number(fields[fields.indexOf('port') + 1]) !== primary;
      });
    }
    await watch.recorded({ kind: 'tracking', complete: true }, 2);
    const target =
      system === 'redis-cluster' ? `redis+cluster://127.0.0.1:${other ?? 0}` : lab.target;
    const owners = await holdWithRedisPy(target, name, holds, holdMs);
    expect((await expectRecorded(watch, name, owners)).gaps).not.toEqual([]);
  });
});

describe('a paused watch', () => {
  const lab = useLab({ system: 'redis' });

  test('costs the server at most its buffer limit, and resumes after a gap', async () => {
    const raw = connect(lab.lab.servers[0]?.port);
    const info = async (field: string) =>
      Number(new RegExp(`${field}:(\\d+)`).exec(await raw.info())?.[1]);
    const watch = await recordedWatch(lab.target, 'jobs:*');
    const beforeBytes = await info('used_memory');
    watch.child.kill('SIGSTOP');
    // Each round causes 1 MB of notifications.
    const keys = Array.from({ length: 1000 }, (_, at) => `jobs:${at}`.padEnd(1000, 'x'));
    for (let round = 0; round < 200; round += 1) await raw.mset(keys.flatMap((key) => [key, '1']));
    const peakMib = ((await info('used_memory_peak')) - beforeBytes) / 2 ** 20;
    process.stderr.write(
      `200 MB of notifications raised the server's peak by ${peakMib.toFixed(0)} MiB\n`,
    );
    expect(peakMib).toBeLessThan(40);
    expect(await info('tracking_clients')).toBe(0);
    watch.child.kill('SIGCONT');
    await watch.recorded({ kind: 'gap' });
    await watch.recorded({ kind: 'tracking', complete: true }, 2);
  });
});
