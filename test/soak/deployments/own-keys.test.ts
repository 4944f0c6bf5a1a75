/** The keys of a test on the topologies that take long to start. */
import { describe, expect, it } from 'vitest';
import {
  beginTest,
  describeOwnKeys,
  zooKeeperAt,
} from '../../contract/app-test/own-keys.contract.ts';
import { useLab, usePatientLab } from '../../helpers/servers.ts';

describe('Sentinel', () => {
  describeOwnKeys(usePatientLab('redis-sentinel'));
});
describe('Cluster', () => {
  describeOwnKeys(usePatientLab('redis-cluster'));
});
describe('Redlock', () => {
  describeOwnKeys(useLab({ system: 'redlock' }));
});

describe('ZooKeeper', () => {
  const lab = useLab({ system: 'zookeeper' });
  describeOwnKeys(lab);

  it('deletes a tree with numbered nodes, but no parent that another client has used', async () => {
    const { target, proxies, prefix, end } = await beginTest(lab);
    const own = await zooKeeperAt(target, proxies);
    const other = await zooKeeperAt(target, target.endpoints);
    const data = Buffer.alloc(0);
    for (const path of [prefix, `${prefix}/ours`, `${prefix}/shared`])
      await own.create(path, data, 'persistent');
    for (const parent of ['ours', 'ours', 'shared'])
      await own.create(`${prefix}/${parent}/lock-`, data, 'ephemeral-sequential');
    await other.remove(await other.create(`${prefix}/shared/n-`, data, 'ephemeral-sequential'), -1);
    await end();
    expect((await other.getChildren(prefix)).children).toEqual(['shared']);
    expect((await other.getChildren(`${prefix}/shared`)).children).toEqual([]);
  });
});
