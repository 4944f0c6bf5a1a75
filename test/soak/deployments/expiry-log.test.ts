import { expect, it, onTestFinished } from 'vitest';
import { connectToTarget } from '../../../src/systems/redis/client/routing.ts';
import { appSystems, parseTarget } from '../../../src/systems/registry.ts';
import { parseTestSpec, startTestLab } from '../../helpers/lab.ts';
import { until } from '../../helpers/until.ts';

it.each(['redis', 'redis-sentinel', 'redis-cluster'])(
  'reports the keys that expire on %s',
  async (system) => {
    const lab = await startTestLab(parseTestSpec(system, undefined, []));
    onTestFinished(() => lab.stop());
    const target = parseTarget(lab.target);
    const server = await (await appSystems()).get('redis')?.openLock(target);
    const client = await connectToTarget({ target, requestTimeoutMs: 10_000, clientName: 'test' });
    onTestFinished(async () => {
      client.close();
      await server?.close();
    });
    const { read, expiries } = server?.data ?? {};
    const primaries = await client.primaries();
    for (const one of primaries) await one.send('CONFIG', 'SET', 'notify-keyspace-events', 'Kg');

    for (const keys of [['a', 'b', 'c'], ['after-reconnect']]) {
      await expiries?.restart();
      await client.send('SET', 'deleted', 1, 'EX', 600);
      await client.send('DEL', 'deleted');
      for (const key of keys) await client.send('SET', key, 1, 'PX', 1);
      await until('the keys are gone', async () => (await read?.(100, () => false))?.length === 0);
      expect((await expiries?.read())?.toSorted()).toEqual(keys);
      for (const one of primaries) await one.send('CLIENT', 'KILL', 'TYPE', 'pubsub');
    }
    expect(await primaries[0]?.send('CONFIG', 'GET', 'notify-keyspace-events')).toMatchObject({
      value: ['notify-keyspace-events', 'gxKE'],
    });
  },
);
