/** The HTTP and SMTP dependencies: stubs that fencepost answers itself, and the user's HTTP servers. */
import { displayEndpoint, type Endpoint } from '../../base/domain/target.ts';
import { startHttpProxy } from '../../chaos/proxy/http-proxy.ts';
import type { Listener } from '../../chaos/proxy/listen.ts';
import { openValve, type RequestValve } from '../../chaos/proxy/wire.ts';
import type { Dependency } from '../file/dependencies.ts';
import { endpointOf, type Service } from '../../chaos/services/services.ts';
import { openStubAddress } from './stub-address.ts';

const nothing = (): Promise<undefined> => Promise.resolve(undefined);
const noContents = (): Promise<readonly never[]> => Promise.resolve([]);

/** Each proxy answers by itself. The requests of setup steps and invariants are not recorded. */
export async function openStub(
  name: string,
  dependency: Dependency,
  runId: string,
): Promise<Service> {
  const openProxy = (valve: RequestValve): Promise<Listener> => startStub(dependency, valve);
  const unrecorded = await openProxy(openValve);
  const direct = await openStubAddress(name, unrecorded.endpoint, `${runId}/`);
  return {
    endpoint: direct.endpoint,
    url: (proxy?: Endpoint) => `${dependency.type}://${displayEndpoint(proxy ?? direct.endpoint)}`,
    openProxy,
    erase: nothing,
    readContents: noContents,
    async close() {
      await direct.close();
      await unrecorded.close();
    },
  };
}

async function startStub({ type, respond }: Dependency, valve: RequestValve): Promise<Listener> {
  if (type === 'smtp') return (await import('../../chaos/proxy/smtp-stub.ts')).startSmtpStub(valve);
  const headers = { 'content-type': 'application/json', ...respond?.headers };
  const upstream = { status: respond?.status ?? 200, headers, body: respond?.body ?? '{}' };
  return startHttpProxy({ upstream, valve, admitsDeparted: true });
}

/** An HTTP dependency that is the user's own server. */
export function httpServer(url: string): Service {
  const upstream = new URL(url);
  return {
    endpoint: endpointOf(upstream, upstream.protocol === 'https:' ? 443 : 80),
    // Edited as text: URL would add a trailing slash, and programs append their own.
    url: (proxy?: Endpoint) =>
      proxy === undefined
        ? url
        : url.replace(/^https?:\/\/([^/?#]*@)?[^/?#]*/i, `http://$1${displayEndpoint(proxy)}`),
    openProxy: (valve) => startHttpProxy({ upstream, valve, admitsDeparted: true }),
    erase: nothing,
    readContents: noContents,
    close: nothing,
  };
}
