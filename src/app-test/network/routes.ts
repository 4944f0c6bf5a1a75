/** The addresses that exist in the private network of a program, and the server or proxy behind each. */
import { connect, type Socket } from 'node:net';
import { displayEndpoint, type Endpoint } from '../../base/domain/target.ts';
import type { Route } from '../../chaos/network/lease.ts';
import { handOver } from '../../chaos/proxy/listen.ts';
import { serversOf, type ProxyGroup } from '../../chaos/proxy/proxy-group.ts';
import { joinSockets } from '../../chaos/proxy/relay.ts';
import { topologyOfConnection, type Service } from '../../chaos/services/services.ts';
import { fixedAddresses, type FixedAddress } from '../file/fixed-addresses.ts';
import { processHost } from '../testbed/process-places.ts';
import { stubAddresses } from '../testbed/stub-address.ts';
import type { Testbed } from '../testbed/testbed.ts';

/** By channel. A command without a proxy for a channel reaches its servers directly. */
export type Proxies = ReadonlyMap<string, ProxyGroup>;

export function routesOf(testbed: Testbed, proxies: Proxies): readonly Route[] {
  const fixed = fixedAddresses(testbed.file);
  const ofServices = [...testbed.services].flatMap(([channel, service]) => {
    const group = proxies.get(channel);
    const seeds = group?.seeds ?? service.relays ?? topologyOfConnection(service).seeds;
    return [
      ...fixedRoutes(fixed.get(channel) ?? [], seeds),
      ...(group?.listeners ?? []).map(({ endpoint }) => route(endpoint, endpoint)),
      ...stubAddresses(channel).map((address) => route(address, seeds[0])),
      ...serverRoutes(service, group, testbed.temporary.includes(service)),
    ];
  });
  const ofProcesses = testbed.processes.flatMap(({ name, ports }) => {
    const endpoints = ports.map((port) => ({ host: processHost, port }));
    return [
      ...fixedRoutes(fixed.get(name) ?? [], endpoints),
      ...endpoints.map((endpoint) => route(endpoint, endpoint)),
    ];
  });
  return [...ofServices, ...ofProcesses];
}

/** The first address leads to the first server, and so on. Further ones begin again with the first. */
function fixedRoutes(addresses: readonly FixedAddress[], servers: readonly Endpoint[]): Route[] {
  return addresses.flatMap(({ address }, index) => {
    const server = servers[index % servers.length];
    return server === undefined ? [] : { at: address, accept: joinTo(server) };
  });
}

/** The servers' own addresses, which a cluster announces, and which a step may have stored in the data. */
function serverRoutes(
  service: Service,
  group: ProxyGroup | undefined,
  isTemporary: boolean,
): readonly Route[] {
  // With its own login, a program could reach a database there that has not passed the write check.
  if (group !== undefined && service.sql !== undefined && !isTemporary) return [];
  const topology = topologyOfConnection(service);
  const through = (server: Endpoint): Endpoint => group?.proxyAt(server) ?? server;
  return [
    ...serversOf(topology).map((server) => route(server, through(server))),
    ...(topology.discovered ?? []).map((one) => route(one.announced, through(one.reachable))),
    ...(service.relays ?? []).map((relay, index) => route(relay, group?.seeds[index] ?? relay)),
  ];
}

function route(at: Endpoint, to: Endpoint): Route {
  return { at: displayEndpoint(at), accept: joinTo(to) };
}

function joinTo(to: Endpoint): (socket: Socket) => void {
  return (socket) => {
    if (handOver(to, socket)) return;
    const { host, port } = to;
    const options = { noDelay: true, allowHalfOpen: true, autoSelectFamily: true };
    joinSockets(socket, connect({ host, port, ...options }));
  };
}
