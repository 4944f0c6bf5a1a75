/** Starts and stops the listener of a proxy. */
import { EventEmitter, once } from 'node:events';
import type { Server, Socket } from 'node:net';
import type { Endpoint } from '../../base/domain/target.ts';
import { admitOnlyOwnUser, type PeerRule } from '../../base/platform/processes/local-peers.ts';

export interface Listener {
  readonly endpoint: Endpoint;
  /** While it refuses, it closes every connection, also those that are open. @returns how many were open */
  refuse(isRefusing: boolean): number;
  /** Of a proxy: the addresses under which the server lists its connections, unless there is NAT between them. */
  upstreamAddresses?(): readonly string[];
  /** Whether a client has ever connected. */
  wasUsed?(): boolean;
  /** Closes the port and every connection. */
  close(): Promise<void>;
}

const loopbackPorts = new Set<number>();

/** Whether a proxy or a stub of this process listens there, or has done so. */
export function wasOwnListener({ host, port }: Endpoint): boolean {
  return host === '127.0.0.1' && loopbackPorts.has(port);
}

const loopbackServers = new Map<number, Server & { readonly allowHalfOpen?: boolean }>();

/**
 * Gives a connection from a private network to the proxy at that address, so that no relay is needed.
 * @returns false if no proxy of this process listens there
 */
export function handOver({ host, port }: Endpoint, socket: Socket): boolean {
  const server = host === '127.0.0.1' ? loopbackServers.get(port) : undefined;
  if (server === undefined) return false;
  socket.allowHalfOpen = server.allowHalfOpen === true;
  // The server's own `emit` checks the user of the peer. No other user can enter that network.
  return EventEmitter.prototype.emit.call(server, 'connection', socket);
}

export function listenOnLoopback(server: Server, rule: PeerRule = {}): Promise<Listener> {
  return listenOn(server, '127.0.0.1', 0, rule);
}

/** Listens on `port`, or on a free one. Other users of this machine are not admitted. */
export async function listenOn(
  server: Server,
  host: string,
  port = 0,
  rule: PeerRule = {},
): Promise<Listener> {
  admitOnlyOwnUser(server, rule);
  const sockets = new Set<Socket>();
  let refuses = false;
  let wasUsed = false;
  server.on('connection', (socket) => {
    wasUsed = true;
    if (refuses) socket.destroy();
    sockets.add(socket);
    socket.once('close', () => sockets.delete(socket));
  });
  await once(server.listen(port, host), 'listening');
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('a TCP server has a port');
  if (host === '127.0.0.1') {
    loopbackPorts.add(address.port);
    loopbackServers.set(address.port, server);
  }
  return {
    endpoint: { host, port: address.port },
    wasUsed: () => wasUsed,
    refuse(isRefusing) {
      refuses = isRefusing;
      if (refuses) for (const socket of sockets) socket.destroy();
      return sockets.size;
    },
    async close() {
      if (loopbackServers.get(address.port) === server) loopbackServers.delete(address.port);
      for (const socket of sockets) socket.destroy();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}
