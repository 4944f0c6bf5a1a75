/** Relays a connection to an address that the user has allowed, unless a database is there. */
import { connect, type Socket } from 'node:net';
import { databaseOnPort } from '../../base/domain/database-addresses.ts';
import { endpointOfPattern } from '../../base/domain/server-addresses.ts';
import { displayEndpoint, isLoopback } from '../../base/domain/target.ts';
import { listeningPortsOfNetwork } from '../../base/platform/processes/proc-table.ts';
import { ignoreErrors, joinSockets } from '../proxy/relay.ts';
import { isSocketPath, type NetworkAddress } from './network.ts';
import { databaseOfGreeting, databaseOfRequest } from './protocols.ts';

/** The program has listeners of its own on the loopback address, so `localhost:*` opens only the ports that the machine serves. */
export function listenersFor(allowed: NetworkAddress): readonly NetworkAddress[] {
  const { host, port } = endpointOfPattern(allowed);
  if (isSocketPath(allowed) || port !== 0 || !isLoopback({ host })) return [allowed];
  return listeningPortsOfNetwork().map((one) => displayEndpoint({ host, port: one }));
}

/** @param onDatabase the connection was closed, and none of its bytes were passed on */
export function relayToAllowed(
  client: Socket,
  address: NetworkAddress,
  onDatabase: (type: string) => void,
): void {
  const endpoint = endpointOfPattern(address);
  // TLS hides the protocol, so the usual port of a database counts too.
  const usual = databaseOnPort(endpoint.port);
  if (usual !== undefined) {
    client.destroy();
    onDatabase(usual);
    return;
  }
  const place = isSocketPath(address) ? { path: address } : { ...endpoint, autoSelectFamily: true };
  const server = ignoreErrors(connect({ ...place, noDelay: true, allowHalfOpen: true }));
  const abandon = (): void => {
    client.destroy();
    server.destroy();
  };
  const inspect = (socket: Socket, databaseOf: typeof databaseOfRequest) => (): void => {
    client.removeAllListeners('readable').off('close', abandon);
    server.removeAllListeners('readable').off('close', abandon);
    const bytes = socket.read() as Buffer | null;
    const type = bytes === null ? undefined : databaseOf(bytes);
    if (bytes === null || type !== undefined) abandon();
    if (type !== undefined) onDatabase(type);
    if (socket.destroyed) return;
    socket.unshift(bytes);
    joinSockets(client, server);
  };
  client.once('close', abandon).once('readable', inspect(client, databaseOfRequest));
  server.once('close', abandon).once('readable', inspect(server, databaseOfGreeting));
}
