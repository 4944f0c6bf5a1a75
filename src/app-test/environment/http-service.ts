/** An HTTP dependency: the user's server, or a stub. */
import { displayEndpoint, type Endpoint } from '../../domain/target.ts';
import { startHttpProxy, type StubResponse } from '../../proxy/http-proxy.ts';
import { endpointOf, type Service } from '../servers/services.ts';

const nothing = (): Promise<undefined> => Promise.resolve(undefined);

export function httpServer(url: string): Service {
  const upstream = new URL(url);
  return {
    endpoint: endpointOf(upstream, upstream.protocol === 'https:' ? 443 : 80),
    // Edited as text: URL would add a trailing slash, and programs append their own.
    url: (proxy?: Endpoint) =>
      proxy === undefined
        ? url
        : url.replace(/^https?:\/\/([^/?#]*@)?[^/?#]*/i, `http://$1${displayEndpoint(proxy)}`),
    openProxy: (gate) => startHttpProxy({ upstream, gate }),
    erase: nothing,
    close: nothing,
  };
}

/** Each proxy answers by itself. Setup steps and invariants get an address that records nothing. */
export async function httpStub(upstream: StubResponse): Promise<Service> {
  const direct = await startHttpProxy({
    upstream,
    gate: { admit: () => Promise.resolve(nothing), undecodable: () => undefined },
  });
  return {
    endpoint: direct.endpoint,
    url: (proxy?: Endpoint) => `http://${displayEndpoint(proxy ?? direct.endpoint)}`,
    openProxy: (gate) => startHttpProxy({ upstream, gate }),
    erase: nothing,
    close: () => direct.close(),
  };
}
