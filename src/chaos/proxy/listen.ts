/** Starts and stops the listener of a proxy. */
import { once } from 'node:events';
import type { Server, Socket } from 'node:net';
import type { Endpoint } from '../../base/domain/target.ts';
import { admitOnlyOwnUser, type PeerRule } from '../../base/platform/processes/local-peers.ts';

export interface Listener {
  readonly endpoint: Endpoint;
  /** While it refuses, it closes every connection, also those that are open. @returns how many were open */
  refuse(isRefusing: boolean): number;
  /** Of a proxy: the addresses under which the server lists its connections, unless there is NAT between them. */
  upstreamAddresses?(): readonly string[];
  /** Closes the port and every connection. */
  close(): Promise<void>;
}

const loopbackPorts = new Set<number>();

/** Whether a proxy or a stub of this process listens there, or has done so. */
export function wasOwnListener({ host, port }: Endpoint): boolean {
  return host === '127.0.0.1' && loopbackPorts.has(port);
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
  server.on('connection', (socket) => {
    if (refuses) socket.destroy();
    sockets.add(socket);
    socket.once('close', () => sockets.delete(socket));
  });
  await once(server.listen(port, host), 'listening');
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('a TCP server has a port');
  if (host === '127.0.0.1') loopbackPorts.add(address.port);
  return {
    endpoint: { host, port: address.port },
    refuse(isRefusing) {
      refuses = isRefusing;
      if (refuses) for (const socket of sockets) socket.destroy();
      return sockets.size;
    },
    async close() {
      for (const socket of sockets) socket.destroy();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}
