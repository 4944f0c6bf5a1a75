/** A worker's proxies to each lock server and to the resource. */
import type { Endpoint, Target } from '../../base/domain/target.ts';
import type { LockProtocol } from '../../chaos/protocol/protocol.ts';
import { openResourceProxy, openServiceProxies, type ServiceRoute } from './open-proxy.ts';
import type { Direction, ServiceProxy, WorkerProxy } from '../../chaos/proxy/proxy.ts';
import type { WorkerTraffic } from './worker-traffic.ts';

export interface WorkerProxies {
  /** Target URL that leads through the proxies; may hold the password. */
  readonly serviceUrl: string;
  /** The proxied target for probes, whose traffic must not count as the worker's. */
  readonly probeTarget: Target;
  readonly traffic: WorkerTraffic;
  /** In the order of the target's endpoints, followed by the redirect servers. */
  readonly service: readonly ServiceProxy[];
  readonly resource: WorkerProxy;
  close(): Promise<void>;
}

export async function startWorkerProxies(
  worker: string,
  target: Target,
  protocol: LockProtocol,
  resource: Endpoint,
  route: ServiceRoute = {},
): Promise<WorkerProxies> {
  const service = await openServiceProxies(worker, target, protocol.wire, route);
  const toResource = await openResourceProxy(worker, resource);
  return {
    serviceUrl: service.url,
    probeTarget: service.probeTarget,
    traffic: service.traffic,
    service: service.proxies,
    resource: toResource,
    async close() {
      await Promise.all([...service.proxies, toResource].map((proxy) => proxy.close()));
    },
  };
}

/** Bytes that these proxies received on the worker's own connections. */
export function workerBytes(
  proxies: readonly ServiceProxy[],
  direction: Direction = 'to-server',
): number {
  return proxies.reduce((sum, proxy) => sum + proxy.workerBytes(direction), 0);
}
