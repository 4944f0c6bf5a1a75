/** The proxies of one client to a service: one for each server. */
import { displayEndpoint, type Endpoint, type NatEntry } from '../../base/domain/target.ts';
import type { Listener } from './listen.ts';
import type { ProxyRoutes, RequestValve, WireRequest } from './wire.ts';

export type Endpoints = readonly [Endpoint, ...Endpoint[]];

export interface Topology {
  /** The servers that a client is configured with. */
  readonly seeds: Endpoints;
  /** The servers that a client can discover from them. */
  readonly discovered?: readonly NatEntry[];
  /** A client sends each operation to every server. */
  readonly independent?: boolean;
}

export interface ProxyGroup {
  /** The proxies of the seeds, in their order. */
  readonly seeds: Endpoints;
  readonly listeners: readonly Listener[];
  readonly proxyAt: (server: Endpoint) => Endpoint | undefined;
}

export function serversOf({ seeds, discovered = [] }: Topology): readonly Endpoint[] {
  const all = [...seeds, ...discovered.map(({ reachable }) => reachable)];
  return [...new Map(all.map((server) => [displayEndpoint(server), server])).values()];
}

export async function openProxyGroup(
  topology: Topology,
  valve: RequestValve,
  open: (valve: RequestValve, routes: ProxyRoutes) => Promise<Listener>,
): Promise<ProxyGroup> {
  const listeners = new Map<string, Listener>();
  const announced = new Map(
    topology.discovered?.map((one) => [displayEndpoint(one.announced), one.reachable]),
  );
  const proxyAt = (server: Endpoint): Endpoint | undefined =>
    listeners.get(displayEndpoint(server))?.endpoint;
  const proxyOf = (address: Endpoint): Endpoint | undefined =>
    proxyAt(announced.get(displayEndpoint(address)) ?? address);
  const newValve =
    topology.independent === true ? broadcastValves(valve) : (): RequestValve => valve;
  for (const server of serversOf(topology)) {
    listeners.set(displayEndpoint(server), await open(newValve(), { server, proxyOf }));
  }
  const [first, ...rest] = topology.seeds;
  const through = (seed: Endpoint): Endpoint => proxyAt(seed) ?? seed;
  const seeds = [through(first), ...rest.map(through)] as const;
  return { seeds, listeners: [...listeners.values()], proxyAt };
}

/**
 * The proxy for the `HOST:PORT` of an ensemble member. Any member serves any request, so the current
 * proxy stands in for a member that the target does not name.
 */
export function memberProxy({ server, proxyOf }: ProxyRoutes, address: string): string {
  const [, host = '', port] = /^\[?(.*?)\]?:(\d+)$/.exec(address) ?? [];
  return displayEndpoint(proxyOf({ host, port: Number(port) }) ?? proxyOf(server) ?? server);
}

/**
 * Returns a factory for the valves of independent servers. The same request to several servers is one
 * operation: the first to arrive represents it, and its copies wait for as long as it is held.
 */
function broadcastValves(valve: RequestValve): () => RequestValve {
  const originals = new Map<string, { request: WireRequest; admitted: Promise<unknown> }>();
  return () => {
    const counts = new Map<string, number>();
    const copies = new WeakMap<WireRequest, WireRequest>();
    return {
      ...valve,
      fails: (request) => valve.fails?.(copies.get(request) ?? request) === true,
      queueBehind: (request) => valve.queueBehind?.(copies.get(request) ?? request),
      async admit(request, ...rest) {
        if (request.effect === 'control') return valve.admit(request, ...rest);
        const content = JSON.stringify([request.text, request.records, request.tokens]);
        const count = (counts.get(content) ?? 0) + 1;
        counts.set(content, count);
        const original = originals.get(`${count}${content}`);
        if (original !== undefined) {
          await original.admitted;
          const copy = { ...request, copyOf: original.request };
          copies.set(request, copy);
          return valve.admit(copy, ...rest);
        }
        const admitted = valve.admit(request, ...rest);
        originals.set(`${count}${content}`, { request, admitted });
        return admitted;
      },
    };
  };
}
