/** Accepts a connection only to recognize its protocol, and then refuses it. */
import type { Socket } from 'node:net';
import type { ProgramTraits } from '../../base/domain/program-traits.ts';
import type { NetworkRoute } from './lease.ts';
import { isSocketPath, type NetworkAddress } from './network.ts';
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

export interface Sniffing {
  readonly addresses: readonly NetworkAddress[];
  /** Undefined if the first bytes of that protocol say all. */
  readonly stepsFor: (protocol: string) => ProgramTraits['sniff'];
}

export function sniffingRoutes(
  { addresses, stepsFor }: Sniffing,
  onRefusal: (refusal: Refusal) => void,
): readonly NetworkRoute[] {
  const accept = (socket: Socket, address: NetworkAddress): void => {
    sniff(socket, stepsFor, (protocol) => {
      onRefusal({ address, transport: isSocketPath(address) ? 'unix' : 'tcp', protocol });
    });
  };
  return addresses.map((at) => ({ at, accept, isOptional: true }));
}

/**
 * A silent client may wait for a greeting, or have no request yet. So silence alone decides nothing,
 * and the client is offered the greeting of MySQL.
 */
function sniff(
  socket: Socket,
  stepsFor: Sniffing['stepsFor'],
  onProtocol: (protocol: string) => void,
): void {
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
      const step = isGreeted ? undefined : stepsFor(protocol)?.(bytes.toString('latin1'));
      if (step !== undefined && 'reply' in step) socket.write(step.reply);
      else end(step?.kind ?? protocol);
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
