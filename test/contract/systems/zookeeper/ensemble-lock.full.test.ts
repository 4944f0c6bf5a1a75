/** An ensemble of three: an isolated follower, and the loss of the member that the clients use. */
import { describe, expect, onTestFinished, test } from 'vitest';
import { attach } from '../../../../src/systems/zookeeper/client/attach.ts';
import { parseText, stringToText } from '../../../../src/base/domain/text.ts';
import { zooKeeperSequential } from '../../../../src/systems/zookeeper/protocols/sequential.ts';
import { useLab } from '../../../helpers/servers.ts';
import { until } from '../../../helpers/until.ts';
import { take } from '../../chaos/protocol/protocol-stage.ts';
import { waitUntilStopped } from '../../../../src/base/platform/processes/pause-evidence.ts';
import { queryZooKeeper } from '../../../../src/systems/zookeeper/lab/plan.ts';
import { collect, everyLock, forever } from '../../locks/backend/subject.ts';
import { openTarget } from './zookeeper-seeder.ts';
import { parseTarget } from '../../../../src/systems/registry.ts';

const ensemble = useLab({ system: 'zookeeper', members: 3 });

describe('on a follower that cannot reach the leader', () => {
  test('reads fail with exit code 4 instead of reporting that a lock is absent', async () => {
    const { servers } = ensemble.lab;
    const follower = await until('a member is a follower', async () => {
      const replies = await Promise.all(servers.map(({ port }) => queryZooKeeper(port, 'srvr')));
      return servers[replies.findIndex((reply) => reply.includes('Mode: follower'))];
    });
    const reader = await openTarget(`zk://127.0.0.1:${follower.port}?admin=off`);
    onTestFinished(() => reader.close());
    const absent = { name: parseText('/locks/b') };
    expect(await reader.inspect(absent, forever)).toBeUndefined();
    const others = servers.filter((one) => one !== follower);
    for (const { pid } of others) process.kill(pid, 'SIGSTOP');
    try {
      await waitUntilStopped(others);
      const reads = await Promise.allSettled([
        reader.inspect(absent, forever),
        collect(reader.list({ ...everyLock, pattern: absent.name }, forever).locks),
      ]);
      expect(reads).toMatchObject(Array(2).fill({ status: 'rejected', reason: { exitCode: 4 } }));
    } finally {
      for (const { pid } of others) process.kill(pid, 'SIGCONT');
    }
    await until('every member serves again', async () => {
      const replies = await Promise.all(servers.map(({ port }) => queryZooKeeper(port, 'srvr')));
      return replies.every((reply) => reply.includes('Mode:'));
    });
  });
});

test('a lock and its queue survive the loss of the member that all clients use', async () => {
  const { lab } = ensemble;
  const context = {
    target: parseTarget(lab.target),
    requestTimeoutMs: 2000,
    clientName: 'fencepost-test',
  };
  const connect = () => zooKeeperSequential.connect({ ...context, mutation: undefined });
  const [a, b] = [await connect(), await connect()];
  const observer = await zooKeeperSequential.observe(context);
  const lost: string[] = [];
  a.onLost((_, reason) => lost.push(reason));
  try {
    const lock = 'fp-test-ensemble/order';
    const [first, second] = [stringToText('a'), stringToText('b')];
    const grant = await take({ client: a }, lock, first, 10_000);
    expect(await observer.state(lock)).toMatchObject({ owner: first, fence: grant.fence });
    const waiting = take({ client: b }, lock, second, 10_000, 20_000);
    const reader = await attach({
      ...context,
      session: undefined,
      requestedTimeoutMs: 10_000,
      lastZxid: 0n,
    });
    await until('the waiter stands in the queue', async () => {
      const { children } = await reader.getChildren(`/${lock}`);
      return children.length === 2;
    });
    reader.drop('seen');
    // Clients try members in order, so all are connected to the first.
    await lab.kill(lab.servers[0]?.name ?? '');
    await until('the holder is heard again', async () => {
      const reply = await a.renew(lock, grant, 10_000);
      expect(reply.outcome === 'fail' && reply.code === 'not-owner').toBe(false);
      return reply.outcome === 'ok';
    });
    expect(await observer.state(lock)).toMatchObject({ owner: first, fence: grant.fence });
    expect(await a.release(lock, grant)).toMatchObject({ outcome: 'ok' });
    const next = await waiting;
    expect(next.fence ?? 0n).toBeGreaterThan(grant.fence ?? 0n);
    expect(await observer.end(lock, first)).toMatchObject({ cause: 'released' });
    expect((await observer.grants(lock)).map(({ owner }) => owner)).toEqual([first, second]);
    expect(lost).toEqual([]);
  } finally {
    await Promise.all([a.close(), b.close(), observer.close()]);
  }
});
