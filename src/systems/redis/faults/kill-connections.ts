/**
 * Closes a worker's connections with CLIENT KILL, as an idle timeout, output buffer limit or
 * operator would. Requests in flight may be lost, and the worker must reconnect.
 */
import { z } from 'zod';
import { notApplied } from '../../../base/domain/errors.ts';
import { known, unknown, valueOf, type Known } from '../../../base/domain/known.ts';
import type { Evidence } from '../../../base/domain/evidence.ts';
import type { WorkerProxy } from '../../../chaos/proxy/proxy.ts';
import type { SystemFault, SystemFaultContext } from '../../../chaos/server-faults/system-fault.ts';
import {
  type ActiveFault,
  type FaultPlace,
  declaredFault,
} from '../../../chaos/server-faults/fault.ts';
import { connectionTo } from './redis-servers.ts';
import { untilTrue } from '../../../base/platform/until-true.ts';
import type { ServerConnection } from '../client/outcomes.ts';
import { relayedClients } from '../client/relayed-clients.ts';

/** Closes a connection by its address or its ID. Tests replace it to verify the evidence checks. */
type ConnectionKiller = (connection: ServerConnection, client: string) => Promise<void>;

const byCommand: ConnectionKiller = async (connection, client) => {
  // The connection may already be closed. The caller verifies the result.
  await connection.send('CLIENT', 'KILL', /^\d+$/.test(client) ? 'ID' : 'ADDR', client);
};

const reportedWithinMs = 2000;
const goneWithinMs = 2000;

/** @param kill replaces the default injector */
export function createKillConnections(kill: ConnectionKiller = byCommand): SystemFault {
  return {
    ...declaredFault('kill-connections'),
    title: 'make the Redis servers close the connections of a worker',
    options: z.strictObject({}),
    needsProxies: true,
    unavailable: ({ protocol }: FaultPlace) =>
      protocol.family === 'redis'
        ? undefined
        : "this fault requires Redis, which can close a client's connections on request",
    undo: 'nothing to undo: the worker connects again',
    begin: (context) => beginKill(context, kill),
  };
}

export const killConnections: SystemFault = createKillConnections();

async function beginKill(
  context: SystemFaultContext,
  kill: ConnectionKiller,
): Promise<ActiveFault> {
  const { worker, target, nowNs, signal } = context;
  // The servers see the local addresses of the proxies' upstream sockets.
  const before = worker.proxies.service.map((proxy) => ({
    proxy,
    open: proxy.upstreamAddresses(),
  }));
  const aimed = before.filter(({ open }) => open.length > 0);
  if (aimed.length === 0) {
    throw notApplied(`worker ${worker.id} has no connection to the lock service`);
  }
  await context.willDo(`connections of worker ${worker.id} closed`, { type: 'ends-with-run' });
  const evidence: Evidence[] = [];
  for (const { proxy, open } of aimed) {
    // The upstream may be a sentinel, which has no databases.
    const connection = connectionTo({ ...target, path: '' }, proxy.upstream);
    try {
      const ids = await relayedClients(proxy.upstream.port);
      const clients = open.map((address) => ids.get(address) ?? address);
      const listed = await listConnections(connection, clients, `${context.prefix}-${worker.id}`);
      const killed = valueOf(listed) ?? clients;
      for (const client of killed) await kill(connection, client);
      let left = listed;
      const gone = async (): Promise<boolean> => {
        left = await listConnections(connection, killed);
        // Without a client list, the proxy alone shows that the server closed the connections.
        const isUnlisted = listed.kind === 'unknown' || valueOf(left)?.length === 0;
        return isUnlisted && !stillOpen(proxy, open);
      };
      const holds = await untilTrue(gone, goneWithinMs, signal);
      evidence.push({
        source: connection.name,
        atNs: nowNs(),
        fact:
          listed.kind === 'known'
            ? describeCounts(worker.id, listed.value, left)
            : `${listed.reason}; the proxy had ${open.length} connections of worker ${worker.id} before, and ${holds ? 'none' : 'some'} of them after`,
        proves: 'the server closed the connections',
        holds: holds && killed.length > 0,
      });
    } finally {
      connection.close();
    }
  }
  // After one round trip, the worker has seen the connections close.
  await worker.channel?.checkClock(reportedWithinMs);
  return { target: worker.id, evidence, end: () => Promise.resolve([]) };
}

function stillOpen(proxy: WorkerProxy, addresses: readonly string[]): boolean {
  return proxy.upstreamAddresses().some((one) => addresses.includes(one));
}

function describeCounts(
  worker: string,
  before: readonly string[],
  after: Known<readonly string[]>,
): string {
  const rest =
    after.kind === 'unknown' ? `then ${after.reason}` : `${after.value.length} of them after`;
  return `${before.length} connections of worker ${worker} before, ${rest}`;
}

/** The IDs of the connections with one of these addresses or IDs, or this name. Behind a load balancer, only the name matches. */
async function listConnections(
  connection: ServerConnection,
  wanted: readonly string[],
  clientName?: string,
): Promise<Known<readonly string[]>> {
  const reply = await connection.send('CLIENT', 'LIST');
  if (reply.outcome !== 'ok') return unknown(`CLIENT LIST failed (${reply.code})`);
  const { value } = reply;
  if (typeof value !== 'string') return unknown('CLIENT LIST returned an unexpected reply');
  const clients = [...value.matchAll(/id=(\d+) addr=(\S+) .*? name=(\S*)/g)];
  return known(
    clients.flatMap(([, id = '', address = '', name]) =>
      wanted.includes(id) || wanted.includes(address) || name === clientName ? id : [],
    ),
  );
}
