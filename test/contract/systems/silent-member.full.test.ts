/** A member stops answering while its connections stay open. SIGSTOP does that without root. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { ignoreExpected } from '../../../src/base/domain/errors.ts';
import { stringToText } from '../../../src/base/domain/text.ts';
import { neverAborted } from '../../../src/base/domain/waiting.ts';
import type { Lab, LabServer } from '../../../src/chaos/lab/lab.ts';
import { throughFailover } from '../../../src/scenario-run/workers/worker-acquire.ts';
import { openEtcdConnection } from '../../../src/systems/etcd/client/connection.ts';
import { everyKey } from '../../../src/systems/etcd/client/key-range.ts';
import { openWatch, readUntil } from '../../../src/systems/etcd/client/watch.ts';
import { queryRedis } from '../../../src/systems/redis/lab/query.ts';
import { openProtocol, parseTarget } from '../../../src/systems/registry.ts';
import { queryZooKeeper } from '../../../src/systems/zookeeper/lab/plan.ts';
import { fencepost } from '../../helpers/fencepost.ts';
import { startTestLab } from '../../helpers/lab.ts';
import { labSpec } from '../../helpers/servers.ts';
import { until } from '../../helpers/until.ts';
import { take } from '../chaos/protocol/protocol-stage.ts';

const lock = 'locks/silent';
const [ownerA, ownerB] = [stringToText('A'), stringToText('B')];
const leaseMs = 120_000;
/** Clients check a connection only after it has been idle. */
const idleMs = 1000;

async function startCluster(system: string, members: number, options = {}) {
  const lab = await startTestLab(labSpec({ system, members, options }));
  onTestFinished(() => lab.stop());
  return lab;
}

/** Takes the lock for A, and opens an observer. */
async function holdLock(url: string) {
  const target = parseTarget(url);
  const protocol = await openProtocol('fenced', target.kind);
  const context = { target, requestTimeoutMs: 2000, clientName: 'test', mutation: undefined };
  const connect = async () => {
    const client = await protocol.connect(context);
    onTestFinished(() => client.close());
    return client;
  };
  const observer = await protocol.observe(context);
  onTestFinished(() => observer.close());
  const client = await connect();
  const grant = await take({ client }, lock, ownerA, leaseMs);
  const state = () => observer.state(lock).catch(ignoreExpected);
  await state();
  return { connect, client, grant, state };
}

type Held = Awaited<ReturnType<typeof holdLock>>;

async function silence(lab: Lab, servers: readonly LabServer[]) {
  for (const { name } of servers) await lab.signal(name, 'SIGSTOP');
  await sleep(idleMs);
}

async function expectStillHeld({ client, grant, state }: Held) {
  expect(await until('the observer reads the lock', state)).toMatchObject({ owner: ownerA });
  const renewal = await throughFailover(() => client.renew(lock, grant, leaseMs), 10_000);
  expect(renewal).toMatchObject({ outcome: 'ok' });
}

async function expectNewClientsToWork(url: string, { connect, client, grant }: Held) {
  const listed = await fencepost(['ls', '--target', url, '--output', 'json']);
  expect(listed, listed.stderr).toMatchObject({ code: 0 });
  expect(listed.stdout).toContain(lock);
  expect(await client.release(lock, grant)).toEqual({ outcome: 'ok' });
  await take({ client: await connect() }, lock, ownerB, leaseMs, 10_000);
}

/** Waits until `copies` Redis servers have the lock, and returns the primary among them. */
function replicatedPrimary({ servers }: Lab, copies: number) {
  return until('the lock is replicated', async () => {
    const infos = await Promise.all(servers.map(({ port }) => queryRedis(port, [['INFO']])));
    const holding = infos.filter((info) => info.includes('db0:keys='));
    const primary = holding.find((info) => info.includes('role:master'));
    return holding.length === copies && servers[infos.indexOf(primary ?? 'none')];
  });
}

test('etcd: a holder and a waiter outlast the silence of each member in turn', async () => {
  const lab = await startCluster('etcd', 3);
  const held = await holdLock(lab.target);
  const waiter = await held.connect();
  const waiting = waiter.acquire({ lock, owner: ownerB, leaseMs, waitMs: leaseMs });
  const listing = async () =>
    (
      await fencepost([
        'show',
        lock,
        '--target',
        lab.target,
        '--observe',
        'off',
        '--output',
        'json',
      ])
    ).stdout;
  await until('B is in the queue', async () => (await listing()).includes('"B"'));
  for (const server of lab.servers) {
    await silence(lab, [server]);
    await expectStillHeld(held);
    expect(await listing()).toContain('"B"');
    if (server.name !== lab.servers.at(-1)?.name) await lab.signal(server.name, 'SIGCONT');
  }
  expect(await held.client.release(lock, held.grant)).toEqual({ outcome: 'ok' });
  expect(await waiting).toMatchObject({ outcome: 'ok' });
});

test('etcd: a silent watch is not a complete history', async () => {
  const lab = await startCluster('etcd', 1);
  const target = parseTarget(lab.target);
  const connection = await openEtcdConnection({ target, requestTimeoutMs: 2000 });
  onTestFinished(() => {
    connection.close();
  });
  const request = { ...everyKey, startRevision: 1n, previous: false };
  const watch = await openWatch(connection, request, neverAborted());
  await silence(lab, lab.servers);
  await expect(readUntil(watch, 1n, () => undefined)).rejects.toMatchObject({
    code: 'target-unreachable',
  });
  watch.close();
});

test('ZooKeeper: sessions leave a silent follower that is first in the URL', async () => {
  const lab = await startCluster('zookeeper', 3, { maxSessionTimeout: String(leaseMs) });
  const follower = await until('a member is a follower', async () => {
    const replies = await Promise.all(lab.servers.map(({ port }) => queryZooKeeper(port, 'srvr')));
    return lab.servers[replies.findIndex((reply) => reply.includes('Mode: follower'))];
  });
  const members = [follower, ...lab.servers.filter((one) => one.name !== follower.name)];
  const url = `zk://${members.map(({ host, port }) => `${host}:${port}`).join(',')}?admin=off`;
  const held = await holdLock(url);
  await silence(lab, [follower]);
  await expectStillHeld(held);
  await expectNewClientsToWork(url, held);
});

test('Sentinel: clients leave a primary that is silent together with the first sentinel', async () => {
  const lab = await startCluster('redis-sentinel', 6);
  const held = await holdLock(lab.target);
  const sentinel = lab.servers.filter(({ name }) => name === 'sentinel-1');
  await silence(lab, [await replicatedPrimary(lab, 3), ...sentinel]);
  await expectStillHeld(held);
  await until('the failover has ended', async () => {
    const others = lab.servers.filter(({ name }) => /^sentinel-[23]/.test(name));
    const infos = await Promise.all(others.map(({ port }) => queryRedis(port, [['INFO']])));
    return infos.every((info) => info.includes('status=ok'));
  });
  await expectNewClientsToWork(lab.target, held);
});

test('Cluster: clients leave a silent primary that is their only seed', async () => {
  const lab = await startCluster('redis-cluster', 6);
  const first = await holdLock(lab.target);
  const primary = await replicatedPrimary(lab, 2);
  // The same owner gets its grant again.
  const held = await holdLock(`redis+cluster://${primary.host}:${primary.port}`);
  await silence(lab, [primary]);
  await expectStillHeld(held);
  await until('every other node has seen the failover', async () => {
    const others = lab.servers.filter((one) => one.name !== primary.name);
    const infos = others.map(({ port }) => queryRedis(port, [['CLUSTER', 'INFO']]));
    return (await Promise.all(infos)).every((info) => info.includes('cluster_state:ok'));
  });
  await expectNewClientsToWork(lab.target, first);
});

test('Cluster: a write to a silent primary without a successor is reported as unknown', async () => {
  const lab = await startCluster('redis-cluster', 6);
  const { client, grant } = await holdLock(lab.target);
  await silence(lab, lab.servers);
  expect(await client.release(lock, grant)).toMatchObject({ outcome: 'unknown', code: 'timeout' });
});
