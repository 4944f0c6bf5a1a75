/** Without isolation, finds the connections of an instance that do not go through its proxies. */
import { lookup } from 'node:dns/promises';
import { endpointOfPattern } from '../../base/domain/server-addresses.ts';
import { displayEndpoint, isLoopback, type Endpoint } from '../../base/domain/target.ts';
import {
  type ConnectionSampler,
  remoteAddresses,
} from '../../base/platform/processes/connections.ts';
import { serversOf } from '../../chaos/proxy/proxy-group.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { isStubPort } from '../testbed/stub-address.ts';
import { topologyOfConnection } from '../../chaos/services/services.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import type { Instance } from './instance.ts';
import { isAssignedPort } from './workspace.ts';

/** Adds those that are open now to `testbed.direct`. @param sampler skips the work if no socket is new */
export function noteDirectConnections(instance: Instance, sampler?: ConnectionSampler): void {
  const { program, process } = instance;
  if (process.testbed.isIsolated) return;
  const pids = program.pids();
  const remotes = sampler === undefined ? remoteAddresses(pids) : sampler.sample(pids);
  // If they cannot be read, the report lists that as not checked.
  for (const remote of withoutProxies(remotes ?? [], instance))
    process.testbed.direct.add(displayEndpoint(remote));
}

function withoutProxies(
  remotes: readonly Endpoint[],
  { program, process: { testbed, proxies } }: Instance,
): readonly Endpoint[] {
  // The connections of a launcher are not those of its container.
  if (program.container !== undefined) return [];
  const isOwn = (port: number): boolean =>
    isAssignedPort(port) ||
    isStubPort(port) ||
    testbed.processes.some(({ ports }) => ports.includes(port)) ||
    proxies.some(({ endpoint }) => endpoint.port === port);
  return remotes.filter((remote) => !isLoopback(remote) || !isOwn(remote.port));
}

/** @throws {Inconclusive} the instance has tried an undeclared address, or has bypassed a proxy */
export async function requireProxies(instance: Instance): Promise<void> {
  const { testbed } = instance.process;
  const { addresses, network, direct } = testbed;
  noteDirectConnections(instance);
  const connections = testbed.isIsolated ? [] : [...direct].map(endpointOfPattern);
  await network?.check();
  await addresses.watch?.check(connections);
  addresses.signal.throwIfAborted();
  await requireNoServer(testbed, connections);
}

async function requireNoServer(testbed: Testbed, connections: readonly Endpoint[]): Promise<void> {
  for (const [name, service] of testbed.services) {
    const servers = [...serversOf(topologyOfConnection(service)), ...(service.relays ?? [])];
    for (const endpoint of servers) {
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
}
