import { Cluster } from 'ioredis';
import { expect, it, onTestFinished } from 'vitest';
import { appSystems, parseTarget } from '../../../src/systems/registry.ts';
import { parseTestSpec, startTestLab } from '../../helpers/lab.ts';
import { mariaDb } from './databases.ts';
import { describeSqlChanges, describeSqlData } from './server-data.contract.ts';

describeSqlData(mariaDb);
describeSqlChanges(mariaDb, 100);

it('restores the keys of every node of a Redis Cluster', async () => {
  const lab = await startTestLab(parseTestSpec('redis-cluster', undefined, []));
  onTestFinished(() => lab.stop());
  const target = parseTarget(lab.target);
  const server = await (await appSystems()).get('redis')?.openLock(target);
  onTestFinished(() => server?.close());
  const cluster = new Cluster([...target.endpoints]);
  onTestFinished(() => {
    cluster.disconnect();
  });
  const keys = ['a', 'b', 'c', 'd', 'e', 'f'];
  for (const key of keys) await cluster.set(key, key);
  const restore = await server?.data?.snapshot();
  for (const key of [...keys, 'new']) await cluster.set(key, 'changed');
  expect(await restore?.()).toBe(true);
  const tables = (await server?.data?.read?.(100, () => false)) ?? [];
  expect(tables.map(({ rows }) => rows[0]?.value).sort()).toEqual(keys);
});
