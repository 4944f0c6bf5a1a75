/** Proxies for a command that is no instance. They record nothing. */
import { openProxyGroup, type ProxyGroup } from '../../chaos/proxy/proxy-group.ts';
import type { RequestValve } from '../../chaos/proxy/wire.ts';
import { topologyOfConnection, type Service } from '../../chaos/services/services.ts';
import { addressVariables, type Variables } from '../file/templates.ts';
import type { Proxies } from '../network/routes.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { instanceTestbed } from './settings.ts';

/** @param valveFor undefined leaves that server without a proxy @param work its variables name the proxies */
export async function withStepProxies<T>(
  shared: Testbed,
  valveFor: (channel: string, service: Service) => RequestValve | undefined,
  work: (testbed: Testbed, addresses: Variables, proxies: Proxies) => Promise<T>,
): Promise<T> {
  const proxies = new Map<string, ProxyGroup>();
  const addresses = {};
  try {
    for (const [channel, service] of shared.services) {
      const valve = valveFor(channel, service);
      if (valve === undefined) continue;
      const group = await openProxyGroup(topologyOfConnection(service), valve, (own, routes) =>
        service.openProxy(own, routes),
      );
      proxies.set(channel, group);
      Object.assign(addresses, addressVariables(channel, service, group.seeds));
    }
    // A client that uses TLS needs the certificate of the proxies.
    const testbed = proxies.size === 0 ? shared : await instanceTestbed(shared, 'A');
    return await work(testbed, addresses, proxies);
  } finally {
    const listeners = [...proxies.values()].flatMap((group) => group.listeners);
    await Promise.all(listeners.map((proxy) => proxy.close()));
  }
}
