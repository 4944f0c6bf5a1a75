/** Copies bytes between two connections, optionally after a handshake on each. */
import { connect, createServer, type Socket } from 'node:net';
import { Duplex } from 'node:stream';
import type { Endpoint } from '../../base/domain/target.ts';
import { listenOn, listenOnLoopback, type Listener } from './listen.ts';

/** Returns the sockets to join, such as TLS sockets around the given ones. A rejection closes both. */
type Handshake = (client: Socket, server: Socket) => Promise<readonly [Socket, Socket]>;

/** A socket error is followed by `close`, which the relay acts on. */
export function ignoreErrors<T extends Duplex>(socket: T): T {
  return socket.on('error', () => undefined);
}

/** @param host an address for containers */
export function startRelay(
  upstream: Endpoint,
  handshake: Handshake,
  host?: string,
): Promise<Listener> {
  const accept = (client: Socket): void => {
    const server = connect({ host: upstream.host, port: upstream.port, noDelay: true });
    const abandon = (): void => {
      client.destroy();
      server.destroy();
    };
    client.once('close', abandon);
    handshake(ignoreErrors(client), ignoreErrors(server)).then(([left, right]) => {
      client.off('close', abandon);
      forward(left, right);
      forward(right, left);
    }, abandon);
  };
  const server = createServer({ noDelay: true }, accept);
  return host === undefined
    ? listenOnLoopback(server)
    : listenOn(server, host, 0, { admitsContainers: true });
}

/** Copies bytes both ways. If both sockets allow it, one direction may end before the other. */
export function joinSockets(client: Duplex, server: Socket): void {
  ignoreErrors(client).pipe(ignoreErrors(server)).pipe(client);
  client.once('close', () => server.end().resume());
  server.once('close', () => client.end().resume());
}

export interface StreamEdits {
  /** Returns what the server receives in place of a chunk. A rejection closes the connection. */
  fromClient(chunk: Buffer): Promise<Buffer>;
  toClient?(chunk: Buffer): Buffer;
}

/** A connection that stands in for `client`. */
export function editedConnection(client: Socket, edits: StreamEdits): Duplex {
  const edited = new Duplex({
    read: () => undefined,
    write(chunk: Buffer, _, done) {
      // What the client has sent before it left must still be read.
      client.write(edits.toClient?.(chunk) ?? chunk, () => {
        done();
      });
    },
    final(done) {
      client.end();
      done();
    },
    destroy(error, done) {
      client.destroy();
      done(error);
    },
  });
  const copy = async (): Promise<void> => {
    for await (const chunk of ignoreErrors(client).iterator({ destroyOnReturn: false })) {
      const bytes = await edits.fromClient(chunk as Buffer);
      if (bytes.length > 0) edited.push(bytes);
    }
    edited.push(null);
  };
  copy().catch((error: unknown) => edited.destroy(error as Error));
  return ignoreErrors(edited);
}

function forward(from: Socket, to: Socket): void {
  const end = (): void => {
    // The peer may never close its side, and must not keep this process alive.
    to.unpipe(from).end().resume().unref();
  };
  if (from.destroyed) end();
  else from.once('close', end).pipe(to);
}

/** Leaves later bytes in the socket. */
export function readBytes(socket: Socket, length: number): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const attempt = (): void => {
      const bytes = socket.read(length) as Buffer | null;
      if (bytes === null && !socket.destroyed && !socket.readableEnded) return;
      socket.off('readable', attempt).off('end', attempt).off('close', attempt);
      if (bytes?.length === length) resolve(bytes);
      else reject(new Error('the connection closed during login'));
    };
    socket.on('readable', attempt).on('end', attempt).on('close', attempt);
    attempt();
  });
}
