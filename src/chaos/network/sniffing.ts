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
    const refuse = (protocol: string): void => {
      clearTimeout(timer);
      onRefusal({ address, transport: isSocketPath(address) ? 'unix' : 'tcp', protocol });
      socket.destroy();
    };
    const timer = setTimeout(refuse, silenceMs, silentProtocol).unref();
    socket
      .once('data', (bytes) => {
        refuse(protocolOfRequest(bytes) ?? 'unknown');
      })
      // A client that only checks the port will connect again.
      .once('end', () => {
        clearTimeout(timer);
        socket.destroy();
      });
  };
  return addresses.map((at) => ({ at, accept, isOptional: true }));
}
