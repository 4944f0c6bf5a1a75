/**
 * The port of a private server. The server has only a Unix socket in the lab's folder, or requires a
 * login, and this process relays the connections of its own user to it. So a client needs no password.
 */
import { once } from 'node:events';
import { closeSync, openSync, rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { dirname } from 'node:path';
import { admitOnlyOwnUser } from '../../base/platform/processes/local-peers.ts';
import { ignoreErrors, joinSockets } from '../proxy/relay.ts';
import type { Entrance, ServerPlan } from './plan.ts';
import { PortTaken } from './server-process.ts';

export function portTaken(port: number, cause: unknown): PortTaken {
  return new PortTaken(`port ${port} is in use`, { code: 'lab-port-taken', definite: true, cause });
}

/**
 * It does not keep this process alive.
 * @returns a function that closes the port. The connections still deliver what the server has sent.
 * @throws {PortTaken}
 */
export async function openEntrance(
  { port, logFile }: Pick<ServerPlan, 'port' | 'logFile'>,
  { to, introduce }: Entrance,
): Promise<() => void> {
  const options = { noDelay: true, allowHalfOpen: true };
  const listener = createServer(options).unref();
  admitOnlyOwnUser(listener);
  await once(listener.listen(port, '127.0.0.1'), 'listening').catch((cause: unknown) => {
    throw portTaken(port, cause);
  });
  // Socket paths are limited to 107 bytes.
  const home = openSync(dirname(logFile), 'r');
  const address =
    'port' in to ? { host: '127.0.0.1', ...to } : { path: `/proc/self/fd/${home}/${to.socket}` };
  // etcd does not replace the socket of a killed server.
  if ('path' in address) rmSync(address.path, { force: true });
  listener.on('connection', (client) => {
    const server = connect({ ...options, ...address });
    const sockets = [client, server].map((one) => ignoreErrors(one).unref());
    const abandon = (): void => {
      for (const one of sockets) one.destroy();
    };
    for (const one of sockets) one.once('close', abandon);
    server.once('end', abandon);
    Promise.resolve(introduce?.(client, server)).then(() => {
      for (const one of sockets) one.off('close', abandon).off('end', abandon);
      joinSockets(client, server);
    }, abandon);
  });
  return () => {
    if (!listener.listening) return;
    listener.close();
    closeSync(home);
  };
}
