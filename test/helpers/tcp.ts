/** TCP test servers: an unresponsive server and relays that can drop traffic. */
import { createServer, connect, type AddressInfo, type Socket } from 'node:net';

export interface TestServer {
  readonly port: number;
  /** Connections accepted so far. */
  accepted(): number;
  stop(): Promise<void>;
}

/** Accepts connections and never replies. */
export function silentServer(): Promise<TestServer> {
  return listen(() => undefined);
}

/** The unused `discard` port. An arbitrary free port could be taken by another test. */
export const deadPort = 9;

export interface RelayedConnection {
  /** Drops all further replies on this connection. */
  dropReplies(): void;
  /** Drops replies on all current and future connections. */
  dropAllReplies(): void;
}

/** Forwards traffic to `upstreamPort` and passes client data to `onRequest`. */
export async function relay(
  upstreamPort: number,
  onRequest: (bytes: Buffer, connection: RelayedConnection) => void,
): Promise<TestServer> {
  let silent = false;
  return listen((client) => {
    let swallowing = false;
    const upstream = connect(upstreamPort, '127.0.0.1');
    const control = {
      dropReplies: () => {
        swallowing = true;
      },
      dropAllReplies: () => {
        silent = true;
      },
    };
    client.on('data', (bytes) => {
      onRequest(bytes, control);
      upstream.write(bytes);
    });
    upstream.on('data', (bytes) => {
      if (!swallowing && !silent) client.write(bytes);
    });
    upstream.on('error', () => client.destroy());
    upstream.on('close', () => client.destroy());
    client.on('close', () => upstream.destroy());
  });
}

/** A relay that, when shut, closes existing connections and rejects new ones. */
export interface Gate extends TestServer {
  shut(): void;
  open(): void;
}

/** Forwards traffic to `upstreamPort` while the gate is open. */
export async function gate(upstreamPort: number): Promise<Gate> {
  let isOpen = true;
  const inside = new Set<Socket>();
  const server = await listen((client) => {
    if (!isOpen) {
      client.destroy();
      return;
    }
    inside.add(client);
    const upstream = connect(upstreamPort, '127.0.0.1');
    client.pipe(upstream).pipe(client);
    upstream.on('error', () => client.destroy());
    upstream.on('close', () => client.destroy());
    client.on('close', () => {
      inside.delete(client);
      upstream.destroy();
    });
  });
  return {
    ...server,
    shut() {
      isOpen = false;
      for (const client of inside) client.destroy();
    },
    open() {
      isOpen = true;
    },
  };
}

export async function listen(onConnection: (socket: Socket) => void): Promise<TestServer> {
  const open = new Set<Socket>();
  let accepted = 0;
  const server = createServer((socket) => {
    accepted += 1;
    open.add(socket);
    socket.on('close', () => open.delete(socket));
    socket.on('error', () => socket.destroy());
    onConnection(socket);
  });
  await new Promise<void>((resolve) => {
    server.listen(0, '127.0.0.1', resolve);
  });
  return {
    port: (server.address() as AddressInfo).port,
    accepted: () => accepted,
    stop: () =>
      new Promise((resolve) => {
        for (const socket of open) socket.destroy();
        server.close(() => {
          resolve();
        });
      }),
  };
}
