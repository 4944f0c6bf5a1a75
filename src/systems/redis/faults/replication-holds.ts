/**
 * Blocks replication by routing replicas through a proxy that drops traffic. Cluster replicas
 * cannot be rerouted, so they are given a wrong password instead.
 */
import { notApplied } from '../../../domain/errors.ts';
import type { Evidence } from '../../../domain/lock/evidence.ts';
import { rawFraming } from '../../../proxy/framing.ts';
import type { WorkerProxy } from '../../../proxy/proxy.ts';
import { startTcpProxy } from '../../../proxy/tcp-proxy.ts';
import type { ServerFaultContext } from '../../../chaos/server-faults/fault.ts';
import { factsOf, order, settingOf, type DataServer, type Replicated } from './redis-servers.ts';
import { untilTrue } from '../../../platform/until-true.ts';

/** Blocks replication. Tests replace it to verify the evidence checks. */
export interface ReplicationBlocker {
  cut(proxy: WorkerProxy): void;
  refuse(replica: DataServer, primary: DataServer): Promise<void>;
}

const unknownPassword = 'fencepost-holds-replication';

export const holder: ReplicationBlocker = {
  cut(proxy) {
    proxy.cut('to-worker');
  },
  async refuse(replica, primary) {
    await order(replica, 'CONFIG', 'SET', 'masterauth', unknownPassword);
    await order(primary, 'CLIENT', 'KILL', 'TYPE', 'replica');
  },
};

/** The replicas are in sync, and replication is not blocked yet. */
export interface PreparedHold {
  hold(): Promise<void>;
  /** Call after a write to prove that it was not replicated. */
  evidence(): Promise<readonly Evidence[]>;
  /** Restores replication for servers that are still replicas. */
  lift(): Promise<void>;
}

/** @throws {FaultNotApplied} if the replicas do not synchronize */
export async function prepareHold(
  nodes: Replicated,
  cutOff: readonly DataServer[],
  context: ServerFaultContext,
  how: ReplicationBlocker,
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
  how: ReplicationBlocker,
): Promise<PreparedHold> {
  const proxies: WorkerProxy[] = [];
  const lift = async (): Promise<void> => {
    await followDirectly(nodes.primary, cutOff.slice(0, proxies.length));
    await Promise.all(proxies.map((proxy) => proxy.close()));
  };
  try {
    for (const replica of cutOff) proxies.push(await followByProxy(nodes, replica));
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

async function followByProxy({ primary }: Replicated, replica: DataServer): Promise<WorkerProxy> {
  const proxy = await startTcpProxy({
    name: `${replica.name} to ${primary.name}`,
    upstream: primary.endpoint,
    tls: undefined,
    framing: rawFraming,
    requestAction: () => undefined,
  });
  await order(replica, 'REPLICAOF', proxy.endpoint.host, String(proxy.endpoint.port));
  return proxy;
}

/** Waits for all replicas to catch up, because a pending full sync would include later writes. */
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
  throw notApplied('the replicas did not synchronize with their primary in time');
}

/** Reconnects proxied replicas directly to the primary. Skips promoted ones. */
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
  how: ReplicationBlocker,
): Promise<PreparedHold> {
  await allFollow(nodes, context);
  const before = new Map<DataServer, string>();
  for (const replica of cutOff)
    before.set(replica, (await settingOf(replica.connection, 'masterauth')) ?? '');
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
