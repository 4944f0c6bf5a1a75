/** Opens the proxies of one worker: to each endpoint of the lock service, and to the resource. */
import { urlWithPassword } from '../../base/domain/full-url.ts';
import {
  displayEndpoint,
  reachableAt,
  type Endpoint,
  type NatEntry,
  type Target,
} from '../../base/domain/target.ts';
import type { WireFormat } from '../../chaos/protocol/protocol.ts';
import { tlsOptions } from '../../base/platform/tls-options.ts';
import { linesFraming, rawFraming, type RequestFrame } from '../../chaos/proxy/framing.ts';
import { startHttp2Relay } from '../../chaos/proxy/http2-relay.ts';
import { ProxyFaults } from '../../chaos/proxy/proxy-faults.ts';
import type {
  RequestAction,
  ServiceProxy,
  TcpProxyOptions,
  WorkerProxy,
} from '../../chaos/proxy/proxy.ts';
import { startTcpProxy } from '../../chaos/proxy/tcp-proxy.ts';
import type { WorkerTls } from '../../chaos/proxy/tls.ts';
import { WorkerTraffic } from './worker-traffic.ts';

export interface ServiceRoute {
  /** Servers to which the target can redirect clients. */
  readonly servers?: readonly NatEntry[] | undefined;
  /** If undefined, workers connect to their proxies without TLS, even if the service uses it. */
  readonly workerTls?: WorkerTls | undefined;
}

interface ServiceProxies {
  readonly proxies: readonly ServiceProxy[];
  readonly url: string;
  readonly probeTarget: Target;
  readonly traffic: WorkerTraffic;
}

/**
 * Opens a worker's proxies to each endpoint of `target` in order, then to the redirect servers.
 * Also returns the URL that connects through them.
 */
export async function openServiceProxies(
  worker: string,
  target: Target,
  wire: WireFormat | undefined,
  { servers = [], workerTls }: ServiceRoute = {},
): Promise<ServiceProxies> {
  const tls = target.tls === undefined ? undefined : tlsOptions(target.tls);
  const traffic = new WorkerTraffic();
  const proxies = new Map<string, ServiceProxy>();
  const routed: Target = { ...target, natMap: [...servers, ...target.natMap] };
  const proxyOf = (announced: Endpoint): Endpoint | undefined =>
    proxies.get(displayEndpoint(reachableAt(routed, announced)))?.endpoint;
  const rewriter = servers.length === 0 ? undefined : await wire?.addressRewriter?.();
  const open = (upstream: Endpoint, index: number): Promise<ServiceProxy> => {
    const name =
      target.endpoints.length === 1 ? `${worker} to service` : `${worker} to service ${index + 1}`;
    const newRewriter = rewriter?.bind(undefined, { server: upstream, proxyOf });
    return openServiceProxy({ name, upstream, tls, workerTls, newRewriter }, wire, traffic);
  };
  for (const upstream of [...target.endpoints, ...servers.map(({ reachable }) => reachable)]) {
    const name = displayEndpoint(upstream);
    if (!proxies.has(name)) proxies.set(name, await open(upstream, proxies.size));
  }
  const targetAt = (port: 'endpoint' | 'probeEndpoint'): Target => {
    const through = (upstream: Endpoint): Endpoint =>
      proxies.get(displayEndpoint(upstream))?.[port] ?? upstream;
    const [first, ...rest] = target.endpoints;
    return {
      ...target,
      tls: workerTls === undefined ? undefined : { caFile: workerTls.caFile },
      endpoints: [through(first), ...rest.map(through)],
      natMap: servers.map(({ announced, reachable }) => ({
        announced,
        reachable: through(reachable),
      })),
    };
  };
  return {
    proxies: [...proxies.values()],
    url: urlWithPassword(withProxiesMapped(targetAt('endpoint'))),
    probeTarget: targetAt('probeEndpoint'),
    traffic,
  };
}

/** A worker of protocol 1 may look up each address that it is given, which is that of a proxy. */
function withProxiesMapped(target: Target): Target {
  const own = target.natMap.map(({ reachable }) => ({ announced: reachable, reachable }));
  return { ...target, natMap: [...target.natMap, ...own] };
}

async function openServiceProxy(
  { newRewriter, ...options }: Omit<TcpProxyOptions, 'framing' | 'requestAction'>,
  wire: WireFormat | undefined,
  traffic: WorkerTraffic,
): Promise<ServiceProxy> {
  const listen = (faults: ProxyFaults, recorder?: WorkerTraffic): Promise<WorkerProxy> => {
    const requestAction = (request: RequestFrame): RequestAction | undefined => {
      recorder?.recordRequest(request.bytes);
      return wire?.requestAction(request);
    };
    if (wire?.framing === 'grpc') return startHttp2Relay({ ...options, requestAction }, faults);
    const framing = wire?.framing ?? rawFraming;
    return startTcpProxy(
      {
        ...options,
        framing,
        // A probe maps the announced addresses itself, to its own listeners.
        newRewriter: recorder && newRewriter,
        requestAction: (bytes) => requestAction({ bytes }),
      },
      faults,
    );
  };
  const workerFaults = new ProxyFaults();
  const worker = await listen(workerFaults, traffic);
  const probe = await listen(new ProxyFaults(workerFaults));
  return {
    ...worker,
    probeEndpoint: probe.endpoint,
    workerBytes: (direction) => workerFaults.listenerBytes[direction],
    heal() {
      worker.heal();
      probe.heal();
    },
    async close() {
      await Promise.all([worker.close(), probe.close()]);
    },
  };
}

/** A worker's proxy to the business resource. */
export function openResourceProxy(worker: string, upstream: Endpoint): Promise<WorkerProxy> {
  return startTcpProxy({
    name: `${worker} to resource`,
    upstream,
    tls: undefined,
    framing: linesFraming,
    requestAction: (frame) => (Buffer.from(frame).includes('"kind":"write"') ? 'write' : undefined),
  });
}
