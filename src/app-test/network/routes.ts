/** The addresses that exist in the private network of a program, and the server or proxy behind each. */
import { displayEndpoint, type Endpoint } from '../../base/domain/target.ts';
import type { NetworkRoute } from '../../chaos/network/lease.ts';
import { serversOf, type ProxyGroup } from '../../chaos/proxy/proxy-group.ts';
import { topologyOfConnection, type Service } from '../../chaos/services/services.ts';
import { fixedAddresses, type FixedAddress } from '../file/fixed-addresses.ts';
import { processHost } from '../testbed/process-places.ts';
import { isUsersDatabase } from '../testbed/servers.ts';
import { stubAddresses } from '../testbed/stub-address.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { joiner, type Joining, type Link } from './joining.ts';

/** By channel. A command without a proxy for a channel reaches its servers directly. */
export type Proxies = ReadonlyMap<string, ProxyGroup>;

export function routesOf(testbed: Testbed, proxies: Proxies): readonly NetworkRoute[] {
  const fixed = fixedAddresses(testbed.file);
  const routesFor = (
    links: readonly Link[],
    joining: Omit<Joining, 'onError'> = {},
  ): NetworkRoute[] =>
    links.map((one) => ({
      at: one.address,
      accept: joiner(one, { ...joining, onError: testbed.addresses.end }),
    }));
  const ofServices = [...testbed.services].flatMap(([channel, service]) => {
    const group = proxies.get(channel);
    const seeds = group?.seeds ?? service.relays ?? topologyOfConnection(service).seeds;
    const own = fixed.get(channel) ?? [];
    const links = [
      ...fixedLinks(own, seeds),
      ...(group?.listeners ?? []).map(({ endpoint }) => link(endpoint, endpoint)),
      ...stubAddresses(channel).map((address) => link(address, seeds[0])),
      // With its own login, a program could reach a database there that has not passed the write check.
      ...(group !== undefined && isUsersDatabase(testbed, service)
        ? []
        : serverLinks(service, group)),
    ];
    // The templates must lead to the same database as `at`.
    const adapt = own.length > 0 ? service.adaptLogin : undefined;
    return routesFor(links, {
      protocols: service.protocols,
      adaptLogin: adapt && ((client) => adapt(client, group ? 'proxy' : 'server')),
    });
  });
  const ofProcesses = testbed.processes.flatMap(({ name, ports }) => {
    const endpoints = ports.map((port) => ({ host: processHost, port }));
    return routesFor([
      ...fixedLinks(fixed.get(name) ?? [], endpoints),
      ...endpoints.map((endpoint) => link(endpoint, endpoint)),
    ]);
  });
  return [...ofServices, ...ofProcesses];
}

/** The first address leads to the first server, and so on. Further ones begin again with the first. */
function fixedLinks(addresses: readonly FixedAddress[], servers: readonly Endpoint[]): Link[] {
  return addresses.flatMap((address, index) => {
    const to = servers[index % servers.length];
    return to === undefined ? [] : { ...address, to };
  });
}

/** The servers' own addresses, which a cluster announces, and which a step may have stored in the data. */
function serverLinks(service: Service, group: ProxyGroup | undefined): readonly Link[] {
  const topology = topologyOfConnection(service);
  const through = (server: Endpoint): Endpoint => group?.proxyAt(server) ?? server;
  return [
    ...serversOf(topology).map((server) => link(server, through(server))),
    ...(topology.discovered ?? []).map((one) => link(one.announced, through(one.reachable))),
    ...(service.relays ?? []).map((relay, index) => link(relay, group?.seeds[index] ?? relay)),
  ];
}

function link(address: Endpoint, to: Endpoint): Link {
  return { address: displayEndpoint(address), to };
}
