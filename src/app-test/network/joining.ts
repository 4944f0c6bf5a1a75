/** Joins a connection from a private network to the server or proxy behind its address. */
import { connect, Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { TargetError } from '../../base/domain/errors.ts';
import type { Endpoint } from '../../base/domain/target.ts';
import { handOver } from '../../chaos/proxy/listen.ts';
import { joinSockets } from '../../chaos/proxy/relay.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import { acceptTls } from './tls.ts';

export interface Link {
  /** `HOST:PORT`, or the path of a Unix socket. */
  readonly address: string;
  readonly isTls?: boolean;
  readonly to: Endpoint;
}

export interface Joining {
  /** What the server speaks, as ALPN names it. By default, HTTP/1.1. */
  readonly protocols?: readonly string[] | undefined;
  readonly adaptLogin?: ((client: Socket) => Duplex | Promise<Duplex>) | undefined;
  readonly onError: (error: Inconclusive) => void;
}

export function joiner(link: Link, joining: Joining): (socket: Socket) => void {
  const { address, isTls = false, to } = link;
  const { protocols, adaptLogin, onError } = joining;
  if (!isTls && adaptLogin === undefined)
    return (socket) => {
      join(socket, to);
    };
  return (socket) => {
    // Any other error means that the client has left, or speaks another protocol.
    const fail = (error: unknown): void => {
      if (error instanceof Inconclusive) onError(error);
      if (error instanceof TargetError) onError(loginFailed(address, error));
      socket.destroy();
    };
    const adapt = async (): Promise<void> => {
      const plain = isTls ? await acceptTls(socket, address, protocols) : socket;
      const client = await (adaptLogin?.(plain) ?? plain);
      if (client !== plain) client.on('error', fail);
      if (!client.destroyed) join(client, to);
    };
    adapt().catch(fail);
  };
}

function join(client: Duplex, to: Endpoint): void {
  if (client instanceof Socket && handOver(to, client)) return;
  const { host, port } = to;
  const options = { noDelay: true, allowHalfOpen: true, autoSelectFamily: true };
  joinSockets(client, connect({ host, port, ...options }));
}

function loginFailed(address: string, { message }: TargetError): Inconclusive {
  return new Inconclusive(
    'setup-failed',
    `cannot provide the account and the database that the program uses at ${address}: ${message}`,
    'Create them in an SQL step at the beginning of "prepare", and select that database there.',
  );
}
