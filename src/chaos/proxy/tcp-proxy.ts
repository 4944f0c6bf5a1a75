/**
 * A worker's proxy for protocols that are a plain byte stream split by a `Framing`. One TCP
 * connection to the server for each of the worker's, so the server sees the proxy as its client.
 */
import { createServer, type Socket } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import { listenOnLoopback } from './listen.ts';
import { rawFraming } from './framing.ts';
import { ignoreErrors } from './relay.ts';
import { Tap } from './tap.ts';
import type { WireCodec, OpenWireProxy, ProxyRoutes } from './wire.ts';
import { ProxyConnection } from './proxy-connection.ts';
import { ProxyFaults } from './proxy-faults.ts';
import type { TcpProxyOptions, WorkerProxy } from './proxy.ts';
import { workerProxy } from './worker-proxy.ts';

/** Listens on a free port of 127.0.0.1. */
export async function startTcpProxy(
  options: TcpProxyOptions,
  faults = new ProxyFaults(),
): Promise<WorkerProxy> {
  const connections = new Set<ProxyConnection>();
  const usedAddresses = new Set<string>();
  const take = (worker: Socket): void => {
    // It may have closed during its handshake.
    if (worker.destroyed) return;
    const connection = new ProxyConnection(worker, options, faults);
    connections.add(connection);
    connection.onUpstreamOpen((address) => usedAddresses.add(address));
    connection.onClosed(() => connections.delete(connection));
  };
  const { workerTls, acceptClient } = options;
  const accept = (worker: Socket): void => {
    if (acceptClient === undefined) take(worker);
    else acceptClient(ignoreErrors(worker.setNoDelay())).then(take, () => worker.destroy());
  };
  const server =
    workerTls === undefined ? createServer(accept) : createTlsServer({ ...workerTls }, accept);
  return workerProxy(options, await listenOnLoopback(server), faults, connections, usedAddresses);
}

/** The wire proxy of a TCP protocol. Each connection gets a new codec. */
export function tcpWireProxy(
  newCodec: (routes?: ProxyRoutes) => WireCodec,
  acceptClient?: TcpProxyOptions['acceptClient'],
): OpenWireProxy {
  return ({ endpoint, tls }, valve, routes) =>
    startTcpProxy({
      name: 'application',
      upstream: endpoint,
      tls,
      acceptClient,
      framing: rawFraming,
      requestAction: () => undefined,
      tap: (output) => new Tap(newCodec(routes), valve, output),
    });
}
