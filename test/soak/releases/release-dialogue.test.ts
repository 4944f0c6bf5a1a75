/** The release dialogue and the bulk release on every backend other than a single Redis. */
import { randomUUID } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { parseText } from '../../../src/base/domain/text.ts';
import { queryRedis } from '../../../src/systems/redis/lab/query.ts';
import { enter, rawEtcd } from '../../contract/systems/etcd/etcd-seeder.ts';
import { useDatabase } from '../../contract/systems/sql/database.ts';
import { RawZooKeeper } from '../../contract/systems/zookeeper/zookeeper-seeder.ts';
import { answer, operatorOf } from '../../e2e/release-dialogue.ts';
import { useLab } from '../../helpers/servers.ts';

const paths = ['/locks/a', '/locks/b', '/locks/c'];

/** Releases the first of three locks by name, and the other two from the capture. */
async function releaseThree(target: string, ...flags: string[]): Promise<void> {
  const user = operatorOf(target);
  const brief = ['--observe', '100ms', '--verify', '0s', ...flags];
  const held = async () =>
    (await user.script('ls', '--state', 'held', '--state', 'no-ttl', '-o', 'name')).stdout;
  await user.save();
  const [name = ''] = (await held()).split('\n');
  const single = user.terminal('release', name, '--execute', ...brief);
  await answer(single, name);
  expect(await single.ended(), single.shown()).toBe(0);
  const bulk = user.bulk(...brief);
  await answer(bulk, '2');
  expect(await bulk.ended(), bulk.shown()).toBe(0);
  expect(await held()).toBe('');
}

describe('Redlock', () => {
  const redlock = useLab({ system: 'redlock', members: 3 });
  test('long leases', async () => {
    const commands = paths.map((path) => ['SET', path, randomUUID(), 'EX', '86400']);
    for (const { port } of redlock.lab.servers) await queryRedis(port, commands);
    await releaseThree(redlock.target);
  });
});

describe('etcd', () => {
  const etcd = useLab({ system: 'etcd' });
  test('long leases', async () => {
    const raw = rawEtcd(etcd.target);
    for (const path of paths) await enter(raw, parseText(path), 'w1', 86_400);
    raw.close();
    await releaseThree(etcd.target);
  });
});

describe('ZooKeeper', () => {
  const zookeeper = useLab({ system: 'zookeeper' });
  test('persistent nodes', async () => {
    const raw = await RawZooKeeper.open(zookeeper.target);
    for (const path of ['/locks', ...paths]) await raw.create(path, '');
    for (const path of paths)
      await raw.create(`${path}/_c_${randomUUID()}-lock-0000000000`, 'host-1');
    raw.client.close();
    await releaseThree(zookeeper.target);
  });
});

describe.each(['postgres', 'mysql'] as const)('%s', (system) => {
  const database = useDatabase(system);

  test('session locks', async () => {
    for (const key of [1, 2, 3]) await (await database.session()).query(database.lock(key));
    const plan = operatorOf(database.url()).terminal('release', '1');
    expect(await plan.ended()).toBe(0);
    expect(plan.shown()).toMatch(/Would end session \d+/);
    expect(plan.shown()).toMatch(/fencepost release 1 .*--end-session --execute/);
    expect(plan.shown()).not.toMatch(/remove --end-session|--override/);
    await releaseThree(database.url(), '--end-session');
  });

  test('lease rows', async () => {
    const time = system === 'mysql' ? 'timestamp(3) NULL' : 'timestamptz';
    await database.query(
      `CREATE TABLE shedlock (name varchar(64) PRIMARY KEY, lock_until ${time}, locked_at ${time}, locked_by varchar(255))`,
    );
    for (const name of ['a', 'b', 'c'])
      await database.query(
        `INSERT INTO shedlock VALUES ('${name}', now() + INTERVAL '1' DAY, now() - INTERVAL '1' HOUR, 'host-1')`,
      );
    await releaseThree(database.url());
  });
});
