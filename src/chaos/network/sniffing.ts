/** Accepts a connection only to recognize its protocol, and then refuses it. */
import type { Socket } from 'node:net';
import type { Route } from './lease.ts';
import { isSocketPath, type Address } from './network.ts';
import { protocolOfRequest } from './protocols.ts';
import type { Refusal } from './refusals.ts';

/** The protocol of a client that has sent nothing, and then rejected the greeting of MySQL. */
export const otherGreeting = 'other-greeting';
const silenceMs = 1000;

/** The version, a connection ID, a salt in two parts around the capabilities, and the name of a login method. */
const mysqlHello = Buffer.from(
  `\n8.0.0\0\x01\0\0\0saltsalt\0\xff\xff\x21\x02\0\x0f\0\x15${'\0'.repeat(10)}saltsaltsalt\0mysql_native_password\0`,
  'latin1',
);
const mysqlGreeting = Buffer.concat([Buffer.of(mysqlHello.length, 0, 0, 0), mysqlHello]);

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

/**
 * A silent client may wait for a greeting, or have no request yet. So silence alone decides nothing,
 * and the client is offered the greeting of MySQL.
 */
function sniff(socket: Socket, onProtocol: (protocol: string) => void): void {
  let protocol: string | undefined;
  let isGreeted = false;
  const end = (found: string | undefined): void => {
    clearTimeout(timer);
    if (found !== undefined && !socket.destroyed) onProtocol(found);
    socket.destroy();
  };
  const timer = setTimeout(() => {
    isGreeted = protocol === undefined;
    if (isGreeted) socket.write(mysqlGreeting);
    else end(protocol);
  }, silenceMs).unref();
  socket
    .on('data', (bytes) => {
      protocol ??= protocolOfRequest(bytes) ?? (isGreeted ? protocolOfAnswer(bytes) : 'unknown');
      const found = protocol === 'redis' && !isGreeted ? redisTopology(bytes, socket) : protocol;
      if (found !== undefined) end(found);
    })
    // A client that only checks the port has sent nothing, and will connect again.
    .once('end', () => {
      end(protocol ?? (isGreeted ? otherGreeting : undefined));
    });
}

/** The login of MySQL is the packet with the number 1. */
function protocolOfAnswer(bytes: Buffer): string {
  return bytes[3] === 1 ? 'mysql' : otherGreeting;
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
