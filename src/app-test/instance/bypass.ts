/** Finds the connections of an instance that do not go through its proxies. Requires /proc. */
import { lookup } from 'node:dns/promises';
import { displayEndpoint, isLoopback, type Endpoint } from '../../domain/target.ts';
import { outgoingConnections } from '../../platform/processes/connections.ts';
import { serversOf } from '../../proxy/proxy-group.ts';
import { topologyOf } from '../services.ts';
import type { AppEnvironment } from '../environment.ts';
import { Inconclusive } from '../inconclusive.ts';
import type { Instance } from './instance.ts';

export function directConnections({ program, proxies }: Instance): readonly Endpoint[] {
  // The connections of a launcher are not those of its container.
  if (program.container !== undefined) return [];
  return outgoingConnections(program.pids()).filter(
    (remote) =>
      !isLoopback(remote) || !proxies.some(({ endpoint }) => endpoint.port === remote.port),
  );
}

/** @throws {Inconclusive} one of `connections` leads to a service that has a proxy */
export async function requireNoBypass(
  connections: readonly Endpoint[],
  { services }: AppEnvironment,
): Promise<void> {
  const servers = [...services].flatMap(([name, service]) =>
    serversOf(topologyOf(service)).map((endpoint) => ({ name, endpoint })),
  );
  for (const { name, endpoint } of servers) {
    const samePort = connections.filter(({ port }) => port === endpoint.port);
    if (samePort.length === 0) continue;
    // Nothing can have connected to a name that does not resolve.
    const addresses = await lookup(endpoint.host, { all: true }).catch(() => []);
    const isService = (remote: Endpoint): boolean =>
      (isLoopback(remote) && isLoopback(endpoint)) ||
      addresses.some(({ address }) => address === remote.host);
    if (!samePort.some(isService)) continue;
    throw new Inconclusive(
      'proxy-bypassed',
      `the program bypasses the proxy of "${name}": it connects directly to ${displayEndpoint(endpoint)}`,
      `Make every connection use \${${name}.url} or \${${name}.hosts}.`,
    );
  }
}
