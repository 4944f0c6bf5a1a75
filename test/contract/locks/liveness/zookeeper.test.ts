/** A ZooKeeper connection or watch is reported as missing only if no ensemble member has it. */
import { expect, onTestFinished, test } from 'vitest';
import { parseText } from '../../../../src/base/domain/text.ts';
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

test('a member that is named twice, or has the AdminServer of another, does not make a holder dead', async () => {
  const holder = await RawZooKeeper.open(memberUrl(0));
  onTestFinished(() => holder.close());
  await holder.create('/c-lock', 'w1', 'ephemeral');
  const [a, b, c] = ensemble.lab.servers.map(({ port }) => port);
  const verdictAt = async (url: string) => (await observe(url, '/c-lock', { forMs: 0 })).verdict;
  const twice = `zk://localhost:${b},127.0.0.1:${b},127.0.0.1:${c}?admin=off`;
  expect(await verdictAt(twice)).toBe('undecided');
  const admin = ensemble.lab.servers[1]?.otherPorts.admin;
  const oneAdmin = `zk://127.0.0.1:${a},127.0.0.1:${b},127.0.0.1:${c}?admin=${admin}`;
  expect(await verdictAt(oneAdmin)).toMatch(/alive/);
});

async function queueOfTwo(path: string) {
  const [first, second] = [
    await RawZooKeeper.open(memberUrl(0)),
    await RawZooKeeper.open(memberUrl(0)),
  ];
  const backend = await openTarget(ensemble.target);
  onTestFinished(async () => {
    await Promise.all([first.close(), second.close(), backend.close()]);
  });
  await first.makePath(path);
  const join = (client: RawZooKeeper) => client.create(`${path}/lock-`, '', 'ephemeral-sequential');
  const nodes = [await join(first), await join(second)] as const;
  await second.watch(nodes[0]);
  return { first, nodes, join, read: () => backend.inspect({ name: parseText(path) }, forever) };
}

test('a holder that watches its waiter is in a cycle, unless another of its threads may have set the watch', async () => {
  const { first, nodes, join, read } = await queueOfTwo('/cycle-lock');
  const codes = async () =>
    (await read())?.notes.map(({ code }) => code).filter((code) => /^wait-|-waits$/.test(code));
  expect(await codes()).toEqual([]);
  await first.watch(nodes[1]);
  expect(await codes()).toEqual(['wait-cycle']);
  const thread = await join(first);
  expect(await codes()).toEqual([]);
  await first.removeTree(thread);
  expect(await codes()).toEqual(['holder-waits']);
});

test('the age of a node is its hold, but only an upper bound for a promoted waiter', async () => {
  const startMs = Date.now();
  const { first, nodes, read } = await queueOfTwo('/timed-lock');
  const held = (await read())?.bounds?.held;
  expect(held?.maxMs).toBeLessThanOrEqual(Date.now() - startMs);
  expect(held?.minMs).toBe(held?.maxMs);
  await first.removeTree(nodes[0]);
  const promoted = (await read())?.bounds?.held;
  expect(promoted?.minMs).toBeUndefined();
  expect(promoted?.maxMs).toBeGreaterThan(0);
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
