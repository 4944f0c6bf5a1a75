/** A ZooKeeper connection or watch is reported as missing only if no ensemble member has it. */
import { expect, onTestFinished, test } from 'vitest';
import { parseText } from '../../../../src/domain/text.ts';
import { useLab } from '../../../helpers/servers.ts';
import { gate } from '../../../helpers/tcp.ts';
import { until } from '../../../helpers/until.ts';
import { openTarget, RawZooKeeper } from '../../systems/zookeeper/zookeeper-seeder.ts';
import { forever } from '../backend/subject.ts';
import { observe } from './observe.ts';

const ensemble = useLab({ system: 'zookeeper', members: 3 });

function memberUrl(index: number, port = ensemble.lab.servers[index]?.port): string {
  const admin = ensemble.lab.servers[index]?.otherPorts.admin;
  return `zk://127.0.0.1:${String(port)}?admin=${String(admin)}`;
}

test('a holder connected to a member that the target omits is not dead', async () => {
  const holder = await RawZooKeeper.open(memberUrl(0));
  onTestFinished(() => holder.close());
  await holder.create('/a-lock', 'w1', 'ephemeral');
  expect(await observe(memberUrl(1), '/a-lock', { forMs: 100 })).toMatchObject({
    verdict: 'undecided',
  });
});

test('a disconnected holder is likely dead, and alive once it reconnects', async () => {
  const way = await gate(ensemble.lab.servers[0]?.port ?? 0);
  onTestFinished(() => way.stop());
  const holder = await RawZooKeeper.open(memberUrl(0, way.port));
  onTestFinished(() => holder.close());
  await holder.create('/b-lock', 'w1', 'ephemeral');
  way.shut();
  await until('the holder is reported as likely dead', async () => {
    const { verdict } = await observe(ensemble.target, '/b-lock', { forMs: 100 });
    return verdict === 'likely-dead';
  });
  const afterFirstPoll = (): Promise<void> => {
    way.open();
    return Promise.resolve();
  };
  const observed = await observe(ensemble.target, '/b-lock', { forMs: 20_000, afterFirstPoll });
  way.open();
  expect(observed.verdict).toBe('alive');
});

test('a waiter is stranded only if no member of the ensemble has its watch', async () => {
  const client = await RawZooKeeper.open(memberUrl(0));
  onTestFinished(() => client.close());
  const other = await RawZooKeeper.open(memberUrl(0));
  onTestFinished(() => other.close());
  await client.makePath('/queue-lock');
  const first = await client.create('/queue-lock/lock-', 'holder', 'ephemeral-sequential');
  await other.create('/queue-lock/lock-', 'waiter', 'ephemeral-sequential');
  const watchSeenAt = async (url: string) => {
    const backend = await openTarget(url);
    onTestFinished(() => backend.close());
    const lock = await backend.inspect({ name: parseText('/queue-lock') }, forever);
    return lock?.waiters.kind === 'exact' ? lock.waiters.list[0]?.watches : undefined;
  };
  expect(await watchSeenAt(ensemble.target)).toEqual({ kind: 'known', value: 'nothing' });
  await other.watch(first);
  expect(await watchSeenAt(ensemble.target)).toEqual({ kind: 'known', value: 'lock-0000000000' });
  expect(await watchSeenAt(memberUrl(1))).toMatchObject({ kind: 'unknown' });
});
