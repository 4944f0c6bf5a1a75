/** A proxy for etcd clients. One port serves gRPC and the JSON gateway. */
import { startHttp2Relay } from '../../../chaos/proxy/http2-relay.ts';
import { displayEndpoint } from '../../../base/domain/target.ts';
import { startHttpProxy } from '../../../chaos/proxy/http-proxy.ts';
import { startHttpVersionSwitch } from '../../../chaos/proxy/http-version-switch.ts';
import { Tap } from '../../../chaos/proxy/tap.ts';
import { gatewayLogin, grpcLogin, type AnyLogin } from './any-login.ts';
import { EtcdCodec } from './wire.ts';
import { decodeGatewayCall } from './gateway.ts';
import type { OpenWireProxy } from '../../../chaos/proxy/wire.ts';

export const openProxy: OpenWireProxy = async (
  { endpoint, tls, acceptsAnyLogin = false }: Parameters<OpenWireProxy>[0] & AnyLogin,
  valve,
  routes,
) =>
  startHttpVersionSwitch(
    await startHttp2Relay({
      name: 'application',
      upstream: endpoint,
      tls,
      requestAction: () => undefined,
      ...(acceptsAnyLogin && grpcLogin),
      tap: (output, path) => new Tap(new EtcdCodec(path, routes), valve, output),
    }),
    await startHttpProxy({
      upstream: new URL(`${tls === undefined ? 'http' : 'https'}://${displayEndpoint(endpoint)}`),
      tls,
      valve,
      decode: (path, body) => ({
        ...decodeGatewayCall(path, body, routes),
        ...(acceptsAnyLogin && gatewayLogin(path)),
      }),
    }),
  );
