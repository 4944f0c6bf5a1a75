/**
 * How the replication of some replicas is held. Outside a Cluster they follow through a proxy that lets
 * nothing through any more. In a Cluster nobody tells a replica whom to follow: there it signs on with
 * a password that its primary does not know, and is not let in.
 */
import { FaultNotApplied } from '../../../domain/errors.ts';
import type { Evidence } from '../../../domain/lock/evidence.ts';
import { rawFraming } from '../../../proxy/framing.ts';
import type { WorkerProxy } from '../../../proxy/proxy.ts';
import { startTcpProxy } from '../../../proxy/tcp-proxy.ts';
import type { ServerFaultContext } from '../../../chaos/faults/fault.ts';
import { factsOf, order, type DataServer, type Replicated } from './redis-servers.ts';
import { untilTrue } from '../../../chaos/faults/until-true.ts';
import { items } from '../client/replies.ts';

/** The action itself; tests break it to see that the evidence notices. */
export interface Holder {
  cut(proxy: WorkerProxy): void;
  refuse(replica: DataServer, primary: DataServer): Promise<void>;
}

const unknownPassword = 'fencepost-holds-replication';

export const holder: Holder = {
  cut(proxy) {
    proxy.cut('to-worker');
  },
  async refuse(replica, primary) {
    await order(replica, 'CONFIG', 'SET', 'masterauth', unknownPassword);
    await order(primary, 'CLIENT', 'KILL', 'TYPE', 'replica');
  },
};

/** Everything has arrived, and nothing is held yet. */
export interface PreparedHold {
  hold(): Promise<void>;
  /** After a write: proof that it did not pass. */
  evidence(): Promise<readonly Evidence[]>;
  /** Whoever still is a replica follows its primary again. */
  lift(): Promise<void>;
}

/** @throws {FaultNotApplied} when the replicas do not follow */
export async function prepareHold(
  nodes: Replicated,
  cutOff: readonly DataServer[],
  context: ServerFaultContext,
  how: Holder,
): Promise<PreparedHold> {
  return context.target.kind === 'redis-cluster'
    ? byRefusal(nodes, cutOff, context, how)
    : byProxies(nodes, cutOff, context, how);
}

const followsWithinMs = 8000;
const heldWithinMs = 3000;

async function byProxies(
  nodes: Replicated,
  cutOff: readonly DataServer[],
  context: ServerFaultContext,
  how: Holder,
): Promise<PreparedHold> {
  const proxies: WorkerProxy[] = [];
  const lift = async (): Promise<void> => {
    await followDirectly(nodes.primary, cutOff.slice(0, proxies.length));
    await Promise.all(proxies.map((proxy) => proxy.close()));
  };
  try {
    for (const replica of cutOff) proxies.push(await followByProxy(nodes, replica, context));
    await allFollow(nodes, context);
  } catch (error) {
    await lift();
    throw error;
  }
  return {
    lift,
    hold() {
      for (const proxy of proxies) how.cut(proxy);
      return Promise.resolve();
    },
    async evidence() {
      const dropped = (): number[] => proxies.map((one) => one.counters('to-worker').bytesDropped);
      const all = (): boolean => dropped().every((bytes) => bytes > 0);
      const holds = await untilTrue(all, heldWithinMs, context.signal);
      return [
        {
          source: `proxies between the primary and ${cutOff.map(({ name }) => name).join(' and ')}`,
          atNs: context.nowNs(),
          fact: `${dropped().join(' and ')} bytes dropped`,
          proves: 'the primary sent a write to each replica, and it did not arrive',
          holds,
        },
      ];
    },
  };
}

async function followByProxy(
  { primary }: Replicated,
  replica: DataServer,
  { nowNs }: ServerFaultContext,
): Promise<WorkerProxy> {
  const proxy = await startTcpProxy({
    name: `${replica.name} to ${primary.name}`,
    upstream: primary.endpoint,
    tls: undefined,
    framing: rawFraming,
    requestAction: () => undefined,
    originNs: process.hrtime.bigint() - nowNs(),
  });
  await order(replica, 'REPLICAOF', proxy.endpoint.host, String(proxy.endpoint.port));
  return proxy;
}

/** Before it is held everything must have arrived: a replica that copies anew takes more along. */
async function allFollow(
  { primary, replicas }: Replicated,
  { signal }: ServerFaultContext,
): Promise<void> {
  const follow = async (): Promise<boolean> => {
    const { offset } = await factsOf(primary.connection);
    const all = await Promise.all(replicas.map(({ connection }) => factsOf(connection)));
    return all.every((one) => one.linkUp && (one.offset ?? 0n) >= (offset ?? 1n));
  };
  if (await untilTrue(follow, followsWithinMs, signal)) return;
  throw new FaultNotApplied('the replicas did not synchronize with their primary in time', {
    code: 'fault-not-applied',
    definite: true,
  });
}

/** Those that still follow through us; one that was promoted stays what it is. */
async function followDirectly(
  primary: DataServer,
  throughUs: readonly DataServer[],
): Promise<void> {
  const alive = (await factsOf(primary.connection)).role === 'master';
  if (!alive) return;
  const { host, port } = primary.endpoint;
  for (const replica of throughUs) {
    if ((await factsOf(replica.connection)).role !== 'slave') continue;
    await order(replica, 'REPLICAOF', host, String(port));
  }
}

async function byRefusal(
  nodes: Replicated,
  cutOff: readonly DataServer[],
  context: ServerFaultContext,
  how: Holder,
): Promise<PreparedHold> {
  await allFollow(nodes, context);
  const before = new Map<DataServer, string>();
  for (const replica of cutOff) before.set(replica, await passwordOf(replica));
  return {
    async hold() {
      for (const replica of cutOff) await how.refuse(replica, nodes.primary);
    },
    evidence: () =>
      Promise.all(
        cutOff.map(async (replica): Promise<Evidence> => {
          const isDown = async (): Promise<boolean> => !(await factsOf(replica.connection)).linkUp;
          const holds = await untilTrue(isDown, heldWithinMs, context.signal);
          const fact = `link of ${replica.name} to ${nodes.primary.name} ${holds ? 'down' : 'up'}`;
          const proves = 'its primary rejects its connection';
          return { source: replica.name, atNs: context.nowNs(), fact, proves, holds };
        }),
      ),
    async lift() {
      for (const [replica, password] of before) {
        await order(replica, 'CONFIG', 'SET', 'masterauth', password);
      }
    },
  };
}

/** By which it signs on at its primary; empty: without one. */
async function passwordOf({ connection }: DataServer): Promise<string> {
  const reply = await connection.send('CONFIG', 'GET', 'masterauth');
  const [, value] = reply.outcome === 'ok' ? items(reply.value) : [];
  return typeof value === 'string' ? value : '';
}
