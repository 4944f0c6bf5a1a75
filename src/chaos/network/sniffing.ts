/** Accepts a connection only to recognize its protocol, and then refuses it. */
import type { Socket } from 'node:net';
import type { Route } from './lease.ts';
import { isSocketPath, type Address } from './network.ts';
import { protocolOfRequest } from './protocols.ts';
import type { Refusal } from './refusals.ts';

/** The protocol of a client that waits for the greeting of its server. */
export const silentProtocol = 'silent';
const silenceMs = 1500;

export function sniffingRoutes(
  addresses: readonly Address[],
  onRefusal: (refusal: Refusal) => void,
): readonly Route[] {
  const accept = (socket: Socket, address: Address): void => {
    sniff(socket, (protocol) => {
      onRefusal({ address, transport: isSocketPath(address) ? 'unix' : 'tcp', protocol });
    });
  };
  return addresses.map((at) => ({ at, accept, isOptional: true }));
}

function sniff(socket: Socket, onProtocol: (protocol: string) => void): void {
  let protocol: string | undefined;
  const end = (found: string | undefined): void => {
    clearTimeout(timer);
    if (found !== undefined && !socket.destroyed) onProtocol(found);
    socket.destroy();
  };
  const timer = setTimeout(() => {
    end(protocol ?? silentProtocol);
  }, silenceMs).unref();
  socket
    .on('data', (bytes) => {
      protocol ??= protocolOfRequest(bytes) ?? 'unknown';
      const found = protocol === 'redis' ? redisTopology(bytes, socket) : protocol;
      if (found !== undefined) end(found);
    })
    // A client that only checks the port has sent nothing, and will connect again.
    .once('end', () => {
      end(protocol);
    });
}

/** With these replies, a client gets past its login. */
const redisGreetings: Readonly<Record<string, string>> = {
  AUTH: '+OK',
  CLIENT: '+OK',
  HELLO: "-ERR unknown command 'HELLO'",
  PING: '+PONG',
  INFO: '$11\r\nloading:0\r\n',
};

/** Only the first command after the login shows a Sentinel or a Cluster. Until then, it answers. */
function redisTopology(bytes: Buffer, socket: Socket): string | undefined {
  const commands = [...bytes.toString('latin1').matchAll(/\*\d+\r\n\$\d+\r\n(\w+)/g)].map(
    ([, name = '']) => name.toUpperCase(),
  );
  if (commands.includes('SENTINEL')) return 'redis-sentinel';
  if (commands.includes('CLUSTER')) return 'redis-cluster';
  const replies = commands.flatMap((name) => redisGreetings[name] ?? []);
  if (replies.length === 0 || replies.length < commands.length) return 'redis';
  socket.write(replies.map((reply) => `${reply}\r\n`).join(''));
  return undefined;
}
